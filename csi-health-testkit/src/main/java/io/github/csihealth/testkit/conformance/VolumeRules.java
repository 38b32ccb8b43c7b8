package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;
import static io.github.csihealth.testkit.conformance.RuleEndedException.warning;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The rules for the RPCs that name one volume: ControllerGetVolumeHealth and NodeGetVolumeHealth.
 */
final class VolumeRules {

  private static final int LONG_PATH_BYTES = 128;

  static final List<Rule> PATH_RULES =
      List.of(
          Rule.of(
              HealthCall.NODE,
              "needs no paths",
              "NodeGetVolumeHealthRequest",
              VolumeRules::needsNoPaths),
          Rule.of(
              HealthCall.NODE,
              "accepts a path of 128 bytes",
              "NodeGetVolumeHealthRequest.volume_publish_path",
              VolumeRules::acceptsALongPath),
          Rule.of(
                  HealthCall.NODE,
                  "fails with INVALID_ARGUMENT for a relative path",
                  "NodeGetVolumeHealthRequest.volume_publish_path",
                  trial -> callNodeWithPath(trial, "a/path").expect(Status.Code.INVALID_ARGUMENT))
              .optional());

  private VolumeRules() {}

  static List<Rule> of(HealthCall call) {
    return List.of(
        Rule.of(
            call,
            "answers about the volume asked for",
            "VolumeHealth",
            trial -> respondsAboutTheVolume(trial, call)),
        Rule.of(
            call,
            "fails with NOT_FOUND for an unknown volume",
            call + " errors",
            trial ->
                requireNotFound(trial, new CurrentView(call), id -> trial.health().get(call, id))),
        Rule.of(
            call,
            "fails with INVALID_ARGUMENT without a volume_id",
            "CSI error scheme",
            trial ->
                trial.health().get(call, /* volumeId= */ "").expect(Status.Code.INVALID_ARGUMENT)),
        Rule.of(
                call,
                "reports no conditions of a healthy volume",
                "VolumeHealth.health_statuses",
                trial ->
                    ReportRules.requireHealthy(
                        trial.health().readReports(call, trial.volumes().takeFor(call)),
                        "the volume has no fault"))
            .optional());
  }

  /**
   * Requires NOT_FOUND for a volume that does not exist. CSI lets a driver reject a malformed ID
   * with INVALID_ARGUMENT, so such a driver is called again with the ID of a deleted volume.
   *
   * @param send calls the RPC of the view with a volume ID
   */
  static void requireNotFound(Trial trial, HealthView view, Function<String, RpcResult<?>> send)
      throws RuleEndedException {
    RpcResult<?> result = send.apply(TrialVolumes.UNKNOWN_VOLUME);
    if (result.codeOrInconclusive() != Status.Code.INVALID_ARGUMENT) {
      result.expect(Status.Code.NOT_FOUND);
      return;
    }
    if (!trial.volumes().areCreated()) {
      throw warning(
          "%s instead of NOT_FOUND. That is right only if the ID %s is malformed for this driver. To get a well-formed ID, the suite must be able to create volumes"
              .formatted(result, TrialVolumes.UNKNOWN_VOLUME));
    }
    String deletedId = trial.volumes().createAndDelete();
    RpcResult<?> last = pollUntilNotFound(() -> send.apply(deletedId), trial.maxLag(view));
    if (last.codeOrInconclusive() != Status.Code.NOT_FOUND) {
      throw failed(
          "after the deletion of volume %s, %s instead of NOT_FOUND".formatted(deletedId, last));
    }
  }

  /** Returns the first NOT_FOUND, or else the result of a call that began after the limit. */
  private static RpcResult<?> pollUntilNotFound(Supplier<RpcResult<?>> send, Duration limit)
      throws RuleEndedException {
    var time = Stopwatch.createStarted();
    while (true) {
      boolean isLastCall = time.elapsed(NANOSECONDS) >= limit.toNanos();
      RpcResult<?> result = send.get();
      if (isLastCall || result.status().getCode() == Status.Code.NOT_FOUND) {
        return result;
      }
      WatchedVolumes.pauseBetweenPolls();
    }
  }

  private static void respondsAboutTheVolume(Trial trial, HealthCall call) throws Exception {
    String volumeId = trial.volumes().takeFor(call);
    RpcResult<Optional<VolumeHealth>> result = trial.health().get(call, volumeId);
    Optional<VolumeHealth> health = result.responseOrInconclusive();
    if (health.isEmpty()) {
      throw failed(
          "volume_health is not set; a healthy volume needs one with its volume_id and no conditions");
    }
    String returnedId = health.get().getVolumeId();
    if (!returnedId.equals(volumeId)) {
      // A truncated quote could reveal part of a secret.
      String shown =
          result.hasSecret() ? "another volume_id" : "volume_id " + DriverTexts.quote(returnedId);
      throw failed("it returned " + shown + " instead of " + DriverTexts.quote(volumeId));
    }
  }

  /**
   * Publishes a volume, and calls NodeGetVolumeHealth with the given path in place of the real one.
   */
  private static RpcResult<?> callNodeWithPath(Trial trial, String path) throws Exception {
    String volumeId = trial.volumes().takeFor(HealthCall.NODE);
    return trial.health().getFromNode(volumeId, new NodePaths(path, /* staging= */ ""));
  }

  /**
   * CSI makes both paths optional, and the kubelet sends no publish path for a raw block volume.
   */
  private static void needsNoPaths(Trial trial) throws Exception {
    String volumeId = trial.volumes().takeFor(HealthCall.NODE);
    var withoutPaths = trial.health().getFromNode(volumeId, NodePaths.UNKNOWN);
    withoutPaths.expect(Status.Code.OK);
    if (hasConditions(trial.health().get(HealthCall.NODE, volumeId))) {
      return; // The missing paths are not the cause, and another rule checks healthy volumes.
    }
    requireNoFalseFault(withoutPaths, "without paths");

    var stagingOnly = new NodePaths(/* publish= */ "", trial.volumes().pathsOf(volumeId).staging());
    var withoutPublishPath = trial.health().getFromNode(volumeId, stagingOnly);
    // INTERNAL stands for unknown health, as when nothing is mounted at the staging path.
    if (withoutPublishPath.codeOrInconclusive() != Status.Code.INTERNAL) {
      withoutPublishPath.expect(Status.Code.OK);
      requireNoFalseFault(withoutPublishPath, "with only a staging path");
    }
  }

  private static boolean hasConditions(RpcResult<Optional<VolumeHealth>> result)
      throws RuleEndedException {
    return result
        .responseWithoutSecret()
        .filter(health -> health.getHealthStatusesCount() > 0)
        .isPresent();
  }

  private static void requireNoFalseFault(RpcResult<Optional<VolumeHealth>> result, String request)
      throws RuleEndedException {
    Optional<VolumeHealth> health = result.responseWithoutSecret();
    if (health.isPresent() && !VolumeEntries.toReport(health.get()).faults().isEmpty()) {
      throw failed(
          "for a request %s, it reports %s for a healthy volume. Check only the paths that the request has: the kubelet sends no publish path for a raw block volume"
              .formatted(request, Report.of(health.get())));
    }
  }

  private static void acceptsALongPath(Trial trial) throws Exception {
    RpcResult<?> result = callNodeWithPath(trial, "/" + "p".repeat(LONG_PATH_BYTES - 1));
    // The volume is not published at that path, so the driver may not find it there.
    Status.Code code = result.codeOrInconclusive();
    if (code == Status.Code.NOT_FOUND) {
      return;
    }
    // INTERNAL stands for unknown health. If a short path gets it too, the length is not the cause.
    if (code == Status.Code.INTERNAL
        && callNodeWithPath(trial, "/p").codeOrInconclusive() == code) {
      return;
    }
    result.expect(Status.Code.OK);
  }
}

package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;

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
              trial -> callNodeWithPath(trial, /* path= */ "").expect(Status.Code.OK)),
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
                trial
                    .health()
                    .get(call, TrialVolumes.UNKNOWN_VOLUME)
                    .expect(Status.Code.NOT_FOUND)),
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

  private static void acceptsALongPath(Trial trial) throws Exception {
    RpcResult<?> result = callNodeWithPath(trial, "/" + "p".repeat(LONG_PATH_BYTES - 1));
    // NOT_FOUND is valid too, because the volume is not published at that path.
    if (result.codeOrInconclusive() != Status.Code.NOT_FOUND) {
      result.expect(Status.Code.OK);
    }
  }
}

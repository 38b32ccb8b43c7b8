package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import java.util.List;

/** The calls that ask about one volume: ControllerGetVolumeHealth and NodeGetVolumeHealth. */
final class VolumeRules {

  private static final int PATH_BYTES = 128;

  static final List<Rule> OF_PATHS =
      List.of(
          Rule.required(
              HealthCall.NODE,
              "needs no paths",
              "NodeGetVolumeHealthRequest",
              trial -> askWithPath(trial, "").expect(Status.Code.OK)),
          Rule.required(
              HealthCall.NODE,
              "accepts a path of 128 bytes",
              "NodeGetVolumeHealthRequest.volume_publish_path",
              VolumeRules::acceptsALongPath),
          Rule.required(
                  HealthCall.NODE,
                  "fails with INVALID_ARGUMENT for a relative path",
                  "NodeGetVolumeHealthRequest.volume_publish_path",
                  trial -> askWithPath(trial, "a/path").expect(Status.Code.INVALID_ARGUMENT))
              .optional());

  private VolumeRules() {}

  static List<Rule> of(HealthCall call) {
    return List.of(
        Rule.required(
            call,
            "answers about the volume asked for",
            "VolumeHealth",
            trial -> answersAboutTheVolume(trial, call)),
        Rule.required(
            call,
            "fails with NOT_FOUND for an unknown volume",
            call + " errors",
            trial -> trial.askAbout(call, Trial.UNKNOWN_VOLUME).expect(Status.Code.NOT_FOUND)),
        Rule.required(
            call,
            "fails with INVALID_ARGUMENT without a volume_id",
            "CSI error scheme",
            trial -> trial.askAbout(call, "").expect(Status.Code.INVALID_ARGUMENT)),
        Rule.required(
                call,
                "reports no conditions of a healthy volume",
                "VolumeHealth.health_statuses",
                trial ->
                    ReportRules.requireHealthy(
                        trial.reports(call, trial.volume(call)), "the volume has no fault"))
            .optional());
  }

  private static void answersAboutTheVolume(Trial trial, HealthCall call) throws Exception {
    String volumeId = trial.volume(call);
    VolumeHealth health =
        trial
            .askAbout(call, volumeId)
            .orInconclusive()
            .orElseThrow(
                () ->
                    failed(
                        "volume_health is not set; a healthy volume needs one with its volume_id and no conditions"));
    if (!health.getVolumeId().equals(volumeId)) {
      throw failed(
          "it returned volume_id "
              + Report.quote(health.getVolumeId())
              + " instead of "
              + Report.quote(volumeId));
    }
  }

  /** Asks about a published volume, but not with its own path. */
  private static Answer<?> askWithPath(Trial trial, String path) throws Exception {
    return trial.askNode(
        NodeGetVolumeHealthRequest.newBuilder()
            .setVolumeId(trial.volume(HealthCall.NODE))
            .setVolumePublishPath(path)
            .build());
  }

  private static void acceptsALongPath(Trial trial) throws Exception {
    Answer<?> answer = askWithPath(trial, "/" + "p".repeat(PATH_BYTES - 1));
    if (answer.code() != Status.Code.NOT_FOUND) { // The volume is not published there.
      answer.expect(Status.Code.OK);
    }
  }
}

package io.github.csihealth.testkit.contract;

import com.google.common.base.Ascii;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.internal.VolumeVariant;
import io.github.csihealth.testkit.internal.outage.PvcRequests;

/**
 * The advice in failure messages about one PVC. Each method returns text to append to the message,
 * with its own leading separator, or an empty string if it has no advice.
 */
final class FailureAdvice {
  private static final int MAX_BODY_LENGTH = 400;

  private FailureAdvice() {}

  /**
   * Advises on a report that never reached its PVC.
   *
   * @param mayBeUnlisted whether the volume is healthy and the controller uses CSI, whose lists may
   *     omit such a volume
   */
  static String onMissingWrite(ContractRule rule, boolean mayBeUnlisted) {
    return switch (rule) {
      case DRIVER_OUTAGES_ARE_SURVIVED, API_OUTAGES_ARE_SURVIVED ->
          ". The outage is over. Retry without a limit on attempts, cap the backoff, and do not cache the result of a failed call";
      case FAILURES_BLOCK_NO_OTHER_VOLUME ->
          ". After a failed call, a rejected write or an unknown status, continue with the next volume";
      default -> mayBeUnlisted ? ". Lists may omit a healthy volume" : "";
    };
  }

  /** Advises a controller that has never stored any health. */
  static String onFirstWrite() {
    return "\nThe controller has not tried to write it. Does it use env.driverName() and the PV's spec.csi.volumeHandle, and see all namespaces?";
  }

  /** Advises on a PVC that stores conditions that it must not have. */
  static String onWrongState(ContractRule rule) {
    return switch (rule) {
      case FAILED_RPCS_CLEAR_NOTHING, DRIVER_OUTAGES_ARE_SURVIVED ->
          ". After a failed call, even NOT_FOUND, leave the stored conditions in place, and count no absence";
      case ONE_ABSENCE_IS_NO_RECOVERY ->
          ". Clear conditions only after a second list in a row without this volume, or a Get that reports it healthy";
      case FAILED_LISTS_RESET_ABSENCES -> ". Count absences from zero after a failed list";
      case BINDINGS_ARE_MATCHED_BY_UID ->
          ". Compare the PV's spec.claimRef.uid with the PVC's metadata.uid";
      case API_OUTAGES_ARE_SURVIVED ->
          ". Compute each retry from the latest report, instead of sending an old patch again";
      default -> "";
    };
  }

  /** Says what is special about the PVC, if the rule is about that. */
  static String onVariant(ContractRule rule, VolumeVariant variant, String handle) {
    return switch (rule) {
      case ALL_VOLUMES_IN_USE_ARE_MONITORED -> "\n" + variant;
      case ANY_VOLUME_HANDLE_IS_SUPPORTED -> "\nIts PV has the volume handle " + handle;
      default -> "";
    };
  }

  /** Shows the last write to the PVC, and names the common mistakes that it has. */
  static String onLastWrite(ApiRequest write) {
    String body = write.body();
    var text =
        new StringBuilder(
            "\nLast write: " + write + " " + Ascii.truncate(body, MAX_BODY_LENGTH, "..."));
    if (write.subresource().isEmpty()) {
      text.append("\nHealth is stored only through the subresource /status");
    }
    if (write.contentType().contains("strategic")) {
      text.append(
          "\nA strategic merge patch merges conditions by status alone. Use a JSON merge patch");
    }
    if (PvcRequests.appliesStatus(write)) {
      text.append(
          "\nServer-side apply cannot remove a condition that another field manager has stored, even with force. Use a JSON merge patch");
    }
    if (body.contains("\"conditions\"") && !body.contains("healthConditions")) {
      text.append(
          "\nThe API server drops the KEP's field \"conditions\": it shipped as \"healthConditions\"");
    }
    return text.toString();
  }
}

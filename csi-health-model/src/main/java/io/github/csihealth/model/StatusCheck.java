package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Set;

/**
 * Checks that the JSON from a user's Jackson mapper is a status, and not some other object.
 *
 * <p>Terms: a <i>status</i> is a {@link VolumeHealthStatus}, a {@link StorageHealthStatus} or a
 * {@link PodStorageHealth}. Its <i>list</i> is the field {@code healthConditions} for the first
 * two, and {@code findings} for the third.
 *
 * <p>A healthy status may lack its list, so {@code {}} is a healthy status. Without this check, any
 * other object, such as a whole PVC passed by mistake, would read as healthy too. JSON that fails
 * the check is marked as unreadable, and so reads as unknown health.
 */
final class StatusCheck {

  /**
   * The fields that any of the three status types can have beside its list. The check does not tell
   * the types apart by these fields.
   */
  private static final Set<String> STATUS_FIELDS =
      Set.of(
          // An entry in the status of a pod or a CSINode.
          "name",
          // VolumeHealthStatus.
          "lastTransitionTime",
          // PodStorageHealth.
          "podUid",
          "healthySince",
          "reportedHealthy",
          // A mapper writes these two if it serializes a status without this library's Jackson
          // annotations: it derives them from isReportedHealthy() and isHealthy(). They are
          // accepted so that JSON that was stored that way can be read.
          "isReportedHealthy",
          "healthy");

  private StatusCheck() {}

  /**
   * Returns the JSON if it can be a {@link VolumeHealthStatus} or a {@link StorageHealthStatus},
   * and an unreadable part otherwise.
   */
  static JsonPart asHealthStatus(JsonPart json) {
    return isHealthStatus(json.node()) ? json : json.asUnreadable();
  }

  /** Returns the JSON if it can be a {@link PodStorageHealth}, and an unreadable part otherwise. */
  static JsonPart asPodStorageHealth(JsonPart json) {
    return isPodStorageHealth(json.node()) ? json : json.asUnreadable();
  }

  private static boolean isHealthStatus(JsonNode json) {
    if (json.has("healthConditions")) {
      return true;
    }
    if (containsHealthConditionsOrFindings(json)) {
      return false; // The JSON wraps a status, or is a PodStorageHealth.
    }
    // Stored JSON from before format 3 names the list "conditions".
    return json.has("conditions") || isHealthyStatusWithoutList(json);
  }

  private static boolean isPodStorageHealth(JsonNode json) {
    if (json.has("findings")) {
      return true;
    }
    if (containsHealthConditionsOrFindings(json)) {
      return false; // The JSON wraps a status, or is the status of a volume or a backend.
    }
    return isHealthyStatusWithoutList(json);
  }

  /** Returns whether the JSON has either kind of list, at any depth. */
  private static boolean containsHealthConditionsOrFindings(JsonNode json) {
    return json.findValue("healthConditions") != null || json.findValue("findings") != null;
  }

  /** Returns whether JSON without a list may read as healthy: nothing in it suggests otherwise. */
  private static boolean isHealthyStatusWithoutList(JsonNode json) {
    return allowsHealthy(json)
        && !hasConditionsUnderAnotherName(json)
        && looksLikeStatusFields(json);
  }

  /**
   * Returns false if the JSON says {@code "healthy": false}, and true if that field is true or
   * absent.
   */
  private static boolean allowsHealthy(JsonNode json) {
    return json.path("healthy").asBoolean(/* defaultValue= */ true);
  }

  /**
   * Returns whether any field holds an array whose first item looks like a condition, as in {@code
   * {"faults": [{"status": "Degraded"}]}}.
   */
  private static boolean hasConditionsUnderAnotherName(JsonNode json) {
    for (JsonNode value : json) {
      JsonNode firstItem = value.path(0);
      if (firstItem.has("status")) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the fields are those of a status. If the JSON has any of the {@link
   * #STATUS_FIELDS}, one unrecognized field is tolerated, because a later version may have added
   * it. Tolerating more would let more unrelated objects read as healthy, since many have a {@code
   * name}.
   */
  private static boolean looksLikeStatusFields(JsonNode json) {
    long knownFields = STATUS_FIELDS.stream().filter(json::has).count();
    long unrecognizedFields = json.size() - knownFields;
    return unrecognizedFields == 0 || (unrecognizedFields == 1 && knownFields > 0);
  }
}

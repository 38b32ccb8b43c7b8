package io.github.csihealth.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON forms of the public values. Each value returns one of these records from its {@code
 * shape} method, which has two uses:
 *
 * <ul>
 *   <li>Users' mappers serialize the record, and schema generators inspect it. It therefore has
 *       only the annotations that Jackson 2 and 3 share. Times are strings, because a default
 *       Jackson 2 mapper rejects an Instant. Empty lists are written, so that a merge patch clears
 *       the stored ones.
 *   <li>This library builds its own patches and {@code toJson} results without a mapper, with the
 *       {@code appendTo} methods.
 * </ul>
 */
final class JsonShapes {

  private static final String TIME = "lastTransitionTime";
  private static final String CONDITIONS = "healthConditions";

  private JsonShapes() {}

  record VolumeCondition(
      @JsonProperty("status") String status,
      @JsonProperty("reason") String reason,
      @JsonProperty("message") @JsonInclude(NON_EMPTY) String message) {

    static final VolumeCondition HEALTHY =
        new VolumeCondition("Healthy", "VolumeHealthy", /* message= */ "");

    /** Appends this condition to a JSON list. */
    void appendTo(ArrayNode list) {
      putCommonFields(list.addObject(), status, reason, message);
    }
  }

  record StorageCondition(
      @JsonProperty("status") String status,
      @JsonProperty("reason") String reason,
      @JsonProperty("message") @JsonInclude(NON_EMPTY) String message,
      @JsonProperty("accessMode") @JsonInclude(NON_EMPTY) @Nullable String accessMode,
      @JsonProperty("volumeMode") @JsonInclude(NON_EMPTY) @Nullable String volumeMode,
      @JsonProperty(TIME) @JsonInclude(NON_EMPTY) @Nullable String lastTransitionTime) {

    static StorageCondition healthy(@Nullable Instant since) {
      return new StorageCondition(
          "StorageHealthy",
          "StorageHealthy",
          /* message= */ "",
          /* accessMode= */ null,
          /* volumeMode= */ null,
          timeText(since));
    }

    /** Returns a storage condition that serializes to the same JSON as the volume condition. */
    static StorageCondition from(VolumeCondition condition) {
      return new StorageCondition(
          condition.status(),
          condition.reason(),
          condition.message(),
          /* accessMode= */ null,
          /* volumeMode= */ null,
          /* lastTransitionTime= */ null);
    }

    /**
     * Appends this condition to a JSON list. Null modes are omitted, but a null time is written, as
     * Kubernetes' Go types do.
     */
    void appendTo(ArrayNode list) {
      ObjectNode json = list.addObject();
      putCommonFields(json, status, reason, message);
      if (accessMode != null) {
        json.put("accessMode", accessMode);
      }
      if (volumeMode != null) {
        json.put("volumeMode", volumeMode);
      }
      json.put(TIME, lastTransitionTime);
    }
  }

  record VolumeStatus(
      @JsonProperty(CONDITIONS) @JsonInclude(ALWAYS) List<VolumeCondition> healthConditions,
      @JsonProperty(TIME) @JsonInclude(NON_EMPTY) @Nullable String lastTransitionTime) {}

  record StorageStatus(
      @JsonProperty(CONDITIONS) @JsonInclude(ALWAYS) List<StorageCondition> healthConditions) {}

  record VolumeReport(
      @JsonProperty(CONDITIONS) List<VolumeCondition> healthConditions,
      @JsonProperty("problems") @JsonInclude(ALWAYS) List<String> problems) {}

  record StorageReport(
      @JsonProperty(CONDITIONS) List<StorageCondition> healthConditions,
      @JsonProperty("problems") @JsonInclude(ALWAYS) List<String> problems) {}

  record PodStorage(
      @JsonProperty("podUid") String podUid,
      @JsonProperty("findings") @JsonInclude(ALWAYS) List<Finding> findings,
      @JsonProperty("reportedHealthy") boolean reportedHealthy,
      @JsonProperty("healthySince") @JsonInclude(ALWAYS) String healthySince) {}

  /**
   * A finding. Its condition is a {@link StorageCondition} even for a volume, because that record
   * has the fields of both kinds.
   */
  record Finding(
      @JsonProperty("volume") String volume,
      @JsonProperty("claimName") String claimName,
      @JsonProperty("source") String source,
      @JsonProperty("severity") String severity,
      @JsonProperty("condition") StorageCondition condition,
      @JsonProperty("since") @JsonInclude(NON_EMPTY) @Nullable String since,
      @JsonProperty("lastChecked") @JsonInclude(NON_EMPTY) @Nullable String lastChecked) {}

  static @Nullable String timeText(@Nullable Instant time) {
    return time == null ? null : time.toString();
  }

  private static void putCommonFields(
      ObjectNode condition, String status, String reason, String message) {
    condition.put("status", status).put("reason", reason);
    if (!message.isEmpty()) {
      condition.put("message", message);
    }
  }
}

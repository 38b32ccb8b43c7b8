package io.github.csihealth.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JSON that users' mappers write, and that schema generators see. It needs only the annotations
 * that Jackson 2 and 3 share. Times are strings, because a default Jackson 2 mapper rejects an
 * Instant. Empty lists are written, so that a merge patch clears the stored ones.
 */
final class JsonShapes {

  private static final String TIME = "lastTransitionTime";
  private static final String CONDITIONS = "healthConditions";

  private JsonShapes() {}

  record VolumeCondition(
      @JsonProperty("status") String status,
      @JsonProperty("reason") String reason,
      @JsonProperty("message") @JsonInclude(NON_EMPTY) String message) {

    static final VolumeCondition HEALTHY = new VolumeCondition("Healthy", "VolumeHealthy", "");

    @CanIgnoreReturnValue
    ObjectNode write(ArrayNode list) {
      ObjectNode json = list.addObject().put("status", status).put("reason", reason);
      return message.isEmpty() ? json : json.put("message", message);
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
      return new StorageCondition("StorageHealthy", "StorageHealthy", "", null, null, text(since));
    }

    void write(ArrayNode list) {
      ObjectNode json = new VolumeCondition(status, reason, message).write(list);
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

  /** The fields of a storage condition include those of a volume condition. */
  record Finding(
      @JsonProperty("volume") String volume,
      @JsonProperty("claimName") String claimName,
      @JsonProperty("source") String source,
      @JsonProperty("severity") String severity,
      @JsonProperty("condition") StorageCondition condition,
      @JsonProperty("since") @JsonInclude(NON_EMPTY) @Nullable String since,
      @JsonProperty("lastChecked") @JsonInclude(NON_EMPTY) @Nullable String lastChecked) {}

  static @Nullable String text(@Nullable Instant time) {
    return time == null ? null : time.toString();
  }
}

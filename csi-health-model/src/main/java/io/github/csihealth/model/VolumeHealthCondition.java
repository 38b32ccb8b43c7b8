package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.Strings;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One problem of a volume. Its key is its status and reason: a report or a status holds one
 * condition per key.
 *
 * <pre>{@code
 * var condition =
 *     new VolumeHealthCondition(
 *         VolumeHealthStatusType.DEGRADED, "ReplicaDown", "1 of 3 replicas is down");
 * System.out.println(condition); // Degraded/ReplicaDown: 1 of 3 replicas is down
 * VolumeHealthReport report = VolumeHealthReport.of(condition);
 * }</pre>
 *
 * <p>A valid reason starts with a letter, has only ASCII letters, digits, "_", "," and ":", does
 * not end with "," or ":", and has at most 256 characters. The constructor accepts any reason, but
 * a {@link VolumeHealthReport} rewrites an invalid one and appends a hash: "not valid" becomes
 * {@code notValid_769bd23d}.
 *
 * <p>A message has two limits. A report truncates it to the 1,024 bytes of UTF-8 that Kubernetes
 * stores. When a CSI driver sends it with {@code HealthService} or {@code HealthResponses}, it is
 * truncated to CSI's limit of <b>128 bytes</b>, and so is the reason. Put the important part first.
 *
 * @param status the severity
 * @param reason a short CamelCase name for the cause, such as {@code ReplicaDown}. Keep it stable
 *     while the problem lasts, because a new reason counts as a transition
 * @param message human-readable details. Null becomes empty, so you can pass an exception's message
 * @param statusText the name of the status in the Kubernetes API, which is kept even if this
 *     version of the library does not recognize it. For any status but {@code UNKNOWN}, it is
 *     always the standard name of that status. {@code UNKNOWN} with its standard name stands for a
 *     failed check, and with any other text for an unrecognized status; see {@link
 *     VolumeHealthReport#of(List)}
 */
@Alpha("Kubernetes v1.37 stores it only behind the alpha feature gate CSIVolumeHealth")
public record VolumeHealthCondition(
    VolumeHealthStatusType status, String reason, String message, String statusText)
    implements HealthCondition<VolumeHealthCondition> {

  public VolumeHealthCondition(
      VolumeHealthStatusType status,
      String reason,
      @Nullable String message,
      @Nullable String statusText) {
    this.status = requireNonNull(status, "status");
    this.reason = requireNonNull(reason, "reason");
    this.message = Strings.nullToEmpty(message);
    this.statusText =
        status == VolumeHealthStatusType.UNKNOWN && !Strings.isNullOrEmpty(statusText)
            ? statusText
            : status.value();
  }

  /** Creates a condition whose {@link #statusText} is the standard name of its status. */
  public VolumeHealthCondition(
      VolumeHealthStatusType status, String reason, @Nullable String message) {
    this(status, reason, message, /* statusText= */ null);
  }

  /**
   * Returns the condition {@code Degraded/VolumeConditionAbnormal}, for a volume that the legacy
   * {@code VolumeCondition} API, from before CSI v1.13, calls abnormal. That API has no severity,
   * so the mildest status is used, because automation acts on the others.
   */
  public static VolumeHealthCondition abnormal(@Nullable String message) {
    return new VolumeHealthCondition(
        VolumeHealthStatusType.DEGRADED, "VolumeConditionAbnormal", message);
  }

  static VolumeHealthCondition read(JsonPart json) {
    return new VolumeHealthCondition(
        VolumeHealthStatusType.read(json, "status"),
        json.text("reason"),
        json.text("message"),
        /* statusText= */ json.peekText("status"));
  }

  @Override
  public boolean isKnown() {
    return status != VolumeHealthStatusType.UNKNOWN;
  }

  @Override
  public VolumeHealthCondition with(String reason, @Nullable String message) {
    return new VolumeHealthCondition(status, reason, message, statusText);
  }

  /**
   * Compares the keys, most severe first: the status, the reason and the {@link #statusText}. The
   * message is ignored. Conditions with different unrecognized statuses have different keys, so a
   * list keeps both.
   */
  @Override
  public int compareTo(VolumeHealthCondition other) {
    requireNonNull(other, "other");
    if (status != other.status) {
      return status.compareTo(other.status);
    }
    int byReason = reason.compareTo(other.reason);
    return byReason != 0 ? byReason : statusText.compareTo(other.statusText);
  }

  /** Returns a text such as {@code Degraded/ReplicaDown: 1 of 3 replicas is down}. */
  @Override
  public String toString() {
    return statusText + "/" + reason + (message.isEmpty() ? "" : ": " + message);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static VolumeHealthCondition fromJackson(Map<String, Object> json) {
    return read(MappedJson.volume(json));
  }

  @JsonValue
  JsonShapes.VolumeCondition shape() {
    return new JsonShapes.VolumeCondition(statusText, reason, message);
  }
}

package io.github.csihealth.reconcile.internal.events;

import com.google.common.base.Joiner;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.objects.InferredDeletion;
import io.github.csihealth.reconcile.internal.queue.Priority;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * What an Event says about the health of a volume or a storage backend.
 *
 * @param conditionKeys the statuses and reasons of the conditions, as in {@code DataLoss/Corrupt,
 *     Degraded/Slow}; empty if there are none, or for an Event that was listed
 * @param message the message, truncated to 1,024 characters
 */
public record HealthEvent(String reason, String conditionKeys, String message, Priority priority) {
  /** The annotation that holds the {@link #conditionKeys} if the message alone is ambiguous. */
  public static final String KEYS_ANNOTATION = "csihealth.github.io/conditions";

  static final String NO_KEYS = "";

  static final String ABNORMAL_REASON = "VolumeHealthAbnormal";
  static final String RECOVERED_REASON = "VolumeHealthRecovered";
  static final String KNOWN_REASON = "VolumeHealthKnown";
  static final String UNKNOWN_REASON = "UnknownVolumeHealthCondition";
  static final String NOT_FOUND_REASON = "VolumeHealthNotFound";
  static final String BACKEND_ABNORMAL_REASON = "StorageHealthAbnormal";
  static final String BACKEND_RECOVERED_REASON = "StorageHealthRecovered";

  private static final int MAX_MESSAGE_LENGTH = 1024;
  private static final String ELLIPSIS = "...";

  /** Limits the cause of unknown health, to leave room for the last known conditions. */
  private static final int MAX_CAUSE_LENGTH = 512;

  private static final String LAST_KNOWN = ". Last known:";

  private static final HealthEvent RECOVERED =
      new HealthEvent(
          RECOVERED_REASON, NO_KEYS, "The driver reports no condition", Priority.RECOVERY);

  private static final HealthEvent KNOWN =
      new HealthEvent(KNOWN_REASON, NO_KEYS, RECOVERED.message, Priority.RECOVERY);

  public static final HealthEvent NOT_FOUND =
      new HealthEvent(
          NOT_FOUND_REASON, NO_KEYS, InferredDeletion.CONDITION.message(), Priority.INACCESSIBLE);

  public HealthEvent {
    message = truncate(message, MAX_MESSAGE_LENGTH);
  }

  private static String truncate(String message, int maxLength) {
    if (message.length() <= maxLength) {
      return message;
    }
    int end = maxLength - ELLIPSIS.length();
    if (Character.isLowSurrogate(message.charAt(end))) {
      end--; // Do not split a surrogate pair.
    }
    return message.substring(0, end) + ELLIPSIS;
  }

  /** The Event for the health that a driver reports for a PVC. */
  public static HealthEvent of(VolumeHealthStatus health) {
    return health.isHealthy() ? RECOVERED : of("The driver reports", health);
  }

  /** The Event for this health, with a message prefix such as {@code Volume data has}. */
  public static HealthEvent of(String prefix, VolumeHealthStatus health) {
    if (health.isHealthy()) {
      return new HealthEvent(
          RECOVERED_REASON, NO_KEYS, prefix + " no condition", Priority.RECOVERY);
    }
    return new HealthEvent(
        ABNORMAL_REASON,
        keys(health),
        prefix + " " + Joiner.on(", ").join(health.conditions()),
        Priority.of(health));
  }

  /** The Event for the health of a driver's storage backend. Unknown conditions are left out. */
  public static HealthEvent ofBackend(String driver, StorageHealthStatus health) {
    String prefix = "The storage backend of driver " + driver + " has ";
    List<StorageHealthCondition> known = health.faults();
    if (known.isEmpty()) {
      return new HealthEvent(
          BACKEND_RECOVERED_REASON, NO_KEYS, prefix + "no condition", Priority.RECOVERY);
    }
    // A backend serves many volumes, so its Event has the highest priority.
    return new HealthEvent(
        BACKEND_ABNORMAL_REASON,
        keys(known, StorageHealthCondition::statusText),
        prefix + Joiner.on(", ").join(known),
        Priority.DATA_LOSS);
  }

  /**
   * The Event for a volume whose health is unknown, which names its last known conditions.
   *
   * @param causes the failed checks, and the conditions with an unrecognized status
   */
  public static HealthEvent unknown(
      List<VolumeHealthCondition> causes, VolumeHealthStatus lastKnown) {
    String summary =
        causes.stream().allMatch(HealthEvent::isFailedCheck)
            ? "The driver could not check the volume"
            : "The driver reports a status that is not known";
    String cause = truncate(Joiner.on(", ").join(causes), MAX_CAUSE_LENGTH);
    String keys = keys(lastKnown);
    String suffix = keys.isEmpty() ? "" : LAST_KNOWN + " " + keys;
    return new HealthEvent(
        UNKNOWN_REASON, keys, summary + " (" + cause + ")" + suffix, Priority.ROUTINE);
  }

  private static boolean isFailedCheck(VolumeHealthCondition condition) {
    return condition.statusText().equals(VolumeHealthStatusType.UNKNOWN.value());
  }

  /**
   * Returns the end of a message about {@linkplain #unknown unknown} health, which lists the last
   * known conditions after a space; empty if there are none. The driver's text is in parentheses,
   * so it cannot imitate that list.
   */
  static String lastKnownIn(String message) {
    int start = message.indexOf(LAST_KNOWN, message.lastIndexOf(')') + 1);
    return start < 0 ? "" : message.substring(start + LAST_KNOWN.length());
  }

  /**
   * Returns the Event for a volume that has had no fault to recover from. The recovery of a PVC
   * then says only that its health is known again. Any other Event stays as it is.
   */
  HealthEvent withoutRecovery() {
    return equals(RECOVERED) ? KNOWN : this;
  }

  /** The Event that a controller would have emitted when it stored this health. */
  public static HealthEvent ofStored(VolumeHealthStatus stored) {
    if (stored.state() == HealthState.UNKNOWN) {
      return unknown(stored.conditions(), VolumeHealthStatus.ABSENT);
    }
    return of(stored);
  }

  /** An Event from before a restart. Only its reason and message are known. */
  static HealthEvent ofListed(String reason, String message) {
    return new HealthEvent(reason, NO_KEYS, message, Priority.ROUTINE);
  }

  private static String keys(VolumeHealthStatus health) {
    return keys(health.conditions(), VolumeHealthCondition::statusText);
  }

  /** Joins the statuses and reasons, as in {@code DataLoss/Corrupt, Degraded/Slow}. */
  private static <C extends HealthCondition<C>> String keys(
      List<C> conditions, Function<C, String> statusText) {
    return conditions.stream()
        .map(condition -> statusText.apply(condition) + "/" + condition.reason())
        .collect(Collectors.joining(", "));
  }

  boolean isWarning() {
    return !isAboutHealthyVolume() && !reason.equals(BACKEND_RECOVERED_REASON);
  }

  private boolean isAboutHealthyVolume() {
    return reason.equals(RECOVERED_REASON) || reason.equals(KNOWN_REASON);
  }

  /** Whether this is a Warning about a fault, even if only about the last known one. */
  boolean showsFault() {
    return reason.equals(UNKNOWN_REASON) ? !lastKnownIn(message).isEmpty() : isWarning();
  }

  boolean isAboutHealth() {
    return reason.contains("VolumeHealth") || reason.startsWith("StorageHealth");
  }

  /** Whether both Events report the same state, perhaps with different messages from the driver. */
  public boolean isSameState(HealthEvent other) {
    if (!reason.equals(other.reason)) {
      return isAboutHealthyVolume() && other.isAboutHealthyVolume();
    }
    // A listed Event has no keys, so only its message can match.
    boolean hasSameKeys = !conditionKeys.isEmpty() && conditionKeys.equals(other.conditionKeys);
    return hasSameKeys || stateInMessage().equals(other.stateInMessage());
  }

  /** Returns the message without the cause of unknown health, which may differ in each poll. */
  private String stateInMessage() {
    return reason.equals(UNKNOWN_REASON) ? lastKnownIn(message) : message;
  }

  /** Whether this is a Warning, and the other Event is a recovery or a less urgent Warning. */
  boolean isWorseThan(HealthEvent other) {
    return isWarning() && (!other.isWarning() || priority.compareTo(other.priority) < 0);
  }
}

package io.github.csihealth.reconcile.internal.events;

import com.google.common.base.Joiner;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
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
  static final String UNKNOWN_REASON = "UnknownVolumeHealthCondition";
  static final String NOT_FOUND_REASON = "VolumeHealthNotFound";
  static final String BACKEND_ABNORMAL_REASON = "StorageHealthAbnormal";
  static final String BACKEND_RECOVERED_REASON = "StorageHealthRecovered";

  private static final int MAX_MESSAGE_LENGTH = 1024;
  private static final String ELLIPSIS = "...";

  private static final HealthEvent RECOVERED =
      new HealthEvent(
          RECOVERED_REASON, NO_KEYS, "The driver reports no condition", Priority.RECOVERY);

  public static final HealthEvent NOT_FOUND =
      new HealthEvent(
          NOT_FOUND_REASON, NO_KEYS, InferredDeletion.CONDITION.message(), Priority.INACCESSIBLE);

  public HealthEvent {
    message = truncate(message);
  }

  private static String truncate(String message) {
    if (message.length() <= MAX_MESSAGE_LENGTH) {
      return message;
    }
    int end = MAX_MESSAGE_LENGTH - ELLIPSIS.length();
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
    List<StorageHealthCondition> known =
        health.conditions().stream().filter(StorageHealthCondition::isKnown).toList();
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

  /** The Event for a volume whose health is unknown, which names its last known conditions. */
  public static HealthEvent unknown(VolumeHealthStatus lastKnown) {
    String keys = keys(lastKnown);
    return new HealthEvent(
        UNKNOWN_REASON,
        keys,
        "The driver reports a status that is not known"
            + (keys.isEmpty() ? "" : ". Last known: " + keys),
        Priority.ROUTINE);
  }

  /** The Event that a controller would have emitted when it stored this health. */
  public static HealthEvent ofStored(VolumeHealthStatus stored) {
    return stored.state() == HealthState.UNKNOWN ? unknown(VolumeHealthStatus.ABSENT) : of(stored);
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
    return !reason.equals(RECOVERED_REASON) && !reason.equals(BACKEND_RECOVERED_REASON);
  }

  boolean isAboutHealth() {
    return reason.contains("VolumeHealth") || reason.startsWith("StorageHealth");
  }

  /** Whether both Events report the same state, perhaps with different messages from the driver. */
  public boolean isSameState(HealthEvent other) {
    if (!reason.equals(other.reason)) {
      return false;
    }
    // A listed Event has no keys, so only its message can match.
    boolean hasSameKeys = !conditionKeys.isEmpty() && conditionKeys.equals(other.conditionKeys);
    return hasSameKeys || message.equals(other.message);
  }

  /** Whether this is a Warning, and the other Event is a recovery or a less urgent Warning. */
  boolean isWorseThan(HealthEvent other) {
    return isWarning() && (!other.isWarning() || priority.compareTo(other.priority) < 0);
  }
}

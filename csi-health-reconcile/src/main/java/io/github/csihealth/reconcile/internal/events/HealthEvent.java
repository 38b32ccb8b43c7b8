package io.github.csihealth.reconcile.internal.events;

import com.google.common.base.CaseFormat;
import com.google.common.base.Joiner;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.queue.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What an Event says about the health of a volume.
 *
 * @param conditions their statuses and reasons; empty if there are none, or for an Event that was
 *     listed
 */
public record HealthEvent(String reason, String conditions, String message, Priority priority) {
  private static final int MAX_MESSAGE = 1024;
  private static final String ABNORMAL = "VolumeHealthAbnormal";
  private static final String UNKNOWN = "UnknownVolumeHealthCondition";
  private static final Pattern CONDITION =
      Pattern.compile(",? (DataLoss|Inaccessible|Degraded)/([\\w,:]*\\w)(?:: )?");

  private static final HealthEvent RECOVERED =
      new HealthEvent(
          "VolumeHealthRecovered", "", "The driver reports no condition", Priority.RECOVERY);

  public static final HealthEvent NOT_FOUND =
      new HealthEvent(
          "VolumeHealthNotFound",
          "",
          "The driver no longer finds the volume. Check whether it was deleted on the storage backend",
          Priority.INACCESSIBLE);

  public HealthEvent {
    if (message.length() > MAX_MESSAGE) {
      int end = MAX_MESSAGE - "...".length();
      message =
          message.substring(0, Character.isLowSurrogate(message.charAt(end)) ? end - 1 : end)
              + "...";
    }
  }

  public static HealthEvent of(VolumeHealthStatus health) {
    return health.isHealthy() ? RECOVERED : of("The driver reports", health);
  }

  /** The same with another start of the message, such as {@code Volume data has}. */
  public static HealthEvent of(String start, VolumeHealthStatus health) {
    return health.isHealthy()
        ? new HealthEvent(RECOVERED.reason, "", start + " no condition", Priority.RECOVERY)
        : new HealthEvent(
            ABNORMAL,
            keys(health),
            start + " " + Joiner.on(", ").join(health.conditions()),
            Priority.of(health));
  }

  public static HealthEvent unknown(VolumeHealthStatus lastKnown) {
    String keys = keys(lastKnown);
    return new HealthEvent(
        UNKNOWN,
        keys,
        "The driver reports a status that is not known"
            + (keys.isEmpty() ? "" : ". Last known: " + keys),
        Priority.ROUTINE);
  }

  /** The Event that presumably announced this stored health. */
  public static HealthEvent ofStored(VolumeHealthStatus stored) {
    return stored.state() == HealthState.UNKNOWN ? unknown(VolumeHealthStatus.ABSENT) : of(stored);
  }

  /** The conditions that an Event announces; absent if its reason is not about volume health. */
  public static Optional<List<VolumeHealthCondition>> parse(String reason, String message) {
    if (reason.equals(RECOVERED.reason) || reason.equals("VolumeConditionNormal")) {
      return Optional.of(List.of());
    }
    var legacy = VolumeHealthCondition.abnormal(message);
    if (reason.equals(legacy.reason())) {
      return Optional.of(List.of(legacy));
    }
    if (!Set.of(ABNORMAL, UNKNOWN, NOT_FOUND.reason).contains(reason)) {
      return Optional.empty();
    }
    List<VolumeHealthCondition> conditions = conditionsIn(message);
    if (conditions.isEmpty() || !reason.equals(ABNORMAL)) {
      conditions.add(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message));
    }
    return Optional.of(conditions);
  }

  /** Conditions are written in order, so one that is out of order is text from the driver. */
  private static List<VolumeHealthCondition> conditionsIn(String message) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    VolumeHealthCondition last = null;
    int textStart = 0;
    for (MatchResult match : CONDITION.matcher(message).results().toList()) {
      String status = CaseFormat.UPPER_CAMEL.to(CaseFormat.UPPER_UNDERSCORE, match.group(1));
      var next =
          new VolumeHealthCondition(VolumeHealthStatusType.valueOf(status), match.group(2), "");
      if (last != null) {
        if (!match.group().startsWith(",") || next.compareTo(last) <= 0) {
          continue;
        }
        conditions.add(last.with(last.reason(), message.substring(textStart, match.start())));
      }
      last = next;
      textStart = match.end();
    }
    if (last != null) {
      conditions.add(last.with(last.reason(), message.substring(textStart)));
    }
    return conditions;
  }

  private static String keys(VolumeHealthStatus health) {
    return health.conditions().stream()
        .map(condition -> condition.statusText() + "/" + condition.reason())
        .collect(Collectors.joining(", "));
  }

  boolean isWarning() {
    return !reason.equals(RECOVERED.reason);
  }

  /** Whether both announce the same state, perhaps with other messages from the driver. */
  public boolean isSameState(HealthEvent other) {
    return reason.equals(other.reason)
        && (message.equals(other.message)
            || (!conditions.isEmpty() && conditions.equals(other.conditions)));
  }

  boolean isWorseThan(HealthEvent other) {
    return isWarning() && (!other.isWarning() || priority.compareTo(other.priority) < 0);
  }
}

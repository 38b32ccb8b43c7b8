package io.github.csihealth.reconcile.internal.events;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Joiner;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.queue.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What an Event says about the health of a volume or a storage backend.
 *
 * @param conditions the statuses and reasons of the conditions; empty if there are none, or for an
 *     Event that was listed
 */
public record HealthEvent(String reason, String conditions, String message, Priority priority) {
  /** The annotation that holds {@link #conditions} if the message alone is ambiguous. */
  public static final String CONDITIONS = "csihealth.github.io/conditions";

  private static final int MAX_MESSAGE = 1024;
  private static final String ABNORMAL = "VolumeHealthAbnormal";
  private static final String UNKNOWN = "UnknownVolumeHealthCondition";
  private static final String BACKEND_ABNORMAL = "StorageHealthAbnormal";
  private static final String BACKEND_RECOVERED = "StorageHealthRecovered";
  private static final Map<String, VolumeHealthStatusType> SEVERITIES = severitiesByStatus();
  private static final Pattern CONDITION =
      Pattern.compile(
          ",? (" + String.join("|", SEVERITIES.keySet()) + ")/([\\w,:]*\\w)(?:: | (?=\\w+Mode=))?");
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

  /** The Event for this health, whose message has this start, such as {@code Volume data has}. */
  public static HealthEvent of(String start, VolumeHealthStatus health) {
    return health.isHealthy()
        ? new HealthEvent(RECOVERED.reason, "", start + " no condition", Priority.RECOVERY)
        : new HealthEvent(
            ABNORMAL,
            keys(health),
            start + " " + Joiner.on(", ").join(health.conditions()),
            Priority.of(health));
  }

  public static HealthEvent ofBackend(String driver, StorageHealthStatus health) {
    String start = "The storage backend of driver " + driver + " has ";
    List<StorageHealthCondition> known =
        health.conditions().stream().filter(StorageHealthCondition::isKnown).toList();
    if (known.isEmpty()) {
      return new HealthEvent(BACKEND_RECOVERED, "", start + "no condition", Priority.RECOVERY);
    }
    // A backend serves many volumes, so its Event has the highest priority.
    return new HealthEvent(
        BACKEND_ABNORMAL,
        keys(known, StorageHealthCondition::statusText),
        start + Joiner.on(", ").join(known),
        Priority.DATA_LOSS);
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

  /**
   * Parses the conditions that an Event reports; empty if its reason is not about health.
   *
   * @param keys the Event's annotation {@link #CONDITIONS}; empty if it has none
   */
  public static Optional<List<VolumeHealthCondition>> parse(
      String reason, String message, String keys) {
    if (Set.of(RECOVERED.reason, BACKEND_RECOVERED, "VolumeConditionNormal").contains(reason)) {
      return Optional.of(List.of());
    }
    var legacy = VolumeHealthCondition.abnormal(message);
    if (reason.equals(legacy.reason())) {
      return Optional.of(List.of(legacy));
    }
    if (!Set.of(ABNORMAL, BACKEND_ABNORMAL, UNKNOWN, NOT_FOUND.reason).contains(reason)) {
      return Optional.empty();
    }
    List<VolumeHealthCondition> conditions = conditionsIn(message, keys);
    if (conditions.isEmpty() || !reason.endsWith("Abnormal")) {
      conditions.add(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message));
    }
    return Optional.of(conditions);
  }

  /**
   * Parses the conditions in a message. They are written in sorted order, so a match that is out of
   * order or not among the keys is part of the driver's text.
   */
  private static List<VolumeHealthCondition> conditionsIn(String message, String keys) {
    List<String> listed = Splitter.on(", ").omitEmptyStrings().splitToList(keys);
    var conditions = new ArrayList<VolumeHealthCondition>();
    VolumeHealthCondition last = null;
    int textStart = 0;
    for (MatchResult match : CONDITION.matcher(message).results().toList()) {
      var next =
          new VolumeHealthCondition(
              requireNonNull(SEVERITIES.get(match.group(1))), match.group(2), "");
      if (last != null) {
        if (!match.group().startsWith(",")
            || next.compareTo(last) <= 0
            || !(listed.isEmpty() || listed.contains(match.group(1) + "/" + match.group(2)))) {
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
    return keys(health.conditions(), VolumeHealthCondition::statusText);
  }

  /** Joins the statuses and reasons, as in {@code DataLoss/Corrupt, Degraded/Slow}. */
  private static <C extends HealthCondition<C>> String keys(
      List<C> conditions, Function<C, String> statusText) {
    return conditions.stream()
        .map(condition -> statusText.apply(condition) + "/" + condition.reason())
        .collect(Collectors.joining(", "));
  }

  /** The severity of each known status of a volume or a storage backend, by its name in the API. */
  private static Map<String, VolumeHealthStatusType> severitiesByStatus() {
    var severities = ImmutableMap.<String, VolumeHealthStatusType>builder();
    for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
      if (status != VolumeHealthStatusType.UNKNOWN) {
        severities.put(status.value(), status);
      }
    }
    for (StorageHealthStatusType status : StorageHealthStatusType.values()) {
      if (status != StorageHealthStatusType.UNKNOWN) {
        severities.put(status.value(), status.severity());
      }
    }
    return severities.build();
  }

  boolean isWarning() {
    return !reason.equals(RECOVERED.reason) && !reason.equals(BACKEND_RECOVERED);
  }

  boolean isAboutHealth() {
    return reason.contains("VolumeHealth") || reason.startsWith("StorageHealth");
  }

  /** Whether a driver's text in the message would be read as a condition. */
  boolean isAmbiguous() {
    return message.contains(", ")
        && !conditionsIn(message, "").equals(conditionsIn(message, conditions));
  }

  /** Whether both Events report the same state, perhaps with different messages from the driver. */
  public boolean isSameState(HealthEvent other) {
    return reason.equals(other.reason)
        && (message.equals(other.message)
            || (!conditions.isEmpty() && conditions.equals(other.conditions)));
  }

  boolean isWorseThan(HealthEvent other) {
    return isWarning() && (!other.isWarning() || priority.compareTo(other.priority) < 0);
  }
}

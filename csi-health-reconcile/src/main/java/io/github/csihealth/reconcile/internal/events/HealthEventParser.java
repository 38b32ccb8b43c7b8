package io.github.csihealth.reconcile.internal.events;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the conditions back from the message of a {@link HealthEvent} or of a legacy Event. */
public final class HealthEventParser {
  private static final String LEGACY_RECOVERED_REASON = "VolumeConditionNormal";

  private static final Set<String> RECOVERY_REASONS =
      Set.of(
          HealthEvent.RECOVERED_REASON,
          HealthEvent.KNOWN_REASON,
          HealthEvent.BACKEND_RECOVERED_REASON,
          LEGACY_RECOVERED_REASON);
  private static final Set<String> ABNORMAL_REASONS =
      Set.of(HealthEvent.ABNORMAL_REASON, HealthEvent.BACKEND_ABNORMAL_REASON);
  private static final Set<String> UNKNOWN_HEALTH_REASONS =
      Set.of(HealthEvent.UNKNOWN_REASON, HealthEvent.NOT_FOUND_REASON);

  private static final Map<String, VolumeHealthStatusType> SEVERITIES = severitiesByStatus();

  /**
   * Matches the start of a condition, up to the driver's text. The first of these messages has two
   * matches. In the second, the text starts at {@code volumeMode}.
   *
   * <pre>
   * The driver reports DataLoss/Corrupt: bad checksum, Degraded/Slow
   * The storage backend of driver d has StorageDegraded/PathLost volumeMode=Block: 1 path is down
   * </pre>
   */
  private static final Pattern CONDITION_START =
      Pattern.compile(
          "(?<comma>,)? "
              + ("(?<status>" + String.join("|", SEVERITIES.keySet()) + ")")
              + "/(?<reason>[\\w,:]*\\w)"
              + "(?:: | (?=\\w+Mode=))?");

  private HealthEventParser() {}

  /**
   * Parses the conditions that an Event reports. A Warning always gives at least one.
   *
   * @param conditionKeys the Event's {@link HealthEvent#KEYS_ANNOTATION}; empty if it has none
   * @return an empty list for a recovery, and no list if the reason is not about health
   */
  public static Optional<List<VolumeHealthCondition>> parse(
      String reason, String message, String conditionKeys) {
    if (RECOVERY_REASONS.contains(reason)) {
      return Optional.of(List.of());
    }
    var legacy = VolumeHealthCondition.abnormal(message);
    if (reason.equals(legacy.reason())) {
      return Optional.of(List.of(legacy));
    }
    boolean reportsUnknownHealth = UNKNOWN_HEALTH_REASONS.contains(reason);
    if (!reportsUnknownHealth && !ABNORMAL_REASONS.contains(reason)) {
      return Optional.empty();
    }
    String listed =
        reason.equals(HealthEvent.UNKNOWN_REASON) ? HealthEvent.lastKnownIn(message) : message;
    List<VolumeHealthCondition> conditions = conditionsIn(listed, conditionKeys);
    if (reportsUnknownHealth || conditions.isEmpty()) {
      conditions.add(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message));
    }
    return Optional.of(conditions);
  }

  /**
   * Whether, without the Event's keys, a driver's text in its message would parse as a condition.
   */
  static boolean isAmbiguous(HealthEvent event) {
    String message = event.message();
    if (!message.contains(", ")) {
      return false; // Only a comma can start a second condition.
    }
    return !conditionsIn(message, HealthEvent.NO_KEYS)
        .equals(conditionsIn(message, event.conditionKeys()));
  }

  /** Parses the conditions in a message. The text of each extends to the start of the next. */
  private static List<VolumeHealthCondition> conditionsIn(String message, String conditionKeys) {
    List<String> keys = Splitter.on(", ").omitEmptyStrings().splitToList(conditionKeys);
    var conditions = new ArrayList<VolumeHealthCondition>();
    Matcher match = CONDITION_START.matcher(message);
    if (!match.find()) {
      return conditions;
    }
    VolumeHealthCondition current = conditionWithoutText(match);
    int textStart = match.end();
    while (match.find()) {
      VolumeHealthCondition next = conditionWithoutText(match);
      if (isDriverText(match, next, current, keys)) {
        continue;
      }
      conditions.add(current.with(current.reason(), message.substring(textStart, match.start())));
      current = next;
      textStart = match.end();
    }
    conditions.add(current.with(current.reason(), message.substring(textStart)));
    return conditions;
  }

  private static VolumeHealthCondition conditionWithoutText(Matcher match) {
    VolumeHealthStatusType severity = requireNonNull(SEVERITIES.get(match.group("status")));
    return new VolumeHealthCondition(severity, match.group("reason"), /* message= */ "");
  }

  /**
   * Whether a match only looks like a condition, and belongs to the driver's text of the previous
   * one. A real condition follows a comma, is in sorted order, and is among the keys, if known.
   */
  private static boolean isDriverText(
      Matcher match,
      VolumeHealthCondition matched,
      VolumeHealthCondition previous,
      List<String> keys) {
    if (match.group("comma") == null || matched.compareTo(previous) <= 0) {
      return true;
    }
    return !keys.isEmpty() && !keys.contains(match.group("status") + "/" + match.group("reason"));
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
}

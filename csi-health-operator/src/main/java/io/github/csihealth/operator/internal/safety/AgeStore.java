package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.operator.internal.safety.TransitionTimes.plausibleTime;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthChange;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks since when objects have had each health status, by the rules that {@code ConditionAges}
 * states. An object can have several parts, each with its own transition time, as a pod has
 * volumes. This class is thread-safe.
 *
 * @param <P> the key that identifies a part within its object
 */
public final class AgeStore<P> {
  /**
   * The longest time that a working watch needs to show a transition. One that is seen later may
   * hide a recovery.
   */
  private static final Duration MAX_WATCH_DELAY = Duration.ofMinutes(1);

  /**
   * The last health of one part of an object, and since when it has had each status.
   *
   * @param mayBeCopied whether the health may describe another object, in which case different
   *     health does not inherit its age
   */
  record Observation(
      VolumeHealthStatus health,
      Map<VolumeHealthStatusType, Instant> starts,
      boolean mayBeCopied) {}

  /** The last observations by UID and part, only for parts with conditions. */
  private final Map<String, Map<P, Observation>> observations = new ConcurrentHashMap<>();

  private final AgeRule rule;

  public AgeStore(AgeRule rule) {
    this.rule = rule;
  }

  /**
   * Records the unhealthy parts of an object, and returns since when each has had its statuses. An
   * object without a UID is not remembered.
   *
   * @param mayBeCopied whether the health may have come with a copy or a restore of the object
   */
  public synchronized Map<P, Map<VolumeHealthStatusType, Instant>> observe(
      String uid,
      Map<P, VolumeHealthStatus> parts,
      boolean mayBeCopied,
      Instant now,
      Delivery delivery) {
    Map<P, Observation> before = observations.getOrDefault(uid, Map.of());
    Map<P, Observation> after =
        Map.copyOf(
            Maps.transformEntries(
                parts,
                (part, health) -> next(before.get(part), health, mayBeCopied, now, delivery)));
    if (after.isEmpty() || uid.isEmpty()) {
      observations.remove(uid);
    } else {
      observations.put(uid, after);
    }
    return Maps.transformValues(after, Observation::starts);
  }

  public synchronized void forget(String uid) {
    observations.remove(uid);
  }

  /** Returns the last observation of a part; null if there is none, or it had no conditions. */
  @Nullable Observation lastObservation(String uid, P part) {
    return observations.getOrDefault(uid, Map.of()).get(part);
  }

  private Observation next(
      @Nullable Observation before,
      VolumeHealthStatus health,
      boolean mayBeCopied,
      Instant now,
      Delivery delivery) {
    Instant newStart = startOfNewStatus(before, health, now);
    Map<VolumeHealthStatusType, Instant> inherited =
        before != null && inheritsAges(before, health, now, delivery) ? before.starts : Map.of();
    var starts = new EnumMap<VolumeHealthStatusType, Instant>(VolumeHealthStatusType.class);
    for (VolumeHealthCondition condition : health.conditions()) {
      rule.statusOf(condition)
          .ifPresent(status -> starts.put(status, inherited.getOrDefault(status, newStart)));
    }
    return new Observation(health, starts, mayBeCopied);
  }

  /**
   * Returns the start of a status that inherits no age. That is the stored transition time if it is
   * plausible and has advanced since the previous observation, and otherwise now.
   */
  private static Instant startOfNewStatus(
      @Nullable Observation before, VolumeHealthStatus health, Instant now) {
    Instant stored = plausibleTime(health, now);
    if (stored == null) {
      return now;
    }
    Instant storedBefore = before == null ? null : plausibleTime(before.health, now);
    boolean hasAdvanced = storedBefore == null || stored.isAfter(storedBefore);
    return hasAdvanced ? stored : now;
  }

  /** Whether the statuses that the part had before keep their ages. */
  private static boolean inheritsAges(
      Observation before, VolumeHealthStatus health, Instant now, Delivery delivery) {
    if (before.mayBeCopied && !before.health.equals(health)) {
      return false;
    }
    return !mayHaveRecovered(before.health, health, now, delivery);
  }

  /** Whether the volume may have recovered unobserved between the two versions of its health. */
  private static boolean mayHaveRecovered(
      VolumeHealthStatus before, VolumeHealthStatus health, Instant now, Delivery delivery) {
    Instant stored = plausibleTime(health, now);
    if (Objects.equals(health.lastTransitionTime(), before.lastTransitionTime())) {
      // A recovery would have changed the time. But a missing or implausible time proves nothing,
      // so a list may still hide a recovery.
      return delivery == Delivery.LIST && stored == null;
    }
    if (delivery == Delivery.LIST) {
      return true; // The health has changed, and a list does not show the versions in between.
    }
    if (stored != null && stored.isBefore(now.minus(MAX_WATCH_DELAY))) {
      return true; // The change arrives so late that the watch may have skipped versions.
    }
    // The same conditions with another time mean a recovery and a new failure. A new message
    // explains the time, because Kubernetes' own sidecar updates the time with each message.
    return HealthChange.between(before, health) == HealthChange.NONE;
  }
}

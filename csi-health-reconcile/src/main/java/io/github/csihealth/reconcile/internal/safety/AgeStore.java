package io.github.csihealth.reconcile.internal.safety;

import com.google.common.collect.Maps;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthChange;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks since when objects have had each health status, by the rules that {@code ConditionAges}
 * states. An object can have several parts, each with its own transition time. This class is
 * thread-safe.
 */
public final class AgeStore {
  /**
   * The earliest plausible transition time. An earlier one is an error, such as an unset clock.
   * Kubernetes stores health since 2026; the year before is for tests, whose clocks often begin
   * with that year.
   */
  private static final Instant EARLIEST = Instant.parse("2025-01-01T00:00:00Z");

  /**
   * The longest time that a working watch needs to show a transition. One that is seen later may
   * hide a recovery.
   */
  private static final Duration LATE = Duration.ofMinutes(1);

  /**
   * The last health of one part of an object, and since when it has had each status.
   *
   * @param mayBeCopied whether the health may describe another object, in which case different
   *     health does not inherit its age
   */
  private record Observation(
      VolumeHealthStatus health,
      Map<VolumeHealthStatusType, Instant> starts,
      boolean mayBeCopied) {}

  /** The only part of a PVC. */
  private static final Object WHOLE = "";

  /** The last observations by UID and part, only for parts with conditions. */
  private final Map<String, Map<Object, Observation>> observations = new ConcurrentHashMap<>();

  public void observe(Claim claim, Instant now, boolean isListed) {
    boolean mayBeCopied = claim.place() == HealthPlace.VSPHERE || claim.mayHaveCopiedHealth();
    observe(
        claim.uid(),
        claim.health().isHealthy() ? Map.of() : Map.of(WHOLE, claim.health()),
        mayBeCopied,
        now,
        isListed);
  }

  /** Records the unhealthy parts of an object, and returns since when each has had its statuses. */
  public synchronized Map<Object, Map<VolumeHealthStatusType, Instant>> observe(
      String uid,
      Map<Object, VolumeHealthStatus> parts,
      boolean mayBeCopied,
      Instant now,
      boolean isListed) {
    Map<Object, Observation> before = observations.getOrDefault(uid, Map.of());
    Map<Object, Observation> after =
        Map.copyOf(
            Maps.transformEntries(
                parts,
                (part, health) -> next(before.get(part), health, mayBeCopied, now, isListed)));
    observations.compute(uid, (key, old) -> after.isEmpty() || uid.isEmpty() ? null : after);
    return Maps.transformValues(after, Observation::starts);
  }

  public synchronized void forget(String uid) {
    observations.remove(uid);
  }

  private static Observation next(
      @Nullable Observation before,
      VolumeHealthStatus health,
      boolean mayBeCopied,
      Instant now,
      boolean isListed) {
    Instant stored = plausibleTime(health, now);
    Instant storedBefore = before == null ? null : plausibleTime(before.health, now);
    // A stored time that did not advance is not the start of a new condition.
    boolean isNew = stored != null && (storedBefore == null || stored.isAfter(storedBefore));
    Instant start = isNew ? stored : now;
    Map<VolumeHealthStatusType, Instant> known =
        before == null
                || (before.mayBeCopied && !before.health.equals(health))
                || mayHaveRecovered(before.health, health, now, isListed)
            ? Map.of()
            : before.starts;
    var starts = new EnumMap<VolumeHealthStatusType, Instant>(VolumeHealthStatusType.class);
    for (VolumeHealthCondition condition : health.conditions()) {
      starts.put(condition.status(), known.getOrDefault(condition.status(), start));
    }
    return new Observation(health, starts, mayBeCopied);
  }

  /** Whether the volume may have recovered unobserved between the two versions of its health. */
  private static boolean mayHaveRecovered(
      VolumeHealthStatus before, VolumeHealthStatus health, Instant now, boolean isListed) {
    Instant stored = plausibleTime(health, now);
    if (Objects.equals(health.lastTransitionTime(), before.lastTransitionTime())) {
      return isListed && stored == null;
    }
    return isListed
        || (stored != null && stored.isBefore(now.minus(LATE)))
        // The same conditions with another time mean a recovery and a new failure. A new message
        // explains the time, because upstream's sidecar updates it with each message.
        || HealthChange.between(before, health) == HealthChange.NONE;
  }

  static @Nullable Instant plausibleTime(VolumeHealthStatus health, Instant now) {
    Instant stored = health.lastTransitionTime();
    return stored == null || stored.isBefore(EARLIEST) || stored.isAfter(now) ? null : stored;
  }

  public Optional<Instant> since(Claim claim, VolumeHealthStatusType status) {
    Observation last = observations.getOrDefault(claim.uid(), Map.of()).get(WHOLE);
    if (!claim.health().has(status) || last == null) {
      return Optional.empty();
    }
    Instant observed = last.health.lastTransitionTime();
    Instant given = claim.health().lastTransitionTime();
    if (given == null && observed != null) {
      return Optional.empty();
    }
    boolean isNewer = given != null && (observed == null || given.isAfter(observed));
    return Optional.ofNullable(last.starts.get(status))
        .map(start -> isNewer ? later(start, given) : start)
        .map(start -> later(start, claim.healthNotBefore()));
  }

  static Instant later(Instant time, @Nullable Instant other) {
    return other != null && other.isAfter(time) ? other : time;
  }
}

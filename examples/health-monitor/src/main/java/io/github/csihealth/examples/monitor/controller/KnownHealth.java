package io.github.csihealth.examples.monitor.controller;

import io.github.csihealth.examples.monitor.controller.BoundClaims.BoundClaim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The health of claims as the driver reports it, whether or not the API server stores it. For what
 * it has not reported since the start, the stored health counts.
 */
final class KnownHealth {

  /** The API server forgets Events after an hour. */
  private static final Duration BETWEEN_REMINDERS = Duration.ofMinutes(50);

  /** What to tell people about a claim: the health that they know, and that of now. */
  record News(VolumeHealthStatus before, VolumeHealthStatus now) {}

  /** What people were told last about a claim. */
  private record Told(VolumeHealthStatus health, Instant time) {}

  /** By the uid of the claim. */
  private final Map<String, Told> told = new ConcurrentHashMap<>();

  /** The health of a claim, with the newest report about its volume. */
  VolumeHealthStatus of(BoundClaim claim, @Nullable VolumeHealthReport report, Instant now) {
    VolumeHealthStatus before = before(claim);
    return report == null ? before : HealthReconciler.reconcile(before, report, now);
  }

  private VolumeHealthStatus before(BoundClaim claim) {
    Told last = told.get(claim.claim().uid());
    return last == null ? claim.stored() : last.health;
  }

  /** Notes a report about a claim. It is called by one thread at a time for each claim. */
  Optional<News> note(BoundClaim claim, VolumeHealthReport report, Instant now) {
    VolumeHealthStatus before = before(claim);
    VolumeHealthStatus health = of(claim, report, now);
    boolean hasChanged = HealthChange.between(before, health) != HealthChange.NONE;
    if (!hasChanged && !isForgotten(claim, health, now)) {
      return Optional.empty();
    }
    told.put(claim.claim().uid(), new Told(health, now));
    return Optional.of(new News(hasChanged ? before : VolumeHealthStatus.ABSENT, health));
  }

  /** Whether the claim does not store its conditions, and the Event about them is gone. */
  private boolean isForgotten(BoundClaim claim, VolumeHealthStatus health, Instant now) {
    Told last = told.get(claim.claim().uid());
    return last != null
        && !now.isBefore(last.time.plus(BETWEEN_REMINDERS))
        && !health.conditions().isEmpty()
        && claim.stored().conditions().isEmpty();
  }

  /** Forgets all claims but these. */
  void retain(Collection<BoundClaim> claims) {
    told.keySet()
        .retainAll(claims.stream().map(claim -> claim.claim().uid()).collect(Collectors.toSet()));
  }
}

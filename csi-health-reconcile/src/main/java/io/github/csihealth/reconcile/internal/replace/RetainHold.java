package io.github.csihealth.reconcile.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ReplacementStep;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Waits for the reclaim policy to stay {@code Retain} for a while before a step relies on it,
 * because another controller may revert it.
 */
record RetainHold(StepContext context, JsonNode claim, OldVolume volume) {
  private static final Duration SHORTEST = Duration.ofSeconds(5);
  private static final Duration LONGEST = Duration.ofSeconds(30);

  /** Returns a step that waits; empty if {@code Retain} has lasted long enough or is not set. */
  Optional<ReplacementStep> remaining() {
    Instant now = context.now();
    // A test's clock may stand still, and a record may have no time or one from a wrong clock.
    if (!volume.isKept()
        || now.equals(volume.since())
        || now.plus(LONGEST).isBefore(volume.since())) {
      return Optional.empty();
    }
    Instant end = retainedSince().plus(length());
    if (!now.isBefore(end)) {
      return Optional.empty();
    }
    String message = "Waiting to see that PV %s stays Retain".formatted(volume.name());
    return Optional.of(Steps.pause(message, Duration.between(now, end), volume));
  }

  private Instant retainedSince() {
    Optional<ObservedRecords.Entry> seen = context.view().entryOf(volume);
    if (seen.isEmpty()) {
      return volume.since();
    }
    if (!seen.get().volume().isKept()) {
      return context.now(); // The watch has not shown yet that Retain is back.
    }
    return Comparators.max(volume.since(), seen.get().lastUndone());
  }

  /**
   * Returns how long {@code Retain} must last. A short settle time or minimum age shortens this
   * wait too.
   */
  private Duration length() {
    Duration length = Comparators.min(context.view().settleTime(), LONGEST);
    Instant failure = Claim.fromTree(claim).health().lastTransitionTime();
    if (failure != null) {
      length = Comparators.min(length, Duration.between(failure, volume.since()));
    }
    return Comparators.max(length, SHORTEST);
  }
}

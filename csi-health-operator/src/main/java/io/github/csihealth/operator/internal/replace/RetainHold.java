package io.github.csihealth.operator.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.ReplacementStep;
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
  Optional<ReplacementStep> pauseIfTooRecent() {
    if (!volume.isRetained() || isClockStandingStill() || hasImplausibleStart()) {
      return Optional.empty();
    }
    Instant now = context.now();
    Instant end = retainedSince().plus(length());
    if (!now.isBefore(end)) {
      return Optional.empty();
    }
    String message = "Waiting to see that PV %s stays Retain".formatted(volume.name());
    return Optional.of(Steps.pause(message, Duration.between(now, end), volume));
  }

  /** Whether no time has passed since the start. A test's fixed clock would never end the wait. */
  private boolean isClockStandingStill() {
    return context.now().equals(volume.startedAt());
  }

  /** Whether the record has no start time, or one so far ahead that it is from a wrong clock. */
  private boolean hasImplausibleStart() {
    return context.now().plus(LONGEST).isBefore(volume.startedAt());
  }

  /** Since when the PV has had {@code Retain} without interruption, as far as the watch shows. */
  private Instant retainedSince() {
    Optional<ObservedRecords.Entry> seen = context.view().entryOf(volume);
    if (seen.isEmpty()) {
      return volume.startedAt();
    }
    if (!seen.get().volume().isRetained()) {
      return context.now(); // The watch has not shown yet that Retain is back.
    }
    Instant start = volume.startedAt();
    return Comparators.max(start, seen.get().retainRestoredAt().orElse(start));
  }

  /**
   * Returns how long {@code Retain} must last, between {@link #SHORTEST} and {@link #LONGEST}.
   * Within those limits, it is the settle time or the age of the failure when the replacement
   * began, whichever is shorter. So users who choose short times get a short wait here too.
   */
  private Duration length() {
    Duration length = Comparators.min(context.view().settleTime(), LONGEST);
    Instant failedAt = Claim.fromTree(claim).health().lastTransitionTime();
    if (failedAt != null) {
      Duration failureAgeAtStart = Duration.between(failedAt, volume.startedAt());
      length = Comparators.min(length, failureAgeAtStart);
    }
    return Comparators.max(length, SHORTEST);
  }
}

package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.stalled;

import com.google.common.collect.Comparators;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** Reports a replacement as BLOCKED once it has made no progress for {@link #PROGRESS_DEADLINE}. */
record Deadline(StepContext context, OldVolume volume) {
  static final Duration PROGRESS_DEADLINE = Duration.ofMinutes(10);

  private static final Set<Kind> WAITS = Set.of(Kind.WAITING, Kind.IN_PROGRESS, Kind.FAILED);

  /**
   * When the replacement last made progress. If the record lacks that time, or has one in the
   * future, this is when the watch first showed the record.
   */
  private Instant lastProgress() {
    Instant now = context.now();
    Instant firstSeen =
        context.view().entryOf(volume).map(ObservedRecords.Entry::firstSeen).orElse(now);
    return volume.lastProgressAt().filter(time -> !time.isAfter(now)).orElse(firstSeen);
  }

  boolean hasPassed() {
    return remaining().isZero();
  }

  /** The time until the deadline, which is zero once it has passed. */
  private Duration remaining() {
    return Comparators.max(
        Duration.between(context.now(), lastProgress().plus(PROGRESS_DEADLINE)), Duration.ZERO);
  }

  /**
   * Applies the deadline to a step. A wait is checked again no later than the deadline, and after
   * that becomes BLOCKED. Waits and blocked steps get the time of the last progress, and only
   * blocked steps need attention.
   */
  ReplacementStep limit(ReplacementStep step) {
    if (step.kind() == Kind.BLOCKED) {
      return withLastProgress(step, step.checkAgain());
    }
    if (!isWait(step)) {
      return step;
    }
    if (!hasPassed()) {
      Duration delay = Comparators.min(step.checkAgain().orElse(PROGRESS_DEADLINE), remaining());
      return withLastProgress(step, Optional.of(delay));
    }
    String message =
        "No progress for %s minutes. %s".formatted(PROGRESS_DEADLINE.toMinutes(), step.message());
    ReplacementStep blocked = Steps.withClaimUid(step.claimUid(), stalled(message, volume));
    return withLastProgress(blocked, blocked.checkAgain());
  }

  /** Whether the step makes no progress. That includes setting {@code Retain} again. */
  private static boolean isWait(ReplacementStep step) {
    boolean retainsAgain =
        step.kind() == Kind.RETAINING_VOLUME && step.reason() == Reason.NOT_REVERSIBLE;
    return WAITS.contains(step.kind()) || retainsAgain;
  }

  private ReplacementStep withLastProgress(ReplacementStep step, Optional<Duration> checkAgain) {
    return new ReplacementStep(
        step.kind(),
        step.reason(),
        step.message(),
        checkAgain,
        step.claimUid(),
        step.volumeName(),
        Optional.of(lastProgress()),
        /* needsAttention= */ step.kind() == Kind.BLOCKED);
  }
}

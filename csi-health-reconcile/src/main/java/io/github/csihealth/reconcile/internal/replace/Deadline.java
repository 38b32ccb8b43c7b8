package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.replace.Steps.stalled;

import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** Gives each wait of a replacement its age, and reports one that lasts too long as BLOCKED. */
record Deadline(StepContext context, OldVolume volume) {
  static final Duration PROGRESS_DEADLINE = Duration.ofMinutes(10);

  private static final Set<Kind> WAITS = Set.of(Kind.WAITING, Kind.IN_PROGRESS, Kind.FAILED);

  /** When the replacement last made progress. The records of earlier releases do not say that. */
  Instant since() {
    Instant now = context.now();
    Instant firstSeen =
        context.view().entryOf(volume).map(ObservedRecords.Entry::firstSeen).orElse(now);
    return volume.waitingSince().filter(time -> !time.isAfter(now)).orElse(firstSeen);
  }

  /** The time until the deadline, which is zero once it has passed. */
  Duration remaining() {
    return Comparators.max(
        Duration.between(context.now(), since().plus(PROGRESS_DEADLINE)), Duration.ZERO);
  }

  ReplacementStep limit(ReplacementStep step) {
    if (step.kind() == Kind.BLOCKED) {
      return withAge(step, step.checkAgain());
    }
    if (!isWait(step)) {
      return step;
    }
    if (!remaining().isZero()) {
      Duration delay = Comparators.min(step.checkAgain().orElse(PROGRESS_DEADLINE), remaining());
      return withAge(step, Optional.of(delay));
    }
    String message =
        "No progress for %d minutes. %s".formatted(PROGRESS_DEADLINE.toMinutes(), step.message());
    ReplacementStep blocked = Steps.about(step.claimUid(), stalled(message, volume));
    return withAge(blocked, blocked.checkAgain());
  }

  /** Whether the step makes no progress. That includes setting {@code Retain} again. */
  private static boolean isWait(ReplacementStep step) {
    return WAITS.contains(step.kind())
        || (step.kind() == Kind.RETAINING_VOLUME && step.reason() == Reason.NOT_REVERSIBLE);
  }

  private ReplacementStep withAge(ReplacementStep step, Optional<Duration> checkAgain) {
    return new ReplacementStep(
        step.kind(),
        step.reason(),
        step.message(),
        checkAgain,
        step.claimUid(),
        step.volumeName(),
        Optional.of(since()));
  }
}

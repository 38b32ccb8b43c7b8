package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Paces the optional writes of Healthy and Unknown, and falls back where they are not stored. They
 * have their own trial and backoff, so their failures never delay an adverse condition or a
 * recovery.
 */
final class ExplicitWrites {

  private static final Duration AFTER_REJECTION = Duration.ofHours(1);
  private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

  /** Fewer rejections in a row may come from a policy for single PVCs. */
  private static final int MAX_REJECTIONS = 10;

  private final FeatureGate support = new FeatureGate(AFTER_REJECTION);
  private Instant othersWaitUntil = Instant.MIN;
  private int rejections;
  private boolean hasLogged;

  boolean isSuspended(Instant now) {
    return support.isClosedAt(now);
  }

  /** Another write is held up briefly, such as by the trial of the feature gate, and goes first. */
  void yieldTo(Plan busy, Instant now) {
    othersWaitUntil = now.plus(busy.lookAgain().orElse(Duration.ZERO).multipliedBy(2));
  }

  /** How long the write must wait. If the time is zero, the caller must plan it. */
  Duration delay(ClaimMemory memory, Instant now) {
    if (now.isBefore(othersWaitUntil)) {
      return Duration.between(now, othersWaitUntil);
    }
    Duration own = memory.explicitDelay(now);
    return own.isZero() ? support.delay(now) : own;
  }

  Plan completed(ClaimWrite write, ApiAnswer answer, ClaimMemory memory) {
    Optional<Claim> after = answer.claim(write.claim().uid());
    if (after.isPresent()) {
      memory.stored(write, after.get());
      if (after.get().healthIn(HealthPlace.STATUS).state() != write.health().state()) {
        return rejected(write, memory, true, "the API server dropped it");
      }
      support.open();
      rejections = 0;
      return Plan.done(Reason.STORED);
    }
    return switch (answer.failure(write.claim())) {
      case GONE -> {
        release(write, memory, Duration.ZERO);
        yield Plan.done(Reason.GONE);
      }
      case REFUSED, FORBIDDEN ->
          rejected(
              write,
              memory,
              answer.hasUnsupportedValue() || ++rejections >= MAX_REJECTIONS,
              answer.problem(write));
      default -> failed(write, memory, answer.retryAfter()).because(answer.problem(write));
    };
  }

  private Plan failed(ClaimWrite write, ClaimMemory memory, Optional<Duration> retryAfter) {
    Duration delay = Comparators.max(AFTER_FAILURE, retryAfter.orElse(AFTER_FAILURE));
    release(write, memory, delay);
    return Plan.lookAgain(delay, Reason.UNAVAILABLE);
  }

  /** Lets other writes go, and holds back only the next explicit one to this PVC. */
  void release(ClaimWrite write, ClaimMemory memory, Duration delay) {
    support.failed();
    memory.deferExplicit(write, delay);
  }

  private Plan rejected(ClaimWrite write, ClaimMemory memory, boolean concernsAll, String cause) {
    release(write, memory, AFTER_REJECTION);
    if (concernsAll) {
      support.close(write.planned());
      rejections = 0;
    }
    Plan plan =
        Plan.lookAgain(
            AFTER_REJECTION,
            write.health().isHealthy() ? Reason.UP_TO_DATE : Reason.UNKNOWN_STATUS);
    if (hasLogged) {
      return plan;
    }
    hasLogged = true;
    return plan.because(
        "cannot store Healthy or Unknown, which needs Kubernetes v1.38 with the CSIVolumeHealth feature gate; falling back to adverse conditions only, and retrying hourly: "
            + cause);
  }
}

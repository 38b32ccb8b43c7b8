package io.github.csihealth.reconcile;

import com.google.common.base.Ascii;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Removes health that is no longer maintained where that is safe, and logs it otherwise. */
final class Cleanup {
  /** The PVC and PV watches are not in step, so a binding can look broken for a moment. */
  private static final Duration GRACE = Duration.ofSeconds(5);

  private enum Cause {
    ANNOTATIONS_DISABLED(
        "annotations are disabled. The annotation "
            + HealthAnnotation.HEALTH
            + " is removed once the status replaces it or it is outdated"),
    LOST("the PVC has lost its volume. The health is removed"),
    NO_VOLUME("its PV is missing or not bound to it. The health stays until you remove it"),
    UNOBSERVED(
        "the PVC was deleted or no longer matches the selector. The health stays, because another monitor may take over");

    private final String text;

    Cause(String text) {
      this.text = text;
    }
  }

  private final ClaimHealthWriter writer;
  private final RequestQueue queue;
  private final Timeline time;
  private final ControllerLog log;
  private final Map<TrackedClaim, Leftover> leftovers = new HashMap<>();

  Cleanup(ClaimHealthWriter writer, RequestQueue queue, Timeline time, ControllerLog log) {
    this.writer = writer;
    this.queue = queue;
    this.time = time;
    this.log = log;
  }

  void schedule(TrackedClaim claim) {
    Cause cause = cause(claim);
    Leftover leftover =
        cause == null ? leftovers.get(claim) : leftovers.computeIfAbsent(claim, Leftover::new);
    if (leftover == null) {
      return;
    }
    if (cause != null) {
      queue.schedule(leftover, Priority.ROUTINE, leftover.due);
    } else {
      queue.cancel(leftover);
      // The backoff of a removal outlasts it, in case another writer puts the health back.
      if (leftover.attempts == 0 || !claim.isObserved()) {
        leftovers.remove(claim);
      }
    }
  }

  private @Nullable Cause cause(TrackedClaim claim) {
    if (claim.visible().state() == HealthState.NOT_REPORTED) {
      return null;
    }
    boolean wasMonitored = !claim.handle().isEmpty();
    return switch (claim.binding()) {
      case MONITORED ->
          !writer.annotates() && claim.newest().healthByPlace().containsKey(HealthPlace.ANNOTATION)
              ? Cause.ANNOTATIONS_DISABLED
              : null;
      case BROKEN -> wasMonitored && !claim.newest().isBound() ? Cause.LOST : Cause.NO_VOLUME;
      case UNOBSERVED -> wasMonitored ? Cause.UNOBSERVED : null;
      case FOREIGN, GONE -> null;
    };
  }

  private final class Leftover implements RequestQueue.Task {
    private final TrackedClaim claim;
    private @Nullable Cause logged;
    private Instant due = Instant.MIN;
    private int attempts;

    Leftover(TrackedClaim claim) {
      this.claim = claim;
    }

    @Override
    public Optional<ControllerRequest> nextRequest() {
      Cause cause = Objects.requireNonNull(cause(claim));
      if (!claim.isMonitored() && due.equals(Instant.MIN)) {
        retryAfter(GRACE);
        return Optional.empty();
      }
      if (cause != logged) {
        logged = cause;
        log.warn(
            "the health of PVC %s %s is no longer maintained: %s"
                .formatted(claim, claim.visible().conditions(), cause.text));
      }
      return switch (cause) {
        case LOST -> Optional.of(remove(claim.newest().place()));
        case ANNOTATIONS_DISABLED ->
            isAnnotationObsolete() ? Optional.of(remove(HealthPlace.ANNOTATION)) : Optional.empty();
        case NO_VOLUME, UNOBSERVED -> Optional.empty();
      };
    }

    /** Removing the only record of a lasting fault would look like a recovery. */
    private boolean isAnnotationObsolete() {
      return claim.isReported()
          && (claim.isStored()
              || (!writer.canStore(claim.newest())
                  && !TrackedClaim.sameConditions(claim.visible(), claim.health())));
    }

    private ControllerRequest remove(HealthPlace place) {
      VolumeHealthStatus none = VolumeHealthStatus.ABSENT;
      var write =
          new ClaimWrite(writer, claim.newest(), claim.visible(), none, place, none, time.now());
      int earlier = attempts++;
      return new ControllerRequest(
          "PATCH",
          write.path(),
          write.body(),
          response -> {
            if (!response.isSuccess()) {
              log.warnThrottled(
                  "cleanup",
                  "cannot remove the unmaintained health %s of PVC %s: %s"
                      .formatted(Ascii.toLowerCase(place.name()), claim, response.problem(write)));
            }
            retryAfter(
                response.isRejection()
                    ? ClaimMemory.AFTER_REFUSAL
                    : Backoff.after(earlier, response.retryAfter()));
          });
    }

    private void retryAfter(Duration delay) {
      due = time.afterJittered(delay, claim.uid());
      schedule(claim);
    }
  }
}

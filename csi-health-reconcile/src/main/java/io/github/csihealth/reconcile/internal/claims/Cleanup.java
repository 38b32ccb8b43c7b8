package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Logs health that is no longer maintained, and decides where it is safe to remove. */
final class Cleanup {
  /**
   * How long to wait before health counts as unmaintained. The watches of PVCs and PVs are not
   * synchronized, so a binding can look broken for a moment.
   */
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

  private final SharedWriterState storage;
  private final RequestQueue queue;
  private final Consumer<TrackedClaim> onDue;
  private final Map<TrackedClaim, Leftover> leftovers = new HashMap<>();

  Cleanup(SharedWriterState storage, RequestQueue queue, Consumer<TrackedClaim> onDue) {
    this.storage = storage;
    this.queue = queue;
    this.onDue = onDue;
  }

  /** Handles a change of the PVC, and returns the place whose health is to be removed now. */
  HealthPlace update(TrackedClaim claim) {
    Cause cause = cause(claim);
    if (leftovers.containsKey(claim) && leftovers.get(claim).cause != cause) {
      queue.cancel(leftovers.remove(claim));
    }
    if (cause == null
        || !leftovers.computeIfAbsent(claim, key -> new Leftover(claim, cause)).isLogged) {
      return HealthPlace.NONE;
    }
    return switch (cause) {
      case LOST -> claim.newest().place();
      case ANNOTATIONS_DISABLED ->
          isAnnotationObsolete(claim) ? HealthPlace.ANNOTATION : HealthPlace.NONE;
      case NO_VOLUME, UNOBSERVED -> HealthPlace.NONE;
    };
  }

  /**
   * Whether the annotation is outdated, or the status has replaced it. Otherwise it must stay,
   * because removing the only record of a lasting fault would look like a recovery.
   */
  private boolean isAnnotationObsolete(TrackedClaim claim) {
    boolean hasNoStatus =
        storage.statusGate().isExpectedToDrop(claim.newest())
            && !StoredHealth.isInStatus(claim.newest());
    return claim.isReported()
        && (claim.isStored()
            || (hasNoStatus && !AdverseHealth.isSame(claim.visible(), claim.health())));
  }

  private @Nullable Cause cause(TrackedClaim claim) {
    if (claim.visible().state() == HealthState.NOT_REPORTED) {
      return null;
    }
    boolean wasMonitored = !claim.handle().isEmpty();
    return switch (claim.binding()) {
      case MONITORED ->
          !storage.options().annotates()
                  && claim.newest().healthByPlace().containsKey(HealthPlace.ANNOTATION)
              ? Cause.ANNOTATIONS_DISABLED
              : null;
      case BROKEN -> wasMonitored && !claim.newest().isBound() ? Cause.LOST : Cause.NO_VOLUME;
      case UNOBSERVED -> wasMonitored ? Cause.UNOBSERVED : null;
      case FOREIGN, GONE -> null;
    };
  }

  /**
   * A timer that logs the unmaintained health of one PVC, and then allows its removal. It runs in
   * the request queue, but sends no request.
   */
  private final class Leftover implements RequestQueue.Task {
    private final TrackedClaim claim;
    private final Cause cause;
    private boolean needsGrace;
    private boolean isLogged;

    Leftover(TrackedClaim claim, Cause cause) {
      this.claim = claim;
      this.cause = cause;
      needsGrace = !claim.isMonitored();
      // The grace period starts in nextRequest, because observing a PVC does not advance the time.
      queue.schedule(this, Priority.ROUTINE, Instant.MIN);
    }

    @Override
    public Optional<Request> nextRequest() {
      if (needsGrace) {
        needsGrace = false;
        queue.schedule(this, Priority.ROUTINE, queue.time.after(GRACE));
      } else {
        isLogged = true;
        queue.log.warn(
            "the health of PVC %s %s is no longer maintained: %s"
                .formatted(claim, claim.visible().conditions(), cause.text));
        onDue.accept(claim);
      }
      return Optional.empty();
    }
  }
}

package io.github.csihealth.reconcile;

import com.google.common.annotations.VisibleForTesting;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * What to do next about a claim, and why.
 *
 * @param write a patch to send now, if there is one; {@link #sendInline} does it
 * @param lookAgain after this time, plan again with the newest objects; it replaces what an earlier
 *     plan said for the claim. Empty: plan again when the claim, its volume or its report changes
 * @param problem for the log: what went wrong, and what to do about it. It is told once, while the
 *     reason stays as long as it is true
 * @param reason why there is something to write, or nothing
 */
public record Plan(
    Optional<ClaimWrite> write,
    Optional<Duration> lookAgain,
    Optional<String> problem,
    Reason reason) {

  /** Why a claim is written or not. Each one asks for something else. */
  public enum Reason {
    /** There is something to write: send it. */
    WRITE,

    /** The API server has stored what was sent. Tell people about {@link ClaimWrite#change}. */
    STORED,

    /** The claim has the health that was reported. */
    UP_TO_DATE,

    /** Nothing is reported about the volume handle. Compare it with the keys of the reports. */
    NO_REPORT,

    /**
     * The report has only statuses that this version does not know, which {@link
     * io.github.csihealth.model.VolumeHealthReport#problems} lists.
     */
    UNKNOWN_STATUS,

    /** The claim and the volume are not bound to each other, or not yet. */
    NOT_BOUND,

    /** The volume belongs to another driver. Compare its {@code spec.csi.driver} with yours. */
    OTHER_DRIVER,

    /** Only messages change, and they did so a short time ago. */
    PACED,

    /**
     * Another write comes first: one to this claim, or the one that finds out for all claims
     * whether the API server stores health. If this lasts, {@link ClaimWrite#completed} or {@link
     * ClaimWrite#failed} was not called.
     */
    BUSY,

    /** The API server refuses this health. The problem says what it does not like. */
    REFUSED,

    /** The claim was deleted. */
    GONE,

    /** The API server does not store health: its feature gate {@code CSIVolumeHealth} is closed. */
    GATE_CLOSED,

    /** The API server does not let this program write. Check its credentials and rights. */
    FORBIDDEN,

    /** The API server has no time, or does not answer, or something else answers in its place. */
    UNAVAILABLE,

    /**
     * The Kubernetes client does not know the field {@code healthStatus}: it leaves the field out
     * of claims, or fails to read them. Use one of its ways that keep the JSON of the API server.
     */
    CLIENT_DROPS_HEALTH;

    /**
     * Whether this has to do with the API server or its client, and not with one claim. Then it is
     * enough to log the problem of one claim.
     */
    public boolean concernsAllClaims() {
      return switch (this) {
        case GATE_CLOSED, FORBIDDEN, UNAVAILABLE, CLIENT_DROPS_HEALTH -> true;
        default -> false;
      };
    }
  }

  /** A plan as in the first release, which had no reasons. */
  public Plan(Optional<ClaimWrite> write, Optional<Duration> lookAgain, Optional<String> problem) {
    this(write, lookAgain, problem, write.isPresent() ? Reason.WRITE : Reason.UP_TO_DATE);
  }

  static Plan done(Reason reason) {
    return new Plan(Optional.empty(), Optional.empty(), Optional.empty(), reason);
  }

  /**
   * Sends the patch, if there is one, on the calling thread, and tells the writer how it went. An
   * exception counts as a failed write. Give your client a timeout below 30 seconds.
   *
   * @return what to do next about the PVC; this plan itself if there is nothing to send
   */
  public Plan sendInline(PatchSender sender) {
    return write
        .map(patch -> patch.completed(Response.from(() -> sender.send(patch))))
        .orElse(this);
  }

  /**
   * Sends the patch, if there is one, and tells the writer how it went.
   *
   * <p>The sender runs in a thread of its own, which is interrupted after 30 seconds, or when the
   * caller is interrupted. That counts as a failure like any exception, and the plan that follows
   * says when to try again.
   *
   * @return what to do next about the claim; this plan itself if there is nothing to send
   */
  public Plan send(PatchSender sender) {
    return send(sender, RequestQueue.TIMEOUT);
  }

  @VisibleForTesting
  Plan send(PatchSender sender, Duration limit) {
    return write.map(patch -> send(patch, sender, limit)).orElse(this);
  }

  private static Plan send(ClaimWrite patch, PatchSender sender, Duration limit) {
    var task = new FutureTask<>(() -> Objects.requireNonNull(sender.send(patch), "answer"));
    var thread = new Thread(task, "claim-health");
    thread.setDaemon(true);
    thread.start();
    try {
      return patch.completed(Response.of(task.get(limit.toNanos(), TimeUnit.NANOSECONDS)));
    } catch (ExecutionException e) {
      return patch.failed(e.getCause() == null ? e : e.getCause());
    } catch (TimeoutException e) {
      return patch.failed(new TimeoutException("it took more than " + limit.toSeconds() + " s"));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return patch.failed(e);
    } finally {
      task.cancel(true);
    }
  }
}

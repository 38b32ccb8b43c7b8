package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The base class of {@link ClaimHealthController} and {@link NodeHealthController}, through which
 * you get their requests and report the responses.
 *
 * <p>To send requests on your own thread, call {@link #sendDue} at startup, after any input, and at
 * {@link #nextWakeUp}. To send them concurrently, take each from {@link #next}, and report its
 * outcome with {@link #completed} or {@link #failed}. {@code Dispatcher} in {@code
 * csi-health-runtime} can send them for you.
 *
 * <p>Both controllers are thread-safe and start no thread. Any thread may take a request, and
 * another may report its outcome. {@link #sendDue} holds no lock while it calls your sender. The
 * log callback runs on the calling thread while the controller is locked, so it must not block.
 */
public abstract sealed class HealthController permits ClaimHealthController, NodeHealthController {
  /** After this time, {@link #sendDue} starts no further request. */
  private static final Duration MAX_SEND_TIME = Duration.ofSeconds(10);

  private static final Duration TIDY_UP_INTERVAL = Duration.ofMinutes(1);

  final Timeline time = Timeline.withJitter();
  final ControllerLog log;

  /** The queues, which are served round-robin: the one that sent last moves to the end. */
  private final List<RequestQueue> queues = new ArrayList<>();

  private Instant nextTidyUp = Timeline.IMMEDIATELY;

  HealthController(BiConsumer<System.Logger.Level, Supplier<String>> log) {
    this.log = new ControllerLog(log, time);
  }

  /** Does periodic work that needs no request. It is called at most once a minute. */
  abstract void tidyUp();

  final RequestQueue addQueue(RateLimit rate, int maxConcurrent) {
    var queue = new RequestQueue(time, log, rate, maxConcurrent);
    queues.add(queue);
    return queue;
  }

  /**
   * Returns the next request to send, or empty if none is due. Report its outcome with {@link
   * #completed} or {@link #failed}; after 30 seconds without one, it counts as failed. You can take
   * several requests and send them concurrently.
   */
  public synchronized Optional<ControllerRequest> next(Instant now) {
    requireNonNull(now, "now");
    time.syncWithClock(now);
    queues.forEach(RequestQueue::expire);
    if (time.hasReached(nextTidyUp)) {
      nextTidyUp = time.after(TIDY_UP_INTERVAL);
      tidyUp();
    }
    for (int i = 0; i < queues.size(); i++) {
      Optional<ControllerRequest> request = queues.get(i).next().map(ControllerRequest::new);
      if (request.isPresent()) {
        queues.add(queues.remove(i)); // Move this queue to the end.
        return request;
      }
    }
    return Optional.empty();
  }

  /**
   * Records the response to a request, whatever its status code. If the request already has an
   * outcome, the call is ignored.
   */
  public void completed(ControllerRequest request, ApiAnswer response, Instant now) {
    requireNonNull(request, "request");
    requireNonNull(now, "now");
    recordOutcome(request, Response.of(requireNonNull(response, "response")), now);
  }

  private synchronized void recordOutcome(
      ControllerRequest request, Response response, Instant now) {
    time.advance(now);
    // Only the queue that has this request in flight reacts.
    queues.forEach(queue -> queue.completed(request.inFlight(), response));
  }

  /**
   * Records that a request got no response, as after a timeout or a connection error. The API
   * server may or may not have applied it. The controller schedules the retry.
   */
  public void failed(ControllerRequest request, @Nullable Throwable cause, Instant now) {
    requireNonNull(request, "request");
    requireNonNull(now, "now");
    recordOutcome(request, Response.none(cause), now);
  }

  /**
   * Returns when to call {@link #next} or {@link #sendDue} again, or empty if nothing is scheduled.
   * The time may be in the past. Any input can make it earlier, so read it again after each.
   */
  public synchronized Optional<Instant> nextWakeUp() {
    return queues.stream()
        .map(RequestQueue::nextWakeUp)
        .filter(wakeUp -> !wakeUp.equals(Timeline.NEVER))
        .min(Comparator.naturalOrder())
        .map(time::toWall);
  }

  /**
   * Sends the requests that are due, one at a time, on the calling thread. It returns when none is
   * due, when the thread is interrupted, or after 10 seconds, so that a slow API server does not
   * keep you from polling. An exception from the sender counts as a failed request, and is not
   * rethrown. Other threads can pass input meanwhile.
   *
   * @param clock supplies the current time, such as {@code Instant::now}
   */
  public void sendDue(RequestSender sender, Supplier<Instant> clock) {
    requireNonNull(sender, "sender");
    requireNonNull(clock, "clock");
    Instant deadline = clock.get().plus(MAX_SEND_TIME);
    while (!Thread.currentThread().isInterrupted() && clock.get().isBefore(deadline)) {
      ControllerRequest request = next(clock.get()).orElse(null);
      if (request == null) {
        return;
      }
      recordOutcome(request, Response.send(() -> sender.send(request)), clock.get());
    }
  }
}

package io.github.csihealth.reconcile;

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
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The output side of a controller: the requests that it wants sent, and their outcomes. */
public abstract sealed class HealthController permits ClaimHealthController, NodeHealthController {
  private static final Duration MAX_SEND_TIME = Duration.ofSeconds(10);

  private static final Duration BETWEEN_TIDY_UPS = Duration.ofMinutes(1);

  final Timeline time = new Timeline(true);
  final ControllerLog log;

  /** They take turns: the one that sent last goes to the end. */
  private final List<RequestQueue> queues = new ArrayList<>();

  private Instant nextTidyUp = Instant.MIN;

  HealthController(BiConsumer<System.Logger.Level, Supplier<String>> log) {
    this.log = new ControllerLog(log, time);
  }

  /** Work that needs the time but no request. It runs at most once a minute. */
  void tidyUp() {}

  final RequestQueue addQueue(RateLimit rate, int maxConcurrent) {
    var queue = new RequestQueue(time, log, rate, maxConcurrent);
    queues.add(queue);
    return queue;
  }

  /**
   * The next request to send, if one is due. Pass its outcome to {@link #completed} or {@link
   * #failed}; after 30 seconds without one, it counts as failed. You can send several requests
   * concurrently.
   */
  public synchronized Optional<ControllerRequest> next(Instant now) {
    time.set(now);
    queues.forEach(RequestQueue::expire);
    if (time.hasReached(nextTidyUp)) {
      nextTidyUp = time.after(BETWEEN_TIDY_UPS);
      tidyUp();
    }
    for (int i = 0; i < queues.size(); i++) {
      Optional<ControllerRequest> request = queues.get(i).next().map(ControllerRequest::new);
      if (request.isPresent()) {
        queues.add(queues.remove(i));
        return request;
      }
    }
    return Optional.empty();
  }

  /** Records a response, whatever its status code. A second outcome of a request is ignored. */
  public void completed(ControllerRequest request, ApiAnswer response, Instant now) {
    end(request, Response.of(Objects.requireNonNull(response, "response")), now);
  }

  private synchronized void end(ControllerRequest request, Response response, Instant now) {
    time.advance(now);
    queues.forEach(queue -> queue.completed(request.sent, response));
  }

  /** Records that no response came. The API server may have applied the request. */
  public void failed(ControllerRequest request, Throwable cause, Instant now) {
    end(request, Response.none(cause), now);
  }

  /**
   * When to call {@link #next} again, possibly in the past; empty if nothing is scheduled. Any
   * input can make it earlier.
   */
  public synchronized Optional<Instant> nextWakeUp() {
    return queues.stream()
        .map(RequestQueue::nextWakeUp)
        .filter(Instant.MAX::isAfter)
        .min(Comparator.naturalOrder())
        .map(time::toWall);
  }

  /**
   * Sends requests on the calling thread until none is due, the thread is interrupted, or 10
   * seconds have passed, so that a slow API server does not keep you from polling. An exception
   * from the sender counts as a failed request. Other threads can pass input meanwhile.
   *
   * @param clock such as {@code Instant::now}
   */
  public void sendDue(RequestSender sender, Supplier<Instant> clock) {
    Instant end = clock.get().plus(MAX_SEND_TIME);
    while (!Thread.currentThread().isInterrupted() && clock.get().isBefore(end)) {
      ControllerRequest request = next(clock.get()).orElse(null);
      if (request == null) {
        return;
      }
      end(request, Response.from(() -> sender.send(request)), clock.get());
    }
  }
}

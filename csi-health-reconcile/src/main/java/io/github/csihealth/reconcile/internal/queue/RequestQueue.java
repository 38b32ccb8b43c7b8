package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns scheduled tasks into requests, within a rate limit and a concurrency limit. A task has one
 * request in flight at most.
 *
 * <p>Retries after a timeout, a 429 or a 5xx have a queue of their own, which takes turns with the
 * other and gets at most half of the slots. Objects whose requests keep failing or hanging
 * therefore cannot crowd out the others.
 */
public final class RequestQueue {
  /** A request without a response counts as failed after this time. */
  public static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * A source of requests. The queue calls a task only when it can send, so that the request
   * reflects the newest state.
   */
  public interface Task {
    /**
     * Returns the request to send now, if any. Its response handler must schedule the task again if
     * the task may have more to do.
     */
    Optional<Request> nextRequest();

    /** Whether the last request failed because the API server was unavailable. */
    default boolean isRetrying() {
      return false;
    }
  }

  /** A request that awaits its response. */
  public record InFlight(Task task, Request request, Instant deadline) {}

  private final Timeline time;
  private final ControllerLog log;
  private final RateLimit rate;
  private final int maxConcurrent;
  private final WorkQueue<Task> tasks = new WorkQueue<>();
  private final WorkQueue<Task> retries = new WorkQueue<>();
  private final Map<Task, InFlight> inFlight = new LinkedHashMap<>();

  /** Whether a retry goes next if both queues have a task that is due. */
  private boolean isTurnOfRetries;

  public RequestQueue(Timeline time, ControllerLog log, RateLimit rate, int maxConcurrent) {
    this.time = time;
    this.log = log;
    this.rate = rate;
    this.maxConcurrent = maxConcurrent;
  }

  public Timeline time() {
    return time;
  }

  public ControllerLog log() {
    return log;
  }

  /**
   * Sets the priority and due time of a task. Does nothing while the task has a request in flight.
   */
  public void schedule(Task task, Priority priority, Instant due) {
    if (inFlight.containsKey(task)) {
      return;
    }
    if (task.isRetrying()) {
      tasks.remove(task);
      retries.add(task, priority, due, time.now());
    } else {
      retries.remove(task);
      tasks.add(task, priority, due, time.now());
    }
  }

  public void cancel(Task task) {
    tasks.remove(task);
    retries.remove(task);
  }

  /** Slows the queue down as if this many requests had been sent. */
  public void penalize(int requests) {
    rate.take(requests, time.now());
  }

  /** Takes the next request that is due and within the limits, and counts it as in flight. */
  public Optional<InFlight> next() {
    if (inFlight.size() >= maxConcurrent || !time.hasReached(rate.nextToken())) {
      return Optional.empty();
    }
    for (Task task = poll(); task != null; task = poll()) {
      Optional<Request> request = task.nextRequest();
      if (request.isPresent()) {
        rate.take(1, time.now());
        var sent = new InFlight(task, request.get(), time.after(TIMEOUT));
        inFlight.put(task, sent);
        isTurnOfRetries = !task.isRetrying();
        return Optional.of(sent);
      }
    }
    return Optional.empty();
  }

  private @Nullable Task poll() {
    boolean isRetryDue = time.hasReached(nextRetry());
    boolean isOtherDue = time.hasReached(tasks.nextDue(time.now()));
    if (isRetryDue && (isTurnOfRetries || !isOtherDue)) {
      return retries.poll(time.now());
    }
    return tasks.poll(time.now());
  }

  /** Returns when a retry is due; {@link Timeline#NEVER} while retries hold half of the slots. */
  private Instant nextRetry() {
    long running = inFlight.keySet().stream().filter(Task::isRetrying).count();
    return 2 * running < maxConcurrent ? retries.nextDue(time.now()) : Timeline.NEVER;
  }

  /** Passes a response to its handler, unless the request is not in flight in this queue. */
  public void completed(InFlight sent, Response response) {
    if (inFlight.remove(sent.task, sent)) {
      sent.request.onResponse().accept(response);
    }
  }

  /** Fails the requests that have timed out. */
  public void expire() {
    while (time.hasReached(firstDeadline())) {
      completed(
          inFlight.values().iterator().next(),
          Response.none("timed out after " + TIMEOUT.toSeconds() + " s"));
    }
  }

  /** The deadline of the oldest request in flight, which is the first to time out. */
  private Instant firstDeadline() {
    return inFlight.isEmpty() ? Timeline.NEVER : inFlight.values().iterator().next().deadline;
  }

  /**
   * Returns when the next request can be sent or times out; {@link Timeline#NEVER} if nothing is
   * scheduled or in flight.
   */
  public Instant nextWakeUp() {
    if (inFlight.size() >= maxConcurrent) {
      return firstDeadline();
    }
    Instant due = Comparators.min(tasks.nextDue(time.now()), nextRetry());
    return Comparators.min(Comparators.max(due, rate.nextToken()), firstDeadline());
  }
}

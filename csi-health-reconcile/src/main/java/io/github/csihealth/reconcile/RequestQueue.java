package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import java.time.Instant;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Turns scheduled tasks into requests, within a rate limit and a concurrency limit. A task has one
 * request in flight at most.
 */
final class RequestQueue {

  /** Decides what to send only when its turn has come, so that the request has the newest state. */
  interface Task {
    /** The response handler must schedule the task again if it may have more to do. */
    Optional<ControllerRequest> nextRequest();
  }

  private record InFlight(Task task, Instant deadline) {}

  private final Timeline time;
  private final RateLimit rate;
  private final int maxConcurrent;
  private final WorkQueue<Task> tasks = new WorkQueue<>();
  private final Map<ControllerRequest, InFlight> inFlight = new LinkedHashMap<>();
  private final Set<Task> busy = new HashSet<>();

  RequestQueue(Timeline time, RateLimit rate, int maxConcurrent) {
    this.time = time;
    this.rate = rate;
    this.maxConcurrent = maxConcurrent;
  }

  /** Replaces what was scheduled for the task, unless it awaits a response. */
  void schedule(Task task, Priority priority, Instant due) {
    if (!busy.contains(task)) {
      tasks.add(task, priority, due, time.now());
    }
  }

  void cancel(Task task) {
    tasks.remove(task);
  }

  /** Slows the queue down as if this many requests had been sent. */
  void penalize(int requests) {
    rate.take(requests, time.now());
  }

  Optional<ControllerRequest> next() {
    if (inFlight.size() >= maxConcurrent || !time.hasReached(rate.nextToken())) {
      return Optional.empty();
    }
    for (Task task = tasks.poll(time.now()); task != null; task = tasks.poll(time.now())) {
      Optional<ControllerRequest> request = task.nextRequest();
      if (request.isPresent()) {
        rate.take(1, time.now());
        busy.add(task);
        inFlight.put(request.get(), new InFlight(task, time.after(ClaimWrite.ANSWER_LIMIT)));
        return request;
      }
    }
    return Optional.empty();
  }

  /** Ignores a request that is not in flight here. */
  void completed(ControllerRequest request, ApiAnswer response) {
    InFlight sent = inFlight.remove(request);
    if (sent != null) {
      busy.remove(sent.task);
      request.complete(response);
    }
  }

  /** Fails the requests whose outcome is overdue. */
  void expire() {
    while (firstDeadline().filter(time::hasReached).isPresent()) {
      completed(
          inFlight.keySet().iterator().next(),
          ApiAnswer.none("timed out after " + ClaimWrite.ANSWER_LIMIT.toSeconds() + " s"));
    }
  }

  private Optional<Instant> firstDeadline() {
    return inFlight.isEmpty()
        ? Optional.empty()
        : Optional.of(inFlight.values().iterator().next().deadline);
  }

  Optional<Instant> nextWakeUp() {
    return tasks
        .nextDue(time.now())
        .filter(due -> inFlight.size() < maxConcurrent)
        .map(
            due ->
                Comparators.min(
                    Comparators.max(due, rate.nextToken()), firstDeadline().orElse(Instant.MAX)))
        .or(this::firstDeadline);
  }
}

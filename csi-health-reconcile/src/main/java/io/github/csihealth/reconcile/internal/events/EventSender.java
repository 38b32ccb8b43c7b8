package io.github.csihealth.reconcile.internal.events;

import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.function.Consumer;

/** Builds the Event requests of all subjects of one source, and logs and counts their outcomes. */
final class EventSender {
  private final String source;
  private final RequestQueue queue;
  private final int tokensPerFailure;
  private long nextSequence;
  private long accepted;

  /**
   * Creates a sender.
   *
   * @param source the component that the Events name as their source
   * @param tokensPerFailure how many requests a failed one counts as in the queue's rate limit
   */
  EventSender(String source, RequestQueue queue, int tokensPerFailure) {
    this.source = source;
    this.queue = queue;
    this.tokensPerFailure = tokensPerFailure;
  }

  RequestQueue queue() {
    return queue;
  }

  /** Allocates a name for a new Event object, and returns the occurrence that creates it. */
  EventOccurrence startSeries(EventSubject subject, HealthEvent event) {
    return EventOccurrence.first(subject, event, nextSequence++, queue.time().now());
  }

  Request request(EventSubject subject, EventOccurrence occurrence, Consumer<Response> onResponse) {
    return occurrence.request(subject, source, queue.time().wall(), onResponse);
  }

  void recordAccepted(EventSubject subject, HealthEvent event) {
    queue.log().debug(() -> "Event " + event.reason() + " was accepted for " + subject);
    accepted++;
  }

  /** Logs a failed request, and slows down the Events of all subjects. */
  void recordFailure(EventSubject subject, Response response) {
    String problem = response.problem("create and patch on events");
    String message = "cannot emit an Event for " + subject + "; retrying: " + problem;
    queue.log().warnThrottled("Events " + response.status(), message);
    queue.penalize(tokensPerFailure - 1); // Sending the request has taken one token already.
  }

  /** Logs why an Event could not be updated, unless it has merely expired. */
  void recordUpdateRejected(EventSubject subject, Response response) {
    if (response.status() != 404) {
      String problem = response.problem("patch on events");
      String message = "cannot update an Event of " + subject + "; creating another: " + problem;
      queue.log().warnThrottled("Event updates", message);
    }
  }

  /** Logs an Event that will not be emitted. Each needs a transition, so this is not throttled. */
  void recordGivenUp(EventSubject subject, HealthEvent event, String cause) {
    queue
        .log()
        .warn(
            "giving up an Event for %s because %s: %s".formatted(subject, cause, event.message()));
  }

  long accepted() {
    return accepted;
  }
}

package io.github.csihealth.reconcile.internal.events;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.ResourceVersions;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Lists the Events from before a restart. Tenants can create Events, so these never count as
 * health: they only decide what to announce.
 */
final class EventHistory implements RequestQueue.Task {
  private record Listed(EventOccurrence occurrence, String resourceVersion) {}

  private final String source;
  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;
  private final Map<EventSubject, Listed> latest = new HashMap<>();
  private Runnable onChange = () -> {};
  private String continueToken = "";
  private boolean isComplete;
  private boolean isStarted;

  EventHistory(String source, RequestQueue queue) {
    this.source = source;
    this.queue = queue;
    time = queue.time;
    retry = new Retry(time, source);
  }

  void load(Runnable onChange) {
    this.onChange = onChange;
    isStarted = true;
    queue.schedule(this, Priority.ROUTINE, Instant.MIN);
  }

  /** Whether the first attempt is still running. */
  boolean isLoading() {
    return isStarted && !isComplete && retry.failures() == 0;
  }

  boolean isComplete() {
    return isComplete;
  }

  Optional<EventOccurrence> latest(EventSubject subject) {
    return isComplete
        ? Optional.ofNullable(latest.get(subject)).map(Listed::occurrence)
        : Optional.empty();
  }

  void forget(EventSubject subject) {
    latest.remove(subject);
  }

  void forgetAll() {
    latest.clear();
  }

  @Override
  public Optional<Request> nextRequest() {
    var escaper = UrlEscapers.urlFormParameterEscaper();
    String path =
        "/api/v1/events?limit=500&fieldSelector="
            + escaper.escape("source=" + source)
            + (continueToken.isEmpty() ? "" : "&continue=" + escaper.escape(continueToken));
    return Optional.of(new Request("GET", path, "", this::completed));
  }

  private void completed(Response response) {
    JsonNode page = response.json();
    if (!response.isSuccess() || !page.has("items")) {
      failed(response);
      return;
    }
    page.path("items").forEach(this::add);
    continueToken = page.at("/metadata/continue").asText();
    isComplete = continueToken.isEmpty();
    if (isComplete) {
      onChange.run();
    } else {
      queue.schedule(this, Priority.ROUTINE, Instant.MIN);
    }
  }

  private void failed(Response response) {
    continueToken = "";
    retry.backOff(response.retryAfter());
    if (!response.isRejection()) {
      queue.schedule(this, Priority.ROUTINE, retry.due());
    }
    if (retry.failures() == 1) {
      queue.log.info(
          (response.isRejection()
                  ? "cannot list earlier Events, so a recovery during a restart is announced only if the PVC stores health: "
                  : "cannot list earlier Events; retrying with backoff: ")
              + response.problem("list on events"));
      onChange.run();
    }
  }

  private void add(JsonNode json) {
    JsonNode object = json.path("involvedObject");
    JsonNode metadata = json.path("metadata");
    var subject =
        new EventSubject(
            object.path("kind").asText(),
            metadata.path("namespace").asText(),
            object.path("name").asText(),
            object.path("uid").asText());
    var event =
        new HealthEvent(
            json.path("reason").asText(), "", json.path("message").asText(), Priority.ROUTINE);
    if (!event.reason().contains("VolumeHealth")) {
      return; // The source may emit other Events too.
    }
    var occurrence =
        new EventOccurrence(
            event,
            metadata.path("name").asText(),
            Math.max(1, json.path("count").asInt()),
            sentAt(json));
    latest.merge(
        subject,
        new Listed(occurrence, metadata.path("resourceVersion").asText()),
        (one, other) ->
            ResourceVersions.isOlder(one.resourceVersion, other.resourceVersion) ? other : one);
  }

  private Instant sentAt(JsonNode event) {
    try {
      Instant wall =
          Comparators.min(Instant.parse(event.path("lastTimestamp").asText()), time.wall());
      return time.after(Duration.between(time.wall(), wall));
    } catch (DateTimeException e) {
      return Instant.EPOCH;
    }
  }
}

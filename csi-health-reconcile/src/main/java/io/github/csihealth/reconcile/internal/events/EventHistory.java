package io.github.csihealth.reconcile.internal.events;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;

/**
 * Lists the Events from before a restart. Tenants can create Events, so listed Events never count
 * as health: they only decide which Events to emit.
 */
public final class EventHistory implements RequestQueue.Task {
  /** By default the API server deletes an Event an hour after its last update. */
  private static final Duration LIFETIME = Duration.ofHours(1);

  /**
   * An Event from a list. {@code conditions} is its annotation {@link HealthEvent#CONDITIONS}, or
   * empty.
   */
  private record Listed(EventOccurrence occurrence, String conditions, String resourceVersion) {}

  /**
   * The last Warnings of the previous controller in this process. They are used until the Events
   * are listed.
   */
  final Map<EventSubject, HealthEvent> inherited = new HashMap<>();

  private final String source;
  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;
  private final Map<EventSubject, Listed> latest = new HashMap<>();
  private final Runnable onChange;

  /** The namespaces whose Events are not listed yet. An empty name stands for all namespaces. */
  private final Queue<String> namespaces = new ArrayDeque<>();

  private Instant expires = Instant.MAX;
  private String continueToken = "";
  private boolean isComplete;
  private boolean isStarted;

  EventHistory(String source, RequestQueue queue, Runnable onChange) {
    this.source = source;
    this.queue = queue;
    this.onChange = onChange;
    time = queue.time;
    retry = new Retry(time, source);
  }

  public void inherit(Map<EventSubject, HealthEvent> warnings) {
    inherited.putAll(warnings);
  }

  /**
   * Starts to list the Events of these namespaces. New Events wait for the first attempt to end.
   */
  public void load(Set<String> inNamespaces) {
    namespaces.addAll(inNamespaces);
    isStarted = true;
    proceed();
  }

  /** Whether the first attempt to list the Events is still running. */
  public boolean isLoading() {
    return isStarted && !isComplete && retry.failures() == 0;
  }

  boolean isComplete() {
    return isComplete;
  }

  Optional<EventOccurrence> latest(EventSubject subject) {
    return Optional.ofNullable(latest.get(subject)).map(Listed::occurrence);
  }

  /** The conditions of the last Event before a restart, and its time. */
  public VolumeHealthStatus lastAnnounced(EventSubject subject) {
    Listed last = latest.get(subject);
    if (last == null) {
      return VolumeHealthStatus.ABSENT;
    }
    HealthEvent event = last.occurrence.event();
    Instant sent = time.toWall(last.occurrence.time());
    return HealthEvent.parse(event.reason(), event.message(), last.conditions)
        .map(conditions -> new VolumeHealthStatus(conditions, sent))
        .orElse(VolumeHealthStatus.ABSENT);
  }

  /** Whether the last Event before a restart was a Warning, and no state has been set since. */
  public boolean hasWarning(EventSubject subject) {
    return isComplete
        ? latest(subject).filter(last -> last.event().isWarning()).isPresent()
        : inherited.containsKey(subject);
  }

  void forget(EventSubject subject) {
    latest.remove(subject);
    inherited.remove(subject);
  }

  /** Forgets the earlier Events once they have expired, because their objects may be gone. */
  public void tidyUp() {
    expires = Comparators.min(expires, time.after(LIFETIME));
    if (time.hasReached(expires)) {
      latest.clear();
      inherited.clear();
    }
  }

  @Override
  public Optional<Request> nextRequest() {
    var escaper = UrlEscapers.urlFormParameterEscaper();
    String path =
        "/api/v1/"
            + (namespaces.element().isEmpty() ? "" : "namespaces/" + namespaces.element() + "/")
            + "events?limit=500&fieldSelector="
            + escaper.escape("source=" + source)
            + (continueToken.isEmpty() ? "" : "&continue=" + escaper.escape(continueToken));
    return Optional.of(new Request("GET", path, "", this::completed));
  }

  private void completed(Response response) {
    JsonNode page = response.object();
    if (!page.has("items")) {
      failed(response);
      return;
    }
    page.path("items").forEach(this::add);
    continueToken = ObjectFields.continueToken(page);
    if (continueToken.isEmpty()) {
      namespaces.remove();
    }
    proceed();
  }

  private void proceed() {
    isComplete = namespaces.isEmpty();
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
                  ? "cannot list earlier Events, so a recovery during a restart gets an Event only where health is stored: "
                  : "cannot list earlier Events; retrying with backoff: ")
              + response.problem("list on events"));
      onChange.run();
    }
  }

  private void add(JsonNode json) {
    var event =
        new HealthEvent(
            json.path("reason").asText(), "", json.path("message").asText(), Priority.ROUTINE);
    if (!event.isAboutHealth()) {
      return; // The source may emit other Events too.
    }
    var occurrence =
        new EventOccurrence(
            event, ObjectFields.name(json), Math.max(1, json.path("count").asInt()), sentAt(json));
    latest.merge(
        EventSubject.ofEvent(json),
        new Listed(
            occurrence,
            ObjectFields.annotations(json).path(HealthEvent.CONDITIONS).asText(),
            ObjectFields.resourceVersion(json)),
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

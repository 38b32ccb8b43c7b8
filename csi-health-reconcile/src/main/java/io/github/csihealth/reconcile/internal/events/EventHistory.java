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
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the last Event of each object from before a restart. With that, a controller can
 * announce a recovery that happened while it was down, and need not repeat a Warning. The history
 * has two sources:
 *
 * <ul>
 *   <li><em>Listed</em> Events, which this class requests from the API server. They count once the
 *       list is complete. Tenants can create Events, so listed Events never count as health: they
 *       only decide which Events to emit.
 *   <li><em>Inherited</em> Warnings, which the previous controller in this process hands over. They
 *       stand in for the listed Events until the list is complete.
 * </ul>
 *
 * <p>An entry is removed when the {@link Announcer} of its object takes it over, because the
 * announcer tracks the object's Events from then on.
 *
 * <p>The list is in one of these states:
 *
 * <ul>
 *   <li>Not started, until {@link #load}.
 *   <li>{@linkplain #isLoading Loading}: the first attempt is running, and new Events wait for it.
 *   <li>Failed: new Events no longer wait. The list is retried, unless the API server rejected it.
 *   <li>{@linkplain #isComplete Complete}: all namespaces are listed.
 * </ul>
 */
public final class EventHistory implements RequestQueue.Task {
  /** The name to pass to {@link #load} for the Events of the whole cluster. */
  public static final String ALL_NAMESPACES = "";

  private static final int PAGE_SIZE = 500;

  /**
   * How long listed Events are kept. By default the API server deletes an Event an hour after its
   * last update.
   */
  private static final Duration LIFETIME = Duration.ofHours(1);

  /** The time of an Event whose timestamp is unreadable, so that it is renewed at once. */
  private static final Instant LONG_AGO = Instant.EPOCH;

  /**
   * An Event from a list.
   *
   * @param conditionKeys its {@link HealthEvent#KEYS_ANNOTATION}; empty if it has none
   */
  private record Listed(EventOccurrence occurrence, String conditionKeys, String resourceVersion) {
    static Listed newerOf(Listed one, Listed other) {
      return ResourceVersions.isOlder(one.resourceVersion, other.resourceVersion) ? other : one;
    }
  }

  /**
   * The last Warnings of the previous controller in this process. They are used until the Events
   * are listed.
   */
  private final Map<EventSubject, HealthEvent> inherited = new HashMap<>();

  /** The component that emits the Events. Only Events from this source are listed. */
  private final String source;

  private final RequestQueue queue;
  private final Timeline time;
  private final Retry retry;

  /** The newest listed Event of each object. */
  private final Map<EventSubject, Listed> latest = new HashMap<>();

  /** Runs when the list is complete, and when its first attempt fails. */
  private final Runnable onChange;

  /** The namespaces whose Events are not listed yet. The first is being listed. */
  private final Queue<String> namespaces = new ArrayDeque<>();

  /** When the earlier Events are forgotten; null until the first {@link #tidyUp}. */
  private @Nullable Instant expiresAt;

  /** The token for the next page of the current namespace; empty for its first page. */
  private String continueToken = "";

  private boolean isComplete;
  private boolean isStarted;

  EventHistory(String source, RequestQueue queue, Runnable onChange) {
    this.source = source;
    this.queue = queue;
    this.onChange = onChange;
    time = queue.time();
    retry = new Retry(time, source);
  }

  /** Takes over the open Warnings of the previous controller in this process. */
  public void inherit(Map<EventSubject, HealthEvent> warnings) {
    inherited.putAll(warnings);
  }

  /** Removes and returns the inherited Warning of the subject; null if there is none. */
  @Nullable HealthEvent takeInherited(EventSubject subject) {
    return inherited.remove(subject);
  }

  /** Returns the inherited Warnings that have not been taken or forgotten. */
  Map<EventSubject, HealthEvent> inheritedWarnings() {
    return Collections.unmodifiableMap(inherited);
  }

  /**
   * Starts to list the Events of these namespaces. New Events wait for the first attempt to end.
   */
  public void load(Set<String> inNamespaces) {
    namespaces.addAll(inNamespaces);
    isStarted = true;
    continueOrComplete();
  }

  /** Whether the first attempt to list the Events is still running. */
  public boolean isLoading() {
    return isStarted && !isComplete && !hasFailed();
  }

  /** Whether any request has failed so far. A later success does not reset this. */
  private boolean hasFailed() {
    return retry.failures() > 0;
  }

  boolean isComplete() {
    return isComplete;
  }

  /** Returns the newest listed Event of the subject. Inherited Warnings do not count. */
  Optional<EventOccurrence> latest(EventSubject subject) {
    return Optional.ofNullable(latest.get(subject)).map(Listed::occurrence);
  }

  /**
   * The conditions of the newest listed Event, and its time; {@code ABSENT} if there is no such
   * Event.
   */
  public VolumeHealthStatus lastAnnounced(EventSubject subject) {
    Listed last = latest.get(subject);
    if (last == null) {
      return VolumeHealthStatus.ABSENT;
    }
    HealthEvent event = last.occurrence.event();
    Instant sent = time.toWall(last.occurrence.time());
    return HealthEventParser.parse(event.reason(), event.message(), last.conditionKeys)
        .map(conditions -> new VolumeHealthStatus(conditions, sent))
        .orElse(VolumeHealthStatus.ABSENT);
  }

  /**
   * Whether the last Event before a restart was a Warning that no announcer has taken over yet. An
   * announcer removes the entry with {@link #takeInherited} or {@link #forget}. The answer comes
   * from the inherited Warnings until the list is complete, and from the listed Events afterwards.
   */
  public boolean hasWarning(EventSubject subject) {
    if (!isComplete) {
      return inherited.containsKey(subject);
    }
    Listed last = latest.get(subject);
    return last != null && last.occurrence.event().isWarning();
  }

  /** Removes the subject from both sources, because its announcer has taken over or it is gone. */
  void forget(EventSubject subject) {
    latest.remove(subject);
    inherited.remove(subject);
  }

  /**
   * Forgets all entries once an hour has passed since the first call, because their objects may be
   * gone. Call this periodically.
   */
  public void tidyUp() {
    if (expiresAt == null) {
      expiresAt = time.after(LIFETIME);
    }
    if (time.hasReached(expiresAt)) {
      latest.clear();
      inherited.clear();
    }
  }

  @Override
  public Optional<Request> nextRequest() {
    return Optional.of(new Request("GET", nextPagePath(), /* body= */ "", this::completed));
  }

  private String nextPagePath() {
    var escaper = UrlEscapers.urlFormParameterEscaper();
    String namespace = namespaces.element();
    String scope = namespace.equals(ALL_NAMESPACES) ? "" : "namespaces/" + namespace + "/";
    String selector = escaper.escape("source=" + source);
    String path = "/api/v1/" + scope + "events?limit=" + PAGE_SIZE + "&fieldSelector=" + selector;
    return continueToken.isEmpty() ? path : path + "&continue=" + escaper.escape(continueToken);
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
    continueOrComplete();
  }

  private void continueOrComplete() {
    isComplete = namespaces.isEmpty();
    if (isComplete) {
      onChange.run();
    } else {
      queue.schedule(this, Priority.ROUTINE, Timeline.IMMEDIATELY);
    }
  }

  private void failed(Response response) {
    boolean isFirstFailure = !hasFailed();
    continueToken = ""; // The token may have expired, so a retry starts at the first page.
    retry.backOff(response.retryAfter());
    if (!response.isVerdict()) {
      queue.schedule(this, Priority.ROUTINE, retry.due());
    }
    if (isFirstFailure) {
      logFailure(response);
      onChange.run();
    }
  }

  private void logFailure(Response response) {
    String summary =
        response.isVerdict()
            ? "cannot list earlier Events, so a recovery during a restart gets an Event only where health is stored: "
            : "cannot list earlier Events; retrying with backoff: ";
    queue.log().info(summary + response.problem("list on events"));
  }

  private void add(JsonNode json) {
    var event = HealthEvent.ofListed(json.path("reason").asText(), json.path("message").asText());
    if (!event.isAboutHealth()) {
      return; // The source may emit other Events too.
    }
    // The count is optional, and an Event without one has occurred once.
    int count = Math.max(1, json.path("count").asInt());
    var listed =
        new Listed(
            new EventOccurrence(event, ObjectFields.name(json), count, sentAt(json)),
            ObjectFields.annotations(json).path(HealthEvent.KEYS_ANNOTATION).asText(),
            ObjectFields.resourceVersion(json));
    latest.merge(EventSubject.ofEvent(json), listed, Listed::newerOf);
  }

  /** Returns the Event's {@code lastTimestamp} on the timeline. A future time counts as now. */
  private Instant sentAt(JsonNode event) {
    return ObjectFields.parseTime(event.path("lastTimestamp").asText())
        .map(wall -> time.fromWall(Comparators.min(wall, time.wall())))
        .orElse(LONG_AGO);
  }
}

package io.github.csihealth.reconcile.internal.events;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.hash.Hashing;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One occurrence of an Event. The first creates the object, and later ones raise its count. Name
 * and count are fixed, so a retry after a lost response duplicates nothing.
 *
 * @param name the name of the Event object
 * @param time the time of the first attempt to send this occurrence since an attempt for any other
 *     state, on the {@link Timeline}
 * @param isReturn whether the state comes back after another one, as opposed to being renewed
 * @param isReworded whether an earlier attempt to send this occurrence had another message
 */
record EventOccurrence(
    HealthEvent event, String name, int count, Instant time, boolean isReturn, boolean isReworded) {
  /**
   * The annotation with the time at which an Event's state began, if that was after its {@code
   * firstTimestamp}.
   */
  private static final String SINCE_ANNOTATION = "csihealth.github.io/since";

  /**
   * How much of the subject's name starts an Event's name, which may have 253 characters with its
   * suffix.
   */
  private static final int MAX_NAME_PREFIX = 200;

  EventOccurrence(HealthEvent event, String name, int count, Instant time) {
    this(event, name, count, time, /* isReturn= */ false, /* isReworded= */ false);
  }

  /**
   * Returns the occurrence that creates an Event object. Its name is the subject's, plus a hash
   * that {@code sequence} keeps unique within this process.
   */
  static EventOccurrence first(
      EventSubject subject, HealthEvent event, long sequence, Instant now) {
    String prefix =
        CharMatcher.anyOf(".-")
            .trimTrailingFrom(Ascii.truncate(subject.name(), MAX_NAME_PREFIX, ""));
    long suffix =
        Hashing.murmur3_128()
            .newHasher()
            .putUnencodedChars(subject.uid())
            .putInt(event.message().hashCode())
            .putLong(sequence)
            .putLong(now.toEpochMilli())
            .hash()
            .asLong();
    return new EventOccurrence(event, prefix + "." + Long.toHexString(suffix), /* count= */ 1, now);
  }

  /** Returns the next occurrence of this Event object, with the message of {@code current}. */
  EventOccurrence repeated(HealthEvent current, Instant now) {
    return new EventOccurrence(current, name, count + 1, now);
  }

  /** Returns this occurrence with the message of another Event for the same state. */
  EventOccurrence withEvent(HealthEvent current) {
    boolean hasOtherMessage = !current.message().equals(event.message());
    return new EventOccurrence(current, name, count, time, isReturn, isReworded || hasOtherMessage);
  }

  /** Returns this occurrence for a state that comes back now, after the Event of another state. */
  EventOccurrence returningAt(Instant now) {
    return new EventOccurrence(event, name, count, now, /* isReturn= */ true, isReworded);
  }

  boolean isFirst() {
    return count == 1;
  }

  /** Returns the POST that creates the Event object, or the PATCH that raises its count. */
  Request request(
      EventSubject subject, String source, Instant wall, Consumer<Response> onResponse) {
    String path = "/api/v1/namespaces/" + subject.eventNamespace() + "/events";
    String timestamp = wall.truncatedTo(ChronoUnit.SECONDS).toString();
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("message", event.message())
            .put("count", count)
            .put("lastTimestamp", timestamp);
    if (HealthEventParser.isAmbiguous(event)) {
      json.withObject("/metadata/annotations")
          .put(HealthEvent.KEYS_ANNOTATION, event.conditionKeys());
    }
    if (isReturn && !isFirst()) {
      json.withObject("/metadata/annotations").put(SINCE_ANNOTATION, timestamp);
    }
    if (!isFirst()) {
      return new Request("PATCH", path + "/" + name, json.toString(), onResponse);
    }
    addCreationFields(json, subject, source, timestamp);
    return new Request("POST", path, json.toString(), onResponse);
  }

  private void addCreationFields(
      ObjectNode json, EventSubject subject, String source, String timestamp) {
    json.put("apiVersion", "v1")
        .put("kind", "Event")
        .put("type", event.isWarning() ? "Warning" : "Normal")
        .put("reason", event.reason())
        .put("firstTimestamp", timestamp);
    json.withObject("/metadata").put("namespace", subject.eventNamespace()).put("name", name);
    json.putObject("source").put("component", source);
    ObjectNode object =
        json.putObject("involvedObject")
            .put("apiVersion", "v1")
            .put("kind", subject.kind())
            .put("namespace", subject.namespace())
            .put("name", subject.name())
            .put("uid", subject.uid());
    if (!subject.fieldPath().isEmpty()) {
      object.put("fieldPath", subject.fieldPath());
    }
  }

  /** Whether the response shows that this occurrence is stored. */
  boolean isAcceptedBy(Response response) {
    if (response.isSuccess()) {
      return ObjectFields.name(response.objectWithoutManagedFields()).equals(name);
    }
    // AlreadyExists means that an earlier attempt succeeded, and its response was lost.
    return isFirst() && response.json().path("reason").asText().equals("AlreadyExists");
  }

  /**
   * Returns the update that must follow this accepted occurrence, if any. {@code AlreadyExists}
   * does not say which attempt was stored, so the Event may have an old message, or be older than
   * the Event of another state.
   */
  Optional<EventOccurrence> correctionAfter(Response response, Instant now) {
    if (response.isSuccess() || !(isReturn || isReworded)) {
      return Optional.empty();
    }
    EventOccurrence update = repeated(event, now);
    return Optional.of(isReturn ? update.returningAt(now) : update);
  }
}

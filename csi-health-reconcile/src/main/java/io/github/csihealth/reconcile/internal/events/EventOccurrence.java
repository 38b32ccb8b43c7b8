package io.github.csihealth.reconcile.internal.events;

import static io.github.csihealth.reconcile.internal.objects.JsonTrees.objectAt;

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
import java.util.function.Consumer;

/**
 * One occurrence of an Event. The first creates the object, and later ones raise its count. Name
 * and count are fixed, so a retry after a lost response duplicates nothing.
 *
 * @param time the time of the first attempt to send this occurrence, on the {@link Timeline}
 * @param isReturn whether the state comes back after another one, as opposed to being renewed
 */
record EventOccurrence(HealthEvent event, String name, int count, Instant time, boolean isReturn) {
  /**
   * The annotation with the time at which an Event's state began, if that was after its {@code
   * firstTimestamp}.
   */
  private static final String SINCE = "csihealth.github.io/since";

  EventOccurrence(HealthEvent event, String name, int count, Instant time) {
    this(event, name, count, time, false);
  }

  static EventOccurrence first(
      EventSubject subject, HealthEvent event, long sequence, Instant now) {
    String prefix =
        CharMatcher.anyOf(".-").trimTrailingFrom(Ascii.truncate(subject.name(), 200, ""));
    long suffix =
        Hashing.murmur3_128()
            .newHasher()
            .putUnencodedChars(subject.uid())
            .putInt(event.message().hashCode())
            .putLong(sequence)
            .putLong(now.toEpochMilli())
            .hash()
            .asLong();
    return new EventOccurrence(event, prefix + "." + Long.toHexString(suffix), 1, now);
  }

  EventOccurrence next(HealthEvent again, HealthEvent announced, Instant now) {
    return new EventOccurrence(again, name, count + 1, now, !again.isSameState(announced));
  }

  boolean isFirst() {
    return count == 1;
  }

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
    if (event.isAmbiguous()) {
      objectAt(json, "/metadata/annotations").put(HealthEvent.CONDITIONS, event.conditions());
    }
    if (isReturn) {
      objectAt(json, "/metadata/annotations").put(SINCE, timestamp);
    }
    if (!isFirst()) {
      return new Request("PATCH", path + "/" + name, json.toString(), onResponse);
    }
    json.put("apiVersion", "v1")
        .put("kind", "Event")
        .put("type", event.isWarning() ? "Warning" : "Normal")
        .put("reason", event.reason())
        .put("firstTimestamp", timestamp);
    objectAt(json, "/metadata").put("namespace", subject.eventNamespace()).put("name", name);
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
    return new Request("POST", path, json.toString(), onResponse);
  }

  /** Whether the response shows that this occurrence is stored. */
  boolean isAcceptedBy(Response response) {
    return response.isSuccess()
        ? ObjectFields.name(response.object()).equals(name)
        : isFirst() && response.json().path("reason").asText().equals("AlreadyExists");
  }
}

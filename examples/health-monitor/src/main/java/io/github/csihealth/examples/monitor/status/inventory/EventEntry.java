package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An Event that {@code status} keeps. */
public sealed interface EventEntry {

  /**
   * An Event that announces a fault or a recovery.
   *
   * @param firstSeen when its state began, or last came back; null if it does not say
   */
  record OfHealth(AnnouncedHealth health, @Nullable Instant firstSeen) implements EventEntry {

    private static final List<String> FIRST_SEEN =
        List.of(
            "/metadata/annotations/csihealth.github.io~1since",
            "/firstTimestamp",
            "/deprecatedFirstTimestamp",
            "/eventTime");

    private static OfHealth of(AnnouncedHealth health, JsonNode event) {
      Stream<Instant> times =
          FIRST_SEEN.stream()
              .flatMap(field -> JsonFields.parseTime(event.at(field).asText()).stream());
      return new OfHealth(health, times.findFirst().orElse(null));
    }
  }

  /**
   * The kubelet or the attach controller could not provide a volume of a pod.
   *
   * @param isSummary whether it only says that the kubelet has waited, while another names the
   *     cause
   */
  record MountFailure(
      String namespace, String pod, String uid, String message, boolean isSummary, long version)
      implements EventEntry {

    private static final Set<String> REASONS =
        Set.of("FailedMount", "FailedAttachVolume", "FailedMapVolume");

    /** Reads a mount failure; empty for any other Event. */
    private static Optional<EventEntry> fromEvent(JsonNode event) {
      JsonNode object = event.path(event.has("regarding") ? "regarding" : "involvedObject");
      if (!REASONS.contains(event.path("reason").asText())
          || !object.path("kind").asText().equals("Pod")) {
        return Optional.empty();
      }
      String message = event.path(event.hasNonNull("note") ? "note" : "message").asText("");
      return Optional.of(
          new MountFailure(
              event.at("/metadata/namespace").asText(),
              object.path("name").asText(),
              object.path("uid").asText(""),
              message,
              message.startsWith("Unable to attach or mount volumes"),
              JsonFields.resourceVersionOf(event)));
    }
  }

  /** Whether the UID in an Event can be that of an object. An empty UID matches any other. */
  static boolean matchesUid(String inEvent, String ofObject) {
    return inEvent.isEmpty() || ofObject.isEmpty() || inEvent.equals(ofObject);
  }

  /** Reads an Event; empty if it is about neither health nor a failed mount. */
  static Optional<EventEntry> of(JsonNode json) {
    return MountFailure.fromEvent(json)
        .or(() -> AnnouncedHealth.fromEvent(json).map(health -> OfHealth.of(health, json)));
  }
}

package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.examples.monitor.base.MountFailure;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An Event that {@code status} keeps. */
public sealed interface EventEntry {

  /**
   * An Event that announces a fault or a recovery.
   *
   * @param firstSeen when the announced health began, or last came back; null if the Event does not
   *     say
   */
  record OfHealth(AnnouncedHealth health, @Nullable Instant firstSeen) implements EventEntry {

    /** The JSON pointers of the fields that can say when the state began, by precedence. */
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

  /** An Event that says why a pod's volume is not attached or mounted. */
  record OfMount(MountFailure failure) implements EventEntry {}

  /** Whether the UID in an Event can be that of an object. An empty UID matches any other. */
  static boolean matchesUid(String inEvent, String ofObject) {
    return inEvent.isEmpty() || ofObject.isEmpty() || inEvent.equals(ofObject);
  }

  /** Reads an Event; empty if it is about neither health nor a failed mount. */
  static Optional<EventEntry> of(JsonNode json) {
    return MountFailure.fromEvent(json)
        .<EventEntry>map(OfMount::new)
        .or(() -> AnnouncedHealth.fromEvent(json).map(health -> OfHealth.of(health, json)));
  }
}

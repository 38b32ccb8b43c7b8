package io.github.csihealth.examples.monitor.base;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.Streams;
import com.google.common.primitives.Longs;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;

/** Lenient parsers for fields that several kinds of objects have. */
public final class JsonFields {

  private JsonFields() {}

  /** Parses a timestamp; empty if the text is not one. */
  public static Optional<Instant> parseTime(String text) {
    if (text.isEmpty()) {
      return Optional.empty(); // An absent field is common, and an exception is slow.
    }
    try {
      return Optional.of(Instant.parse(text));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /** Returns a condition in the status of an object; a missing node if it has none of this type. */
  public static JsonNode conditionOf(JsonNode object, String type) {
    return Streams.stream(object.at("/status/conditions"))
        .filter(condition -> condition.path("type").asText().equals(type))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /** Returns the {@code resourceVersion} of an object; 0 if it is absent or not a number. */
  public static long resourceVersionOf(JsonNode object) {
    Long version = Longs.tryParse(object.at("/metadata/resourceVersion").asText());
    return Objects.requireNonNullElse(version, 0L);
  }
}

package io.github.csihealth.examples.monitor.base;

import com.fasterxml.jackson.databind.JsonNode;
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
    try {
      return Optional.of(Instant.parse(text));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /** Returns the {@code resourceVersion} of an object; 0 if it is absent or not a number. */
  public static long resourceVersionOf(JsonNode object) {
    Long version = Longs.tryParse(object.at("/metadata/resourceVersion").asText());
    return Objects.requireNonNullElse(version, 0L);
  }
}

package io.github.csihealth.reconcile.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Reads the metadata from the JSON of a Kubernetes object of any kind. */
public final class ObjectFields {
  private ObjectFields() {}

  /** Returns {@code metadata.name}; empty if it is missing. */
  public static String name(JsonNode object) {
    return object.path("metadata").path("name").asText();
  }

  /** Returns {@code metadata.namespace}; empty if it is missing. */
  public static String namespace(JsonNode object) {
    return object.path("metadata").path("namespace").asText();
  }

  /** Returns {@code metadata.uid}; empty if it is missing. */
  public static String uid(JsonNode object) {
    return object.path("metadata").path("uid").asText();
  }

  /** Returns {@code metadata.resourceVersion}; empty if it is missing. */
  public static String resourceVersion(JsonNode object) {
    return object.path("metadata").path("resourceVersion").asText();
  }

  /** Whether the object has the UID and the resource version that the API server assigns. */
  public static boolean isStored(JsonNode object) {
    JsonNode metadata = object.path("metadata");
    return metadata.path("uid").isTextual() && metadata.path("resourceVersion").isTextual();
  }

  /** Returns {@code metadata.annotations}; a missing node if there are none. */
  public static JsonNode annotations(JsonNode object) {
    return object.at("/metadata/annotations");
  }

  /** Returns {@code metadata.labels}; a missing node if there are none. */
  public static JsonNode labels(JsonNode object) {
    return object.at("/metadata/labels");
  }

  /** Returns {@code metadata.continue} of a page of a list; empty for the last page. */
  public static String continueToken(JsonNode page) {
    return page.at("/metadata/continue").asText();
  }

  /** Whether the object is being deleted. */
  public static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  /**
   * Parses a timestamp. Returns {@link Instant#MAX} if it is missing or unreadable, so that it is
   * never in the past.
   */
  public static Instant time(JsonNode text) {
    return parseTime(text.asText()).orElse(Instant.MAX);
  }

  /** Parses a timestamp; empty if the text is not one. */
  public static Optional<Instant> parseTime(String text) {
    try {
      return Optional.of(Instant.parse(text));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /** The elements of an array; none if the node is missing. */
  public static Stream<JsonNode> elements(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), /* parallel= */ false);
  }
}

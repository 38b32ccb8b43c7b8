package io.github.csihealth.reconcile.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.DateTimeException;
import java.time.Instant;

/** Reads what all Kubernetes objects have in the same form. */
public final class ObjectFields {
  private ObjectFields() {}

  public static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  /** {@link Instant#MAX} if the time is missing or unreadable, so that it is never in the past. */
  public static Instant time(JsonNode text) {
    try {
      return Instant.parse(text.asText());
    } catch (DateTimeException e) {
      return Instant.MAX;
    }
  }
}

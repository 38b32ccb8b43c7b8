package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.DateTimeException;
import java.time.Instant;

/** Reads the times of Kubernetes objects. */
public final class Times {
  private Times() {}

  /** {@link Instant#MAX} if the time is missing or unreadable, so that it is never in the past. */
  public static Instant read(JsonNode text) {
    try {
      return Instant.parse(text.asText());
    } catch (DateTimeException e) {
      return Instant.MAX;
    }
  }
}

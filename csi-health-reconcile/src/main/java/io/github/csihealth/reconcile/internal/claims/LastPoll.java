package io.github.csihealth.reconcile.internal.claims;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;

/**
 * What a heartbeat says about the last poll that has ended.
 *
 * @param start no later than when it began; the epoch before the first poll
 */
public record LastPoll(Instant start, UncheckedVolumes unchecked) {
  private static final String START = "csihealth.github.io/poll-start";
  private static final String UNCHECKED = "csihealth.github.io/unchecked";

  /** Empty for the Lease of an older monitor, or a damaged one. */
  static Optional<LastPoll> read(JsonNode lease) {
    JsonNode annotations = lease.at("/metadata/annotations");
    try {
      Instant start = Instant.parse(annotations.path(START).asText());
      return UncheckedVolumes.parse(annotations.path(UNCHECKED).asText())
          .map(unchecked -> new LastPoll(start, unchecked));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  void writeTo(ObjectNode annotations) {
    annotations.put(START, start.toString()).put(UNCHECKED, unchecked.toText());
  }
}

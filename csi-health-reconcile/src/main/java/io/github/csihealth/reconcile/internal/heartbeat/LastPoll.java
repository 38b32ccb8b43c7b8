package io.github.csihealth.reconcile.internal.heartbeat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.time.Instant;
import java.util.Optional;

/**
 * What a heartbeat says about the last poll that has ended.
 *
 * @param start a time no later than the start of the poll; {@link #NO_POLL_YET} before the first
 *     poll
 * @param unchecked the volumes that this poll or a recent one did not check
 */
public record LastPoll(Instant start, UncheckedVolumes unchecked) {
  /** The start that is published until a poll has ended. It is before any real one. */
  public static final Instant NO_POLL_YET = Instant.EPOCH;

  private static final String START = "csihealth.github.io/poll-start";
  private static final String UNCHECKED = "csihealth.github.io/unchecked";

  /** Reads the last poll from a Lease; empty if the Lease is damaged, or has format 4 or older. */
  public static Optional<LastPoll> read(JsonNode lease) {
    JsonNode annotations = ObjectFields.annotations(lease);
    Optional<Instant> start = ObjectFields.parseTime(annotations.path(START).asText());
    if (start.isEmpty()) {
      return Optional.empty();
    }
    return UncheckedVolumes.parse(annotations.path(UNCHECKED).asText())
        .map(unchecked -> new LastPoll(start.get(), unchecked));
  }

  void writeTo(ObjectNode annotations) {
    annotations.put(START, start.toString()).put(UNCHECKED, unchecked.toText());
  }
}

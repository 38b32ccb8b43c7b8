package io.github.csihealth.reconcile.internal.heartbeat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Records when the monitors of a driver found a working volume, because an outage in which their
 * calls fail leaves no other trace. Each leader resumes this record from the heartbeat Lease.
 *
 * @param last when a poll last found a working volume; {@link #UNKNOWN_TIME} if that is not known
 * @param gapEnd when a poll first found a working volume after a gap; {@link #UNKNOWN_TIME} if no
 *     gap is known
 */
public record BackendContact(Instant last, Instant gapEnd) {
  /** Stands for a time that is not known. It is before any real one. */
  public static final Instant UNKNOWN_TIME = Instant.EPOCH;

  public static final BackendContact UNKNOWN = new BackendContact(UNKNOWN_TIME, UNKNOWN_TIME);

  private static final String LAST = "csihealth.github.io/last-contact";
  private static final String GAP_END = "csihealth.github.io/contact-restored";

  /**
   * Reads the contact times from a Lease. If it has none, the last contact is {@code otherwise}.
   */
  public static BackendContact read(JsonNode lease, Instant otherwise) {
    return new BackendContact(time(lease, LAST, otherwise), time(lease, GAP_END, UNKNOWN_TIME));
  }

  private static Instant time(JsonNode lease, String annotation, Instant otherwise) {
    String text = ObjectFields.annotations(lease).path(annotation).asText();
    return ObjectFields.parseTime(text).orElse(otherwise);
  }

  /**
   * Returns this record after another contact. A difference of more than {@code maxPause} from the
   * last contact counts as a gap, also if the clock was set back.
   */
  public BackendContact withContactAt(Instant next, Duration maxPause) {
    boolean isAfterGap = Duration.between(last, next).abs().compareTo(maxPause) > 0;
    return new BackendContact(next, isAfterGap ? next : gapEnd);
  }

  void writeTo(ObjectNode annotations) {
    annotations.put(LAST, last.truncatedTo(ChronoUnit.SECONDS).toString());
    if (!gapEnd.equals(UNKNOWN_TIME)) {
      annotations.put(GAP_END, gapEnd.truncatedTo(ChronoUnit.SECONDS).toString());
    }
  }
}

package io.github.csihealth.reconcile.internal.view;

import io.github.csihealth.reconcile.internal.claims.HeartbeatLease;
import io.github.csihealth.reconcile.internal.claims.LastPoll;
import io.github.csihealth.reconcile.internal.objects.ObjectKeys;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks when the last poll of each heartbeat's monitor began. Older monitors publish only the end
 * of the last poll that found a working volume. For them, the previously published end is a lower
 * bound of the start.
 */
public final class PollStarts {
  /** The last two ends of a poll with a working volume that a Lease was seen to publish. */
  private record Contacts(Instant previous, Instant last) {}

  /** A time before every poll, which therefore confirms no failure. */
  private static final Instant UNKNOWN = Instant.EPOCH;

  private Map<String, Contacts> contactsByLease = Map.of();

  /** Records a complete list of the heartbeats, and forgets all others. */
  public void observe(List<HeartbeatLease> leases) {
    var next = new HashMap<String, Contacts>();
    for (HeartbeatLease lease : leases) {
      Instant contact = lease.contact().last();
      Contacts known = contactsByLease.getOrDefault(key(lease), new Contacts(UNKNOWN, contact));
      if (contact.isAfter(known.last)) {
        known = new Contacts(known.last, contact);
      }
      next.put(key(lease), known);
    }
    contactsByLease = next;
  }

  /** Returns a time no later than the start of the last poll; {@link #UNKNOWN} if there is none. */
  public Instant lastPollStart(HeartbeatLease lease) {
    Optional<LastPoll> lastPoll = lease.lastPoll();
    if (lastPoll.isPresent()) {
      return lastPoll.get().start();
    }
    Contacts contacts = contactsByLease.get(key(lease));
    return contacts == null ? UNKNOWN : contacts.previous;
  }

  private static String key(HeartbeatLease lease) {
    return ObjectKeys.key(lease.namespace(), lease.name());
  }
}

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
 * Determines from a heartbeat Lease when the last poll of its monitor began.
 *
 * <p>A current monitor publishes that time in the Lease. An older one publishes only its last
 * <em>contact</em>, which is the end of the last poll that found a working volume. That poll began
 * after the previous contact, so this class remembers the previous contact of each Lease, and uses
 * it as a lower bound of the start.
 */
public final class PollStarts {
  /** The last two contacts that a Lease was seen to publish. */
  private record Contacts(Instant previous, Instant last) {}

  /** Stands for a time that is not known. It is before any real poll, so it confirms no failure. */
  private static final Instant UNKNOWN = Instant.EPOCH;

  private Map<String, Contacts> contactsByLease = Map.of();

  /** Records the contact of each Lease in a complete list, and forgets the Leases that it lacks. */
  public void observe(List<HeartbeatLease> leases) {
    var next = new HashMap<String, Contacts>();
    for (HeartbeatLease lease : leases) {
      Instant contact = lease.contact().last();
      Contacts known = contactsByLease.getOrDefault(key(lease), new Contacts(UNKNOWN, contact));
      if (contact.isAfter(known.last())) {
        known = new Contacts(known.last(), contact);
      }
      next.put(key(lease), known);
    }
    contactsByLease = next;
  }

  /**
   * Returns a time no later than the start of the monitor's last poll. For an older monitor, the
   * result is {@link #UNKNOWN} until its contact has been seen to advance.
   */
  public Instant lastPollStart(HeartbeatLease lease) {
    Optional<LastPoll> lastPoll = lease.lastPoll();
    if (lastPoll.isPresent()) {
      return lastPoll.get().start();
    }
    Contacts contacts = contactsByLease.get(key(lease));
    return contacts == null ? UNKNOWN : contacts.previous();
  }

  private static String key(HeartbeatLease lease) {
    return ObjectKeys.key(lease.namespace(), lease.name());
  }
}

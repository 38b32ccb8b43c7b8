package io.github.csihealth.reconcile.internal.view;

import io.github.csihealth.reconcile.internal.claims.HeartbeatLease;
import io.github.csihealth.reconcile.internal.claims.LastPoll;
import io.github.csihealth.reconcile.internal.safety.ObjectKeys;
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
  private record Contacts(Instant previous, Instant last) {}

  private Map<String, Contacts> contactsByLease = Map.of();

  /** Records a complete list of the heartbeats, and forgets all others. */
  public void observe(List<HeartbeatLease> leases) {
    var next = new HashMap<String, Contacts>();
    for (HeartbeatLease lease : leases) {
      Instant contact = lease.contact().last();
      Contacts known =
          contactsByLease.getOrDefault(key(lease), new Contacts(Instant.EPOCH, contact));
      if (contact.isAfter(known.last)) {
        known = new Contacts(known.last, contact);
      }
      next.put(key(lease), known);
    }
    contactsByLease = next;
  }

  /** Returns a time no later than the start of the last poll; the epoch if that is not known. */
  public Instant of(HeartbeatLease lease) {
    return lease
        .lastPoll()
        .map(LastPoll::start)
        .or(() -> Optional.ofNullable(contactsByLease.get(key(lease))).map(Contacts::previous))
        .orElse(Instant.EPOCH);
  }

  private static String key(HeartbeatLease lease) {
    return ObjectKeys.key(lease.namespace(), lease.name());
  }
}

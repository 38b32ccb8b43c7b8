package io.github.csihealth.reconcile;

import io.github.csihealth.reconcile.internal.claims.LastPoll;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * When the last poll behind each heartbeat began. Older monitors publish only when a poll that
 * found a working volume has ended. That poll began after the one before it had ended.
 */
final class PollStarts {
  private record Contacts(Instant previous, Instant last) {}

  private Map<String, Contacts> contactsByLease = Map.of();

  /** Takes a complete list. */
  void observe(List<Heartbeat> heartbeats) {
    var next = new HashMap<String, Contacts>();
    for (Heartbeat heartbeat : heartbeats) {
      Instant contact = heartbeat.lease.contact().last();
      Contacts known =
          contactsByLease.getOrDefault(key(heartbeat), new Contacts(Instant.EPOCH, contact));
      if (contact.isAfter(known.last)) {
        known = new Contacts(known.last, contact);
      }
      next.put(key(heartbeat), known);
    }
    contactsByLease = next;
  }

  /** No later than the start of the last poll; the epoch if that is not known. */
  Instant of(Heartbeat heartbeat) {
    return heartbeat
        .lease
        .lastPoll()
        .map(LastPoll::start)
        .or(() -> Optional.ofNullable(contactsByLease.get(key(heartbeat))).map(Contacts::previous))
        .orElse(Instant.EPOCH);
  }

  private static String key(Heartbeat heartbeat) {
    return heartbeat.namespace() + "/" + heartbeat.lease.name();
  }
}

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.Lists;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry.OfHealth;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.List;

/**
 * Finds the latest health Event of each volume or backend, and since when its health has lasted.
 */
final class LatestEvents {

  private LatestEvents() {}

  static List<OfHealth> findAll(Inventory objects) {
    var bySubject =
        Multimaps.index(objects.events(OfHealth.class).iterator(), each -> each.health().subject());
    return Multimaps.asMap(bySubject).values().stream().map(LatestEvents::latestOf).toList();
  }

  /**
   * Returns the latest Event of one subject, with the time since which its health has lasted.
   *
   * <p>A writer may reuse an Event when the same health returns, without saying when it returned.
   * So if another Event was seen after the {@code firstSeen} of the latest Event, the health is
   * certain only since the {@code lastSeen} of the latest Event.
   */
  private static OfHealth latestOf(List<OfHealth> events) {
    List<AnnouncedHealth> all = Lists.transform(events, OfHealth::health);
    AnnouncedHealth latest = AnnouncedHealth.latest(all).get(0); // One result for each subject.
    OfHealth entry = events.get(all.indexOf(latest));
    Instant firstSeen = entry.firstSeen();
    if (firstSeen == null || isInterrupted(latest, firstSeen, all)) {
      return new OfHealth(latest, /* firstSeen= */ latest.lastSeen());
    }
    return entry;
  }

  private static boolean isInterrupted(
      AnnouncedHealth latest, Instant firstSeen, List<AnnouncedHealth> all) {
    return all.stream()
        .filter(other -> !other.equals(latest))
        .map(AnnouncedHealth::lastSeen)
        .anyMatch(time -> time != null && time.isAfter(firstSeen));
  }
}

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.Lists;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry.OfHealth;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.List;

/** Finds the latest health Event of each subject, and since when its state has lasted. */
final class LatestEvents {

  private LatestEvents() {}

  static List<OfHealth> in(Inventory objects) {
    var bySubject =
        Multimaps.index(objects.events(OfHealth.class).iterator(), each -> each.health().subject());
    return Multimaps.asMap(bySubject).values().stream().map(LatestEvents::latestOf).toList();
  }

  /**
   * A writer may reuse an Event when its state returns, without saying when that was. If another
   * Event came in between, only the last renewal is certain.
   */
  private static OfHealth latestOf(List<OfHealth> events) {
    List<AnnouncedHealth> all = Lists.transform(events, OfHealth::health);
    AnnouncedHealth latest = AnnouncedHealth.latest(all).get(0);
    OfHealth entry = events.get(all.indexOf(latest));
    Instant first = entry.firstSeen();
    boolean isUnbroken =
        first != null
            && all.stream()
                .filter(other -> !other.equals(latest))
                .map(AnnouncedHealth::lastSeen)
                .noneMatch(time -> time != null && time.isAfter(first));
    return isUnbroken ? entry : new OfHealth(latest, latest.lastSeen());
  }
}

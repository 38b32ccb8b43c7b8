package io.github.csihealth.operator.internal.safety;

import com.google.common.collect.Comparators;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Remembers when the watches last showed each object without a fault. That time is on the watcher's
 * own clock. A stored transition time is on the writer's clock, so if that clock is slow, a new
 * fault looks old.
 *
 * @param <F> what identifies a fault within its object
 */
public final class FaultSightings<F> {
  /** The latest time at which an object was seen with exactly these faults. */
  private record Sighting<F>(Set<F> faults, Instant time) {}

  /** The sightings of each object by its UID, oldest first. The last has the current faults. */
  private final Map<String, List<Sighting<F>>> sightingsByUid = new HashMap<>();

  /** When {@link #recordWatched} was last called; null before the first call. */
  private @Nullable Instant lastWatched;

  /** Records that the watches work, so each object still has the faults of its last version. */
  public void recordWatched(Instant now) {
    lastWatched = now;
  }

  /** Records the faults of a version of an object. */
  public void observe(String uid, Set<F> faults, Instant now) {
    List<Sighting<F>> sightings = sightingsByUid.computeIfAbsent(uid, _ -> new ArrayList<>(1));
    if (!sightings.isEmpty()) {
      Sighting<F> previous = sightings.removeLast();
      Instant lastShown = TransitionTimes.later(previous.time(), lastWatched);
      sightings.add(new Sighting<>(previous.faults(), lastShown));
    }
    // The clock may have been set back since any of the sightings.
    sightings.replaceAll(each -> new Sighting<>(each.faults(), Comparators.min(each.time(), now)));
    // An older sighting matters only if it lacks one of the current faults.
    sightings.removeIf(older -> older.faults().containsAll(faults));
    sightings.add(new Sighting<>(Set.copyOf(faults), now));
  }

  /** Returns when the object was last seen with none of these faults; empty if it never was. */
  public Optional<Instant> lastSeenWithout(String uid, Set<F> faults) {
    for (Sighting<F> sighting : sightingsByUid.getOrDefault(uid, List.of()).reversed()) {
      if (Collections.disjoint(sighting.faults(), faults)) {
        return Optional.of(sighting.time());
      }
    }
    return Optional.empty();
  }

  public void forget(String uid) {
    sightingsByUid.remove(uid);
  }
}

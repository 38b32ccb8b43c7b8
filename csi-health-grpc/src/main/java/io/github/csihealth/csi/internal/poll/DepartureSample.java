package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collections;
import java.util.Set;

/**
 * Saves the calls for volumes without stored conditions that leave a health list together, if no
 * healthy volume stays in it. That happens if a driver restarts and forgets the recoveries that it
 * has listed, but also in an outage. A few calls tell the two apart.
 *
 * @param called the volumes that get a call
 * @param deferred the volumes that get none in this poll
 */
record DepartureSample(Set<String> called, Set<String> deferred) {
  private static final int SIZE = 10;

  /**
   * Takes the sample for a complete list.
   *
   * @param departed the suspects against which the only evidence is that they have left the list
   */
  static DepartureSample take(Poll poll, ListResult list, Set<String> departed, Rotation rotation) {
    if (departed.size() <= SIZE
        || !poll.driver().hasHealthList()
        || list.reports().containsValue(VolumeHealthReport.HEALTHY)) {
      return new DepartureSample(Set.of(), Set.of());
    }
    Set<String> healthy = Sets.difference(departed, ImmutableSet.copyOf(poll.unhealthy()));
    Set<String> called = ImmutableSet.copyOf(rotation.takeNext(healthy.stream(), SIZE));
    return new DepartureSample(called, Sets.difference(healthy, called).immutableCopy());
  }

  /** Returns the deferred volumes if the calls show that the list omits them for being healthy. */
  Set<String> clearedBy(GetResults<String> responses) {
    boolean isAnyHealthy =
        called.stream().map(responses.reports()::get).anyMatch(VolumeHealthReport.HEALTHY::equals);
    boolean isAnyGone = !Collections.disjoint(called, responses.notFound());
    return isAnyHealthy && !isAnyGone ? deferred : Set.of();
  }
}

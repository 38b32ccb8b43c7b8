package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.math.IntMath;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which volumes were deleted on the backend. NOT_FOUND alone is no proof: some drivers
 * return it for backend errors, and a per-node controller for the volumes of other nodes.
 */
final class MissingVolumes {

  private static final int NOT_FOUND_AS_PROOF = 2;

  /** What happened since the last health report of a volume. */
  private static final class Evidence {
    private int notFound;
    private boolean isUnlisted;
    private boolean isMissing;
  }

  private final boolean isCentral;
  private ListCalls.Result list =
      new ListCalls.Result(ImmutableMap.of(), Set.of(), ListCalls.Outcome.COMPLETE);

  /**
   * The evidence for each volume that has left the list or was not found. Other volumes have no
   * entry, to save memory.
   */
  private final Map<String, Evidence> suspects = new HashMap<>();

  /** Volumes that the driver is known to have had, besides those in the last list. */
  private final Set<String> seen = new HashSet<>();

  /** Volumes that exist although ListVolumes never named them, as when it uses other ids. */
  private final Set<String> neverListed = new HashSet<>();

  /**
   * Whether omission from the last list counts as evidence even for a volume that this poller has
   * never seen.
   */
  private boolean coversUnseen;

  MissingVolumes(boolean isCentral) {
    this.isCentral = isCentral;
  }

  /** Forgets the volumes that are no longer polled. */
  void retain(FluentIterable<String> volumes) {
    for (Set<String> tracked : List.of(suspects.keySet(), seen, neverListed)) {
      if (!tracked.isEmpty()) {
        tracked.retainAll(volumes.filter(tracked::contains).toSet());
      }
    }
  }

  /** Records a complete list. */
  void listed(FluentIterable<String> volumes, ListCalls.Result next, HealthRpcs rpcs) {
    if (!next.namesTheSame(list)) {
      for (String volume : volumes) {
        if (list.names(volume) && !next.names(volume)) {
          seen.add(volume);
          suspects.putIfAbsent(volume, new Evidence());
        }
      }
    }
    list = next;
    suspects.forEach((volume, evidence) -> evidence.isUnlisted = !next.names(volume));
    seen.removeIf(next::names);
    neverListed.removeIf(next::names);
    coversUnseen = isCentral && (!rpcs.listsAll || next.isEmpty() || volumes.anyMatch(next::names));
  }

  /** Records the volumes whose own call succeeded. */
  void found(Set<String> volumes, HealthRpcs rpcs) {
    for (String volume : volumes) {
      if (!wasSeen(volume)) {
        if (rpcs.listsAll && isCentral) {
          neverListed.add(volume);
        } else if (!rpcs.listsAll && !isCentral) {
          seen.add(volume);
        }
      }
    }
  }

  private boolean wasSeen(String volume) {
    return list.names(volume) || seen.contains(volume);
  }

  private boolean shouldExist(String volume) {
    return wasSeen(volume) || (coversUnseen && neverListed.isEmpty());
  }

  /**
   * The unlisted volumes that have left the list, or were not found, and have had no report since.
   */
  Stream<String> suspects() {
    return having(evidence -> evidence.isUnlisted);
  }

  void reported(String volume) {
    if (!suspects.isEmpty()) {
      suspects.remove(volume);
    }
  }

  /**
   * Records the NOT_FOUND responses of a poll.
   *
   * @param foundOthers whether the poll found any volume. If several vanish and none is left, an
   *     outage is more likely
   * @return whether a list is needed, because a volume has just had enough NOT_FOUND responses and
   *     is not yet known to be unlisted
   */
  boolean notFound(Set<String> volumes, boolean foundOthers) {
    List<Evidence> notFound =
        volumes.stream().filter(this::shouldExist).map(this::suspect).toList();
    boolean isOutage = isOutage(foundOthers);
    boolean needsList = false;
    for (Evidence evidence : notFound) {
      evidence.notFound = IntMath.saturatedAdd(evidence.notFound, 1);
      evidence.isMissing |=
          evidence.notFound >= NOT_FOUND_AS_PROOF && evidence.isUnlisted && !isOutage;
      needsList |= evidence.notFound == NOT_FOUND_AS_PROOF && !evidence.isUnlisted;
    }
    return needsList;
  }

  /**
   * Records the NOT_FOUND responses of a central controller that has no health list. Such a list
   * would add little evidence, because it omits healthy volumes too.
   */
  void notFoundWithoutList(Set<String> volumes, boolean foundOthers) {
    List<Evidence> notFound = volumes.stream().map(this::suspect).toList();
    if (isOutage(foundOthers)) {
      // The calls are spread over the poll, so the poll in which an outage ends finds some volumes
      // and misses others. Earlier responses must not complete the proof for those.
      suspects.values().forEach(evidence -> evidence.notFound = 0);
      return;
    }
    for (Evidence evidence : notFound) {
      evidence.notFound = IntMath.saturatedAdd(evidence.notFound, 1);
      evidence.isMissing |= evidence.notFound >= NOT_FOUND_AS_PROOF;
    }
  }

  private Evidence suspect(String volume) {
    return suspects.computeIfAbsent(volume, key -> new Evidence());
  }

  private boolean isOutage(boolean foundOthers) {
    return !foundOthers && having(evidence -> !evidence.isMissing).count() > 1;
  }

  Set<String> missing() {
    return ImmutableSet.copyOf(having(evidence -> evidence.isMissing).toList());
  }

  private Stream<String> having(Predicate<Evidence> test) {
    return Maps.filterValues(suspects, test::test).keySet().stream();
  }
}

package io.github.csihealth.csi.internal.poll;

import static java.math.RoundingMode.FLOOR;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.math.IntMath;
import com.google.common.math.LongMath;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/**
 * Decides which volumes a poll calls the driver for, and in which order. Here, a <i>response</i> is
 * a volume's health or {@code NOT_FOUND}, since both show that the backend works.
 *
 * <p>A volume's <i>age</i> is the number of polls since its last response. Volumes of similar age
 * form a group, and the oldest group goes first. Within a group, the volume that has waited longest
 * for a call goes first.
 *
 * <p>If no volume of the oldest group gets a response in a poll, that group has <i>starved</i>, and
 * the next poll calls the groups in a random order.
 *
 * <p>A volume whose calls keep failing backs off: from its second failure, it skips 1, 3 and then 7
 * polls. {@link #needsBackoff} lists the failures to which that applies.
 *
 * <p>Each poll calls {@link #beginPoll}, and then {@link #recordSuccess} or {@link #recordFailure}
 * for each call that ends.
 *
 * <p>A rule that helps in one situation easily harms in another, so run all scenarios of {@code
 * PollerSimulationTest} after a change.
 *
 * @param <V> what a call is about: a volume handle, or a volume at one of its paths
 */
public final class PollOrder<V> {

  /**
   * How often the interval between the calls for a failing volume doubles: from 1 poll to 2, 4 and
   * 8.
   */
  private static final int MAX_DOUBLINGS = 3;

  /**
   * Each range of ages has two groups: the volumes that have ever had a response, and the others.
   */
  private static final int RANKS_PER_AGE_BUCKET = 2;

  /** What is known about a volume. All times are poll numbers. */
  private final class History {
    final V volume;

    /**
     * Breaks ties within a group. It never changes, so the volume keeps its place in each poll, and
     * its calls are evenly spaced while all calls succeed.
     */
    final int tieBreaker = random.nextInt();

    /**
     * The poll from which the volume's age is counted. For a new volume, it is the poll before it
     * appeared. After a success, it is the poll of that call. After {@code NOT_FOUND}, it is the
     * last poll of the backoff, and so can lie in the future.
     */
    long agesFromPoll = currentPoll - 1;

    /** The poll of the last call, or else the poll in which the volume appeared. */
    long lastCall = currentPoll;

    int failuresInARow;

    /** Whether the last call failed in a way that {@link #needsBackoff}. */
    boolean hasBackoff;

    boolean hasEverResponded;

    /** Whether the last call got a response. False if there was no call yet. */
    boolean lastCallGotResponse;

    History(V volume) {
      this.volume = volume;
    }

    boolean hasFailed() {
      return failuresInARow > 0;
    }

    boolean gotResponseIn(long poll) {
      return lastCall == poll && lastCallGotResponse;
    }

    boolean isBackingOff() {
      return hasBackoff && currentPoll <= endOfBackoff();
    }

    /** Returns the poll after which the volume is due again, given that it {@link #hasBackoff}. */
    long endOfBackoff() {
      return lastCall + skipsAfter(failuresInARow);
    }

    /** Returns the poll since which the volume has been waiting for its next call. */
    long waitsSince() {
      return hasBackoff ? endOfBackoff() : lastCall;
    }

    void recordSuccess() {
      lastCall = currentPoll;
      failuresInARow = 0;
      hasBackoff = false;
      lastCallGotResponse = true;
      hasEverResponded = true;
      agesFromPoll = currentPoll;
    }

    void recordFailure(Failure failure) {
      lastCall = currentPoll;
      failuresInARow = IntMath.saturatedAdd(failuresInARow, 1);
      hasBackoff = needsBackoff(failure);
      lastCallGotResponse = failure == Failure.NOT_FOUND;
      if (lastCallGotResponse) {
        hasEverResponded = true;
        // The skipped polls must not age the volume, or it would move ahead of the working ones.
        agesFromPoll = endOfBackoff();
      }
    }
  }

  /** The seed is fixed, so that the same responses always lead to the same calls. */
  private final Random random = new Random(0);

  private final boolean backsOffAfterTimeouts;
  private Map<V, History> histories = new HashMap<>();
  private List<V> backingOff = List.of();

  /** The number of the current poll. */
  private long currentPoll;

  /** The members of the current poll's oldest group. Empty if that poll has no groups. */
  private List<History> oldestGroup = List.of();

  /** The poll of {@link #oldestGroup}: the current one, unless that threw before it had groups. */
  private long oldestGroupPoll;

  private PollOrder(boolean backsOffAfterTimeouts) {
    this.backsOffAfterTimeouts = backsOffAfterTimeouts;
  }

  /** Returns the order for a controller plugin, where a timeout causes no backoff. */
  static <V> PollOrder<V> ofController() {
    return new PollOrder<>(/* backsOffAfterTimeouts= */ false);
  }

  /**
   * Returns the order for a node plugin. There a volume backs off after timeouts too, because each
   * call for a hung mount may cost the driver a thread.
   */
  public static <V> PollOrder<V> ofNode() {
    return new PollOrder<>(/* backsOffAfterTimeouts= */ true);
  }

  /** Returns how many polls to skip after 1, 2, 3, or more failures in a row: 0, 1, 3, or 7. */
  static int skipsAfter(int failures) {
    return (1 << Math.min(failures - 1, MAX_DOUBLINGS)) - 1;
  }

  /**
   * Begins a poll for these volumes, and returns their groups in the order in which to call them.
   * The volumes that are {@link #backingOff} are in no group.
   */
  List<VolumeGroup<V>> beginPoll(Collection<V> volumes) {
    boolean previousPollStarvedOldestGroup = hasOldestGroupStarved();
    currentPoll++;
    backingOff = new ArrayList<>();
    // The oldest group goes first. Under a quota the last calls are throttled, and so the volumes
    // that were throttled in one poll get their turn in the next.
    var byRank = new TreeMap<Integer, List<History>>(Comparator.reverseOrder());
    for (History history : trackOnly(volumes)) {
      if (history.isBackingOff()) {
        backingOff.add(history.volume);
      } else {
        byRank.computeIfAbsent(groupRankOf(history), _ -> new ArrayList<>()).add(history);
      }
    }
    List<VolumeGroup<V>> groups = formGroups(byRank.values());
    oldestGroup = byRank.isEmpty() ? List.of() : byRank.firstEntry().getValue();
    oldestGroupPoll = currentPoll;
    if (previousPollStarvedOldestGroup) {
      // The first place may be a bad one: the driver's quota may be empty at the start of each
      // poll. Or the oldest group always fails, and uses up the quota that the others need.
      Collections.shuffle(groups, random);
    }
    return groups;
  }

  /**
   * Returns whether the current poll has an oldest group, and none of its volumes got a response.
   */
  private boolean hasOldestGroupStarved() {
    for (History member : oldestGroup) {
      if (member.gotResponseIn(oldestGroupPoll)) {
        return false;
      }
    }
    return !oldestGroup.isEmpty();
  }

  /** Sorts each list of volumes into the order of its calls, and returns a group for each. */
  private List<VolumeGroup<V>> formGroups(Collection<List<History>> oldestFirst) {
    int groupCount = oldestFirst.size();
    var groups = new ArrayList<VolumeGroup<V>>();
    for (List<History> members : oldestFirst) {
      members.sort(longestWaitFirst());
      groups.add(new VolumeGroup<>(Lists.transform(members, each -> each.volume), groupCount));
    }
    return groups;
  }

  /**
   * Starts tracking the new volumes among these, and forgets all other volumes. Returns the
   * histories in the caller's order, without duplicates.
   */
  private List<History> trackOnly(Collection<V> volumes) {
    Map<V, History> earlier = histories;
    histories = Maps.newHashMapWithExpectedSize(volumes.size());
    var tracked = new ArrayList<History>();
    for (V volume : volumes) {
      History history = earlier.computeIfAbsent(volume, History::new);
      boolean isDuplicate = histories.put(history.volume, history) != null;
      if (!isDuplicate) {
        tracked.add(history);
      }
    }
    return tracked;
  }

  /**
   * Returns the rank of the volume's group. A higher rank goes first.
   *
   * <p>Volumes that stop working together tend to recover together, so they are put in buckets by
   * the polls since their last response: 1, 2-3, 4-7, and so on. Each bucket has two ranks. The
   * higher one is for the volumes that never had a response, which may belong to other nodes. For
   * example, an age of 5 is in bucket 2, whose ranks are 4 and 5.
   */
  private int groupRankOf(History history) {
    // The age is at least 1: the volume is not backing off, and has no response in this poll yet.
    long age = currentPoll - history.agesFromPoll;
    int ageBucket = LongMath.log2(age, FLOOR);
    int lowerRank = RANKS_PER_AGE_BUCKET * ageBucket;
    return history.hasEverResponded ? lowerRank : lowerRank + 1;
  }

  /**
   * Returns the order within a group. A volume waits from its last call, or from the end of its
   * backoff. Among volumes that have waited equally long, those whose last call failed go last.
   * Other ties are broken at random, so that a run of failures is a fair sample of its group.
   */
  private Comparator<History> longestWaitFirst() {
    return Comparator.<History>comparingLong(History::waitsSince)
        .thenComparing(History::hasFailed)
        .thenComparingInt(history -> history.tieBreaker);
  }

  private History historyOf(V volume) {
    return requireNonNull(histories.get(volume));
  }

  /** Returns the volumes that this poll skips because their last calls failed. */
  List<V> backingOff() {
    return backingOff;
  }

  boolean wasNeverCalled(V volume) {
    return !historyOf(volume).hasEverResponded && !hasLastCallFailed(volume);
  }

  boolean hasLastCallFailed(V volume) {
    return historyOf(volume).hasFailed();
  }

  void recordSuccess(V volume) {
    historyOf(volume).recordSuccess();
  }

  void recordFailure(V volume, Failure failure) {
    historyOf(volume).recordFailure(failure);
  }

  /** Returns whether a volume skips polls if its calls keep failing in this way. */
  private boolean needsBackoff(Failure failure) {
    return switch (failure) {
      // These failures describe the backend, not the volume. VolumeGroup already limits how many a
      // poll incurs, and a backoff would delay noticing that the backend has recovered.
      case UNAVAILABLE, THROTTLED -> false;
      case TIMED_OUT -> backsOffAfterTimeouts;
      case NOT_IMPLEMENTED -> false; // Such a call puts no load on the backend.
      case NOT_FOUND, UNAUTHENTICATED, TOO_LARGE, OTHER -> true;
    };
  }

  /** Forgets the history of every volume, so that the next poll treats all volumes as new. */
  void forgetAllVolumes() {
    histories.clear();
  }
}

package io.github.csihealth.csi.internal.poll;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.math.IntMath;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides which volumes were deleted on the backend. One {@code NOT_FOUND} is no proof: some
 * drivers return it for backend errors, and a controller that runs on each node returns it for the
 * volumes of other nodes.
 *
 * <p>A volume becomes a <i>suspect</i> when it leaves the driver's list of volumes, or when it is
 * not found although the driver should know it. A suspect becomes <i>missing</i> when all of these
 * hold:
 *
 * <ol>
 *   <li>Two calls for it have returned {@code NOT_FOUND}. It takes three if another suspect's
 *       {@code NOT_FOUND} has just {@linkplain #hasSeenFalseNotFound proved false}.
 *   <li>Neither this poll nor the previous one {@linkplain #looksLikeOutage looks like an outage}.
 *       The previous one matters because an outage may end in the middle of a poll, whose early
 *       calls then get {@code NOT_FOUND} while its later ones succeed. This condition is waived if
 *       this poll's list finds volumes, because any outage then ended before the calls began.
 *   <li>The last complete list omits the volume. Only {@link #proveByCallsAlone} waives this.
 * </ol>
 *
 * <p>After a health report, the volume is neither a suspect nor missing. A {@link DepartureSample}
 * can also clear a suspect.
 *
 * <p>During a poll, the {@code record} methods note which volumes the driver has. After its calls,
 * the poll uses at most one {@code prove} method, which counts the {@code NOT_FOUND} responses and
 * marks volumes as missing. While lists fail, a poll uses no {@code prove} method, so its {@code
 * NOT_FOUND} responses never count.
 */
final class MissingVolumes {

  /** How many {@code NOT_FOUND} responses it usually takes to prove a deletion. */
  private static final int USUAL_NOT_FOUND_COUNT = 2;

  /** What has happened to a suspect since its last health report. */
  private static final class Suspect {
    /** How many calls have returned {@code NOT_FOUND}. */
    private int notFoundCount;

    /** Whether the last complete list omits the volume. False until such a list is recorded. */
    private boolean isUnlisted;

    /** Whether the deletion is proven. */
    private boolean isMissing;
  }

  private final ExpectedVolumes expected = new ExpectedVolumes();

  /** The suspects, by volume handle. Other volumes have no entry, to save memory. */
  private final Map<String, Suspect> suspects = new HashMap<>();

  /** Whether the last poll that used {@link #proveWithList} looked like an outage. */
  private boolean wasOutage;

  /**
   * Whether any suspect has got a report after a {@code NOT_FOUND}, since the last {@code prove}
   * method ended. If so, the other suspects need three {@code NOT_FOUND} responses instead of two.
   *
   * <p>The reason is a short outage that begins in one poll and ends in the next. Neither poll
   * looks like an outage, but a volume can get {@code NOT_FOUND} in both. {@link PollOrder} calls
   * the suspects last. So if the outage ends during the second poll, the last suspect gets a
   * report, which sets this flag.
   *
   * <p>A fourth response is never needed, because an outage that causes three has covered a whole
   * poll, and is recognized. So a flapping volume can delay the proof for others, but cannot
   * prevent it.
   *
   * <p>Limit: if the driver handles the suspects' calls before earlier ones, all suspects may get a
   * second {@code NOT_FOUND} from a short outage. They are then missing until their next report.
   */
  private boolean hasSeenFalseNotFound;

  /** Returns the volumes whose deletion is proven. */
  Set<String> provenMissing() {
    return ImmutableSet.copyOf(suspectsWith(suspect -> suspect.isMissing));
  }

  /** Returns a view of the suspects that the last complete list omits, missing ones included. */
  Set<String> unlistedSuspects() {
    return suspectsWith(suspect -> suspect.isUnlisted);
  }

  /**
   * Returns the suspects against which the only evidence is that they have left the list. There are
   * none while another suspect's {@code NOT_FOUND} awaits its proof, since they may share its fate.
   */
  Set<String> onlyDeparted() {
    if (!suspectsWith(suspect -> suspect.notFoundCount > 0 && !suspect.isMissing).isEmpty()) {
      return Set.of();
    }
    return suspectsWith(suspect -> suspect.isUnlisted && !suspect.isMissing);
  }

  /**
   * Returns whether only a list is still needed to prove the deletion of any of these volumes: the
   * volume has just had its second {@code NOT_FOUND}, and is not yet known to be unlisted.
   *
   * <p>The result is false for the third and later responses. Otherwise a volume that is listed but
   * never found would cause a list after each call.
   *
   * @param notFound the volumes whose {@code NOT_FOUND} responses were just counted
   */
  boolean needsListAsProof(Set<String> notFound) {
    for (String volume : notFound) {
      Suspect suspect = suspects.get(volume);
      if (suspect == null || !expected.shouldExist(volume)) {
        continue;
      }
      if (suspect.notFoundCount == USUAL_NOT_FOUND_COUNT && !suspect.isUnlisted) {
        return true;
      }
    }
    return false;
  }

  /** Forgets the volumes that are no longer polled. */
  void retainOnly(FluentIterable<String> polled) {
    if (!suspects.isEmpty()) {
      // Filter first, so that only the suspects are copied, not all polled volumes.
      suspects.keySet().retainAll(polled.filter(suspects::containsKey).toSet());
    }
    expected.retainOnly(polled);
  }

  /** Records a complete list. The polled volumes that have left the list become suspects. */
  void recordList(Poll poll, ListResult list) {
    for (String dropped : expected.recordList(poll.volumes(), list, poll.driver())) {
      suspects.putIfAbsent(dropped, new Suspect());
    }
    suspects.forEach((volume, suspect) -> suspect.isUnlisted = !list.includes(volume));
  }

  /** Records that a volume has a health report, which discards the evidence of its deletion. */
  void recordReport(String volume) {
    if (suspects.isEmpty()) {
      return; // Only a shortcut for the usual case.
    }
    Suspect suspect = suspects.remove(volume);
    if (suspect != null && suspect.notFoundCount > 0) {
      // That NOT_FOUND was false, so those of the other suspects may be false too.
      hasSeenFalseNotFound = true;
    }
  }

  /**
   * Records the volumes whose call succeeded, which can change the volumes that the driver should
   * know. Only a proof with a list needs those, so this does nothing if the driver cannot list.
   */
  void recordFound(Poll poll, GetResults<String> responses) {
    if (poll.driver().canList()) {
      expected.recordFound(responses.reports().keySet(), poll.driver());
    }
  }

  /** Proves deletions in a poll that had a complete list, and then called some volumes. */
  void proveWithNewList(ListEvidence evidence) {
    GetResults<String> responses = evidence.responses();
    // A suspect that is no longer in doubt has been cleared by a sample.
    unlistedSuspects().retainAll(evidence.inDoubt());
    // Whether the list shows that the backend works, because it can still find volumes.
    boolean listFindsVolumes = evidence.listFindsVolumes();
    if (listFindsVolumes) {
      // Any outage had ended before the calls began, so the precautions against one are dropped.
      wasOutage = false;
      hasSeenFalseNotFound = false;
    }
    proveWithList(
        responses.notFound(),
        /* foundAnyVolume= */ listFindsVolumes || evidence.callsFindVolumes());
  }

  /** Proves deletions in a poll that did not list. It uses the last complete list, if any. */
  void proveWithEarlierList(GetResults<String> responses) {
    proveWithList(responses.notFound(), /* foundAnyVolume= */ responses.hasReports());
  }

  private void proveWithList(Set<String> notFound, boolean foundAnyVolume) {
    Set<String> unexpectedlyNotFound = Sets.filter(notFound, expected::shouldExist);
    countNotFound(unexpectedlyNotFound);
    boolean isOutage = looksLikeOutage(foundAnyVolume);
    if (!isOutage && !wasOutage) {
      markMissingIfCountSuffices(Sets.intersection(unexpectedlyNotFound, unlistedSuspects()));
    }
    wasOutage = isOutage;
    hasSeenFalseNotFound = false;
  }

  /**
   * Proves deletions without a list. This is only for a controller that knows every polled volume,
   * and has {@code ControllerGetVolumeHealth} but no list RPC. The proof is hardly weaker than one
   * with {@code ControllerListVolumeHealth}, whose list omits healthy and deleted volumes alike.
   */
  void proveByCallsAlone(GetResults<String> responses) {
    countNotFound(responses.notFound());
    if (looksLikeOutage(/* foundAnyVolume= */ responses.hasReports())) {
      // This method does not use wasOutage. It restarts all counts instead, so that the next poll
      // proves no deletion either.
      suspects.values().forEach(suspect -> suspect.notFoundCount = 0);
    } else {
      markMissingIfCountSuffices(responses.notFound());
    }
    hasSeenFalseNotFound = false;
  }

  /** Makes these volumes suspects, and counts one {@code NOT_FOUND} for each. */
  private void countNotFound(Set<String> volumes) {
    for (String volume : volumes) {
      Suspect suspect = suspects.computeIfAbsent(volume, key -> new Suspect());
      suspect.notFoundCount = IntMath.saturatedAdd(suspect.notFoundCount, 1);
    }
  }

  /** Marks those of these suspects as missing that have had enough {@code NOT_FOUND} responses. */
  private void markMissingIfCountSuffices(Set<String> volumes) {
    int requiredCount = hasSeenFalseNotFound ? USUAL_NOT_FOUND_COUNT + 1 : USUAL_NOT_FOUND_COUNT;
    for (String volume : volumes) {
      Suspect suspect = requireNonNull(suspects.get(volume));
      if (suspect.notFoundCount >= requiredCount) {
        suspect.isMissing = true;
      }
    }
  }

  /**
   * Returns whether the poll found no volume while at least two are suspects, which is more likely
   * an outage than a deletion. Volumes that are already missing do not count.
   */
  private boolean looksLikeOutage(boolean foundAnyVolume) {
    return !foundAnyVolume && suspectsWith(suspect -> !suspect.isMissing).size() > 1;
  }

  private Set<String> suspectsWith(Predicate<Suspect> test) {
    return Maps.filterValues(suspects, test::test).keySet();
  }
}

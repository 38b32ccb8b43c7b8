package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.math.IntMath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Decides which volumes were deleted on the backend. One {@code NOT_FOUND} is no proof: some
 * drivers return it for backend errors, and a controller that runs on each node returns it for the
 * volumes of other nodes.
 *
 * <p>A volume becomes a <i>suspect</i> when it leaves the list, or when it is not found although
 * the driver should know it. It becomes <i>missing</i> when its deletion is proven. A health report
 * for the volume ends both states. There are two rules of proof:
 *
 * <ul>
 *   <li><b>With a list</b>, the usual rule: two calls have returned {@code NOT_FOUND}, and the last
 *       complete list omits the volume.
 *   <li><b>By calls alone</b>: two calls have returned {@code NOT_FOUND}. This rule is only for a
 *       <i>central</i> controller, which knows every polled volume, if it has {@code
 *       ControllerGetVolumeHealth} but no list.
 * </ul>
 *
 * <p>Under either rule, a poll that {@linkplain #looksLikeOutage looks like an outage} marks no
 * volume as missing. Nor may the poll in which an outage ends, whose early calls get {@code
 * NOT_FOUND} while its later ones succeed. That poll does not look like an outage, but it has one
 * of two signs:
 *
 * <ul>
 *   <li>The previous poll looked like an outage. The first rule then marks no volume, and the
 *       second rule has restarted all counts.
 *   <li>It finds a suspect that had returned {@code NOT_FOUND}. The proof then takes a third {@code
 *       NOT_FOUND}. An outage that causes three has covered the whole previous poll, which gives
 *       the first sign. So a flapping volume can delay the proof for others, but cannot prevent it.
 * </ul>
 *
 * <p>Neither sign counts if the poll's list finds volumes, because the list precedes the calls.
 *
 * <p>The second sign relies on {@link PollOrder}, which calls such suspects last. If an outage
 * begins in one poll and ends in the next, and the driver handles those last calls before others,
 * the suspects count as missing until their next report.
 */
final class MissingVolumes {

  /** How many {@code NOT_FOUND} responses it takes to prove a deletion. */
  private static final int NOT_FOUND_COUNT_FOR_PROOF = 2;

  /** What has happened since the last health report of a suspect. */
  private static final class Evidence {
    /** How many calls have returned {@code NOT_FOUND}. */
    private int notFoundCount;

    /** Whether the last complete list omits the volume. False until such a list is recorded. */
    private boolean isUnlisted;

    /** Whether the deletion is proven. */
    private boolean isMissing;
  }

  private final ExpectedVolumes expected = new ExpectedVolumes();

  /** The evidence for each suspect. Other volumes have no entry, to save memory. */
  private final Map<String, Evidence> suspects = new HashMap<>();

  /** Whether the previous poll looked like an outage. Only the rule with a list uses it. */
  private boolean wasOutage;

  /**
   * Whether a suspect that had returned {@code NOT_FOUND} was found since a rule was last applied.
   */
  private boolean hasSuspectReturned;

  /** Returns the volumes whose deletion is proven. */
  Set<String> provenMissing() {
    return ImmutableSet.copyOf(suspectsWith(evidence -> evidence.isMissing));
  }

  /** Returns a view of the suspects that the last complete list omits, missing ones included. */
  Set<String> unlistedSuspects() {
    return suspectsWith(evidence -> evidence.isUnlisted);
  }

  /**
   * Returns whether only a list is still needed to prove the deletion of any of these volumes: it
   * has just had its second {@code NOT_FOUND}, and is not yet known to be unlisted.
   *
   * <p>The result is false for the third and later responses. Otherwise a volume that is listed but
   * never found would cause a list after each call.
   *
   * @param notFound the volumes that were not found by the calls that were just recorded
   */
  boolean needsListAsProof(Set<String> notFound) {
    for (String volume : notFound) {
      Evidence evidence = suspects.get(volume);
      if (evidence == null || !expected.shouldExist(volume)) {
        continue;
      }
      if (evidence.notFoundCount == NOT_FOUND_COUNT_FOR_PROOF && !evidence.isUnlisted) {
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
  void recordList(FluentIterable<String> polled, ListResult list, ControllerFeatures driver) {
    List<String> dropped = expected.recordList(polled, list, driver);
    for (String volume : dropped) {
      suspects.putIfAbsent(volume, new Evidence());
    }
    suspects.forEach((volume, evidence) -> evidence.isUnlisted = !list.includes(volume));
  }

  /** Records that a volume has a health report, which discards the evidence of its deletion. */
  void recordReport(String volume) {
    if (suspects.isEmpty()) {
      return;
    }
    Evidence evidence = suspects.remove(volume);
    if (evidence != null && evidence.notFoundCount > 0) {
      hasSuspectReturned = true;
    }
  }

  /** Records the per-volume calls that followed a complete list. */
  void recordFollowUp(ListEvidence followUp) {
    GetResults<String> responses = followUp.responses();
    recordFound(responses, followUp.driver());
    if (followUp.listFindsVolumes()) {
      // Any outage had ended before the calls began.
      wasOutage = false;
      hasSuspectReturned = false;
    }
    applyRuleWithList(responses.notFound(), followUp.listFindsVolumes() || responses.hasReports());
  }

  /** Records the calls of a poll that did not list. */
  void recordCalls(GetResults<String> responses, ControllerFeatures driver) {
    recordFound(responses, driver);
    applyRuleWithList(responses.notFound(), responses.hasReports());
  }

  /**
   * Records the calls that replace a failing list. Their {@code NOT_FOUND} responses are ignored,
   * and only the volumes that they found are recorded.
   */
  void recordCallsWhileListsFail(GetResults<String> responses, ControllerFeatures driver) {
    recordFound(responses, driver);
  }

  /**
   * Records the volumes whose call succeeded, which can change the volumes that {@link
   * ExpectedVolumes} expects. That is skipped for a driver that cannot list, because the rule with
   * a list never proves a deletion there.
   */
  private void recordFound(GetResults<String> responses, ControllerFeatures driver) {
    if (driver.canList()) {
      expected.recordFound(responses.reports().keySet(), driver);
    }
  }

  /**
   * Counts these {@code NOT_FOUND} responses, and marks the volumes as missing whose proof with a
   * list is now complete. Volumes that the driver need not know are ignored.
   *
   * @param foundOthers whether the poll found any volume
   */
  private void applyRuleWithList(Set<String> volumes, boolean foundOthers) {
    // Add all new suspects first, because the test for an outage counts them.
    var notFound = new ArrayList<Evidence>();
    for (String volume : volumes) {
      if (expected.shouldExist(volume)) {
        notFound.add(getOrAddSuspect(volume));
      }
    }
    boolean isOutage = looksLikeOutage(foundOthers);
    boolean mayProve = !isOutage && !wasOutage;
    for (Evidence evidence : notFound) {
      evidence.notFoundCount = IntMath.saturatedAdd(evidence.notFoundCount, 1);
      if (mayProve && evidence.isUnlisted && hasEnoughNotFound(evidence)) {
        evidence.isMissing = true;
      }
    }
    wasOutage = isOutage;
    hasSuspectReturned = false;
  }

  /**
   * Records the calls to a central controller that has no list, and applies the rule of proof by
   * calls alone. {@code ControllerListVolumeHealth} would add little evidence, because it omits
   * healthy volumes too.
   */
  void recordCentralCalls(GetResults<String> responses) {
    // Add all new suspects first, because the test for an outage counts them.
    var notFound = new ArrayList<Evidence>();
    for (String volume : responses.notFound()) {
      notFound.add(getOrAddSuspect(volume));
    }
    if (looksLikeOutage(responses.hasReports())) {
      // Restart all counts, because the outage may end in the middle of the next poll.
      suspects.values().forEach(evidence -> evidence.notFoundCount = 0);
      return;
    }
    for (Evidence evidence : notFound) {
      evidence.notFoundCount = IntMath.saturatedAdd(evidence.notFoundCount, 1);
      if (hasEnoughNotFound(evidence)) {
        evidence.isMissing = true;
      }
    }
    hasSuspectReturned = false;
  }

  private boolean hasEnoughNotFound(Evidence evidence) {
    if (hasSuspectReturned) {
      return evidence.notFoundCount > NOT_FOUND_COUNT_FOR_PROOF;
    }
    return evidence.notFoundCount >= NOT_FOUND_COUNT_FOR_PROOF;
  }

  private Evidence getOrAddSuspect(String volume) {
    return suspects.computeIfAbsent(volume, key -> new Evidence());
  }

  /**
   * Returns whether the poll found no volume while at least two are suspects, which is more likely
   * an outage than a deletion. Volumes that are already missing do not count.
   */
  private boolean looksLikeOutage(boolean foundOthers) {
    return !foundOthers && suspectsWith(evidence -> !evidence.isMissing).size() > 1;
  }

  private Set<String> suspectsWith(Predicate<Evidence> test) {
    return Maps.filterValues(suspects, test::test).keySet();
  }
}

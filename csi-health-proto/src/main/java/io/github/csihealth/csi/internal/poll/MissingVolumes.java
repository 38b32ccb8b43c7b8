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
 * volume as missing. The second rule also restarts all counts. The first rule keeps them, so an
 * unlisted volume that returns {@code NOT_FOUND} in the poll in which an outage ends counts as
 * missing until its next report.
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
    if (!suspects.isEmpty()) {
      suspects.remove(volume);
    }
  }

  /** Records the per-volume calls that followed a complete list. */
  void recordFollowUp(ListEvidence followUp) {
    GetResults<String> responses = followUp.responses();
    recordFound(responses, followUp.driver());
    if (!responses.notFound().isEmpty()) {
      applyRuleWithList(responses.notFound(), followUp.backendFindsVolumes());
    }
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
    for (Evidence evidence : notFound) {
      evidence.notFoundCount = IntMath.saturatedAdd(evidence.notFoundCount, 1);
      if (evidence.notFoundCount >= NOT_FOUND_COUNT_FOR_PROOF && evidence.isUnlisted && !isOutage) {
        evidence.isMissing = true;
      }
    }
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
      // Restart all counts. An outage usually ends in the middle of a poll, whose early calls get
      // NOT_FOUND while its later ones succeed. That poll does not look like an outage, so with the
      // counts from this one, it would mark existing volumes as missing.
      suspects.values().forEach(evidence -> evidence.notFoundCount = 0);
      return;
    }
    for (Evidence evidence : notFound) {
      evidence.notFoundCount = IntMath.saturatedAdd(evidence.notFoundCount, 1);
      if (evidence.notFoundCount >= NOT_FOUND_COUNT_FOR_PROOF) {
        evidence.isMissing = true;
      }
    }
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

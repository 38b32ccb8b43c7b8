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
 * Decides which volumes were deleted on the backend. {@code NOT_FOUND} alone is no proof: some
 * drivers return it for backend errors, and a per-node controller returns it for the volumes of
 * other nodes.
 *
 * <p>A volume becomes a <i>suspect</i> when it leaves the list, or when it is not found although it
 * {@linkplain ExpectedVolumes should exist}. A suspect becomes <i>missing</i> once two calls have
 * returned {@code NOT_FOUND} and the last complete list omits it, unless the poll looks like an
 * outage. A health report for the volume ends both states.
 */
final class MissingVolumes {

  /** How many {@code NOT_FOUND} responses it takes to prove a deletion. */
  private static final int NOT_FOUND_AS_PROOF = 2;

  /** What has happened since the last health report of a suspect. */
  private static final class Evidence {
    private int notFoundCount;

    /** Whether the last complete list omits the volume. False until such a list is recorded. */
    private boolean isUnlisted;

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
   * Returns whether it takes a list to complete the proof for any of these volumes: it has just had
   * enough {@code NOT_FOUND} responses, and is not yet known to be unlisted. Later responses do not
   * count, so that a listed volume that is never found does not cause a list after each call.
   *
   * @param notFound the volumes that were not found by the calls that were just recorded
   */
  boolean needsListAsProof(Set<String> notFound) {
    for (String volume : notFound) {
      Evidence evidence = suspects.get(volume);
      if (evidence == null || !expected.shouldExist(volume)) {
        continue;
      }
      if (evidence.notFoundCount == NOT_FOUND_AS_PROOF && !evidence.isUnlisted) {
        return true;
      }
    }
    return false;
  }

  /** Forgets the volumes that are no longer polled. */
  void retainOnly(FluentIterable<String> polled) {
    if (!suspects.isEmpty()) {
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

  /** Records the calls that followed a complete list. */
  void recordFollowUp(ListEvidence followUp) {
    GetResults<String> responses = followUp.responses();
    recordFound(responses, followUp.driver());
    if (!responses.notFound().isEmpty()) {
      recordNotFound(responses.notFound(), followUp.backendFindsVolumes());
    }
  }

  /** Records the calls of a poll that did not list. */
  void recordCalls(GetResults<String> responses, ControllerFeatures driver) {
    recordFound(responses, driver);
    recordNotFound(responses.notFound(), responses.hasReports());
  }

  /** Records the calls that replace a failing list. Their {@code NOT_FOUND} proves nothing. */
  void recordCallsWhileListsFail(GetResults<String> responses, ControllerFeatures driver) {
    recordFound(responses, driver);
  }

  /** Records the volumes whose call succeeded. They matter only for judging what a list omits. */
  private void recordFound(GetResults<String> responses, ControllerFeatures driver) {
    if (driver.canList()) {
      expected.recordFound(responses.reports().keySet(), driver);
    }
  }

  /**
   * Records the {@code NOT_FOUND} responses of a driver for which the proof of a deletion includes
   * a list. A poll that looks like an outage marks no volume as missing. Its responses still count,
   * so the next {@code NOT_FOUND} in a poll that finds another volume can complete the proof.
   *
   * @param foundOthers whether the poll found any volume
   */
  private void recordNotFound(Set<String> volumes, boolean foundOthers) {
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
      if (evidence.notFoundCount >= NOT_FOUND_AS_PROOF && evidence.isUnlisted && !isOutage) {
        evidence.isMissing = true;
      }
    }
  }

  /**
   * Records the calls to a central controller that has no health list. Here {@code NOT_FOUND}
   * responses alone prove a deletion. A health list would add little evidence, because it omits
   * healthy volumes too. A poll that looks like an outage discards all responses so far.
   */
  void recordCentralCalls(GetResults<String> responses) {
    // Add all new suspects first, because the test for an outage counts them.
    var notFound = new ArrayList<Evidence>();
    for (String volume : responses.notFound()) {
      notFound.add(getOrAddSuspect(volume));
    }
    if (looksLikeOutage(responses.hasReports())) {
      // Restart all counts. The calls are spread over a poll, so the poll in which the outage ends
      // finds some volumes and misses others. Earlier responses must not complete the proof then.
      suspects.values().forEach(evidence -> evidence.notFoundCount = 0);
      return;
    }
    for (Evidence evidence : notFound) {
      evidence.notFoundCount = IntMath.saturatedAdd(evidence.notFoundCount, 1);
      if (evidence.notFoundCount >= NOT_FOUND_AS_PROOF) {
        evidence.isMissing = true;
      }
    }
  }

  private Evidence getOrAddSuspect(String volume) {
    return suspects.computeIfAbsent(volume, key -> new Evidence());
  }

  /**
   * Returns whether several volumes have vanished and none is left, which is more likely an outage
   * than a deletion. Volumes that are already missing do not count.
   */
  private boolean looksLikeOutage(boolean foundOthers) {
    return !foundOthers && suspectsWith(evidence -> !evidence.isMissing).size() > 1;
  }

  private Set<String> suspectsWith(Predicate<Evidence> test) {
    return Maps.filterValues(suspects, test::test).keySet();
  }
}

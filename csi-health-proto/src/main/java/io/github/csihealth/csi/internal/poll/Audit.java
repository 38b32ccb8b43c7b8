package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import com.google.common.collect.Ordering;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Picks a few unlisted volumes per poll to check that they exist: a health list omits healthy and
 * deleted volumes alike.
 */
final class Audit {

  private static final int MAX_VOLUMES = 32;

  /**
   * How many polls skip the audit after it fails while per-volume calls are not known to work. Such
   * calls may never work, for example without secrets, and constant failures would raise alerts.
   */
  private static final int SKIPS_AFTER_FAILURE = 60;

  /** The next sample starts after this handle. The empty string sorts before every handle. */
  private String lastAudited = "";

  private boolean callsAreKnownToWork;
  private int skipsLeft;

  /**
   * Advances the audit by one poll, and returns the volumes to audit in it. Samples proceed in
   * alphabetical order, and wrap around. A sample has at most one volume until per-volume calls are
   * known to work.
   */
  Set<String> takeNextSample(Stream<String> unlisted) {
    if (skipsLeft > 0) {
      skipsLeft--;
      return Set.of();
    }
    // False sorts before true, so the volumes that have not had their turn come first.
    Comparator<String> order =
        Comparator.comparing(this::hasHadItsTurn).thenComparing(Comparator.naturalOrder());
    int sampleSize = callsAreKnownToWork ? MAX_VOLUMES : 1;
    List<String> sample = Ordering.from(order).leastOf(unlisted.iterator(), sampleSize);
    lastAudited = Iterables.getLast(sample, lastAudited);
    return ImmutableSet.copyOf(sample);
  }

  private boolean hasHadItsTurn(String volume) {
    return volume.compareTo(lastAudited) <= 0;
  }

  /** Records whether per-volume calls work, given the responses to all such calls of the poll. */
  void recordResponses(Set<String> audited, GetResults<String> responses) {
    if (responses.hasReports() || !responses.notFound().isEmpty()) {
      callsAreKnownToWork = true;
      skipsLeft = 0;
    } else if (!audited.isEmpty()) {
      // Calls that worked until now get another try in the next poll.
      skipsLeft = callsAreKnownToWork ? 0 : SKIPS_AFTER_FAILURE;
      callsAreKnownToWork = false;
    }
  }
}

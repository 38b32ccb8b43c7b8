package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableSet;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Picks a few unlisted volumes per poll to check that they exist: a health list omits healthy and
 * deleted volumes alike. This is for a controller that knows all volumes, so the responses can
 * prove a deletion. Any other controller has a {@link CautiousAudit}.
 */
final class CentralAudit {

  /**
   * How many polls skip the audit after it fails while per-volume calls are not known to work. Such
   * calls may never work, for example without secrets, and constant failures would raise alerts.
   */
  private static final int SKIPS_AFTER_FAILURE = 60;

  private final int maxSize;
  private final Rotation rotation = new Rotation();

  private boolean callsAreKnownToWork;
  private int skipsLeft;

  CentralAudit(int maxSize) {
    this.maxSize = maxSize;
  }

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
    int sampleSize = callsAreKnownToWork ? maxSize : Math.min(1, maxSize);
    return ImmutableSet.copyOf(rotation.takeNext(unlisted, sampleSize));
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

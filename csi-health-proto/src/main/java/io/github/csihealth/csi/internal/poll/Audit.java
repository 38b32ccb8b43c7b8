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
   * How many polls skip the audit after it fails while calls are not known to work. Per-volume
   * calls may never work, for example without secrets, and that must not raise alerts.
   */
  private static final int SKIPS_AFTER_FAILURE = 60;

  private String last = "";
  private boolean callsWork;
  private int skips;

  /**
   * Returns the next volumes to audit, in alphabetical order and wrapping around. Returns at most
   * one until calls are known to work.
   */
  Set<String> next(Stream<String> unlisted) {
    if (skips > 0) {
      skips--;
      return Set.of();
    }
    Comparator<String> order =
        Comparator.comparing((String volume) -> volume.compareTo(last) <= 0)
            .thenComparing(Comparator.naturalOrder());
    List<String> next =
        Ordering.from(order).leastOf(unlisted.iterator(), callsWork ? MAX_VOLUMES : 1);
    last = Iterables.getLast(next, last);
    return ImmutableSet.copyOf(next);
  }

  /** Records whether per-volume calls work, given the responses to all such calls of the poll. */
  void completed(Set<String> audited, GetCalls.Result<String> responses) {
    if (!responses.reports().isEmpty() || !responses.notFound().isEmpty()) {
      callsWork = true;
      skips = 0;
    } else if (!audited.isEmpty()) {
      skips = callsWork ? 0 : SKIPS_AFTER_FAILURE;
      callsWork = false;
    }
  }
}

package io.github.csihealth.testkit.arbitraries;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.List;
import java.util.Map;

/**
 * One attempt to read a driver's paged list of unhealthy volumes, with the true health of the
 * volumes at that time. {@link HealthArbitraries#listCycles} generates a series of them.
 *
 * @param pages the pages that arrive, in order; empty if the first request fails
 * @param actual the true health of every volume, including the healthy ones, by volume handle. It
 *     is never unknown, and is also what a per-volume call would return
 */
public record ListCycle(
    @EmptyIfMissing List<Page> pages, @EmptyIfMissing Map<String, VolumeHealthReport> actual) {

  /** Creates a cycle, as for an example of your own. */
  public ListCycle {
    pages = List.copyOf(pages);
    actual = ImmutableMap.copyOf(actual);
  }

  /** Returns whether a request fails after the {@link #pages}, so that the list is incomplete. */
  public boolean fails() {
    return pages.isEmpty() || !pages.getLast().nextToken().isEmpty();
  }

  /**
   * A page of the list.
   *
   * @param entries the page's entries, by volume handle. Another page may have the same volume
   * @param nextToken the token for the next page; empty on the last page of a complete list
   */
  public record Page(
      @EmptyIfMissing Map<String, VolumeHealthReport> entries, @EmptyIfMissing String nextToken) {
    /** Creates a page. */
    public Page {
      entries = ImmutableMap.copyOf(entries);
    }
  }
}

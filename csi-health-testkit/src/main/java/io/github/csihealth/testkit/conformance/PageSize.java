package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.grpc.Status;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;

/**
 * Finds and remembers the smallest {@code max_entries} that a driver accepts. That is 1, unless the
 * driver passes on the minimum page size of its storage API.
 */
final class PageSize {

  /** The sizes to try, in this order, until the driver accepts one of them. */
  private static final List<Integer> CANDIDATES = List.of(1, 2, 5, 10, 20, 50, 100);

  private static final int SIDECAR_PAGE_SIZE = 1000;

  private static final Set<Status.Code> REJECTIONS =
      Set.of(Status.Code.INVALID_ARGUMENT, Status.Code.OUT_OF_RANGE);

  private int smallest = 1;

  /**
   * Whether the driver has accepted {@link #smallest}. After that, no other size is tried, because
   * a rejection must have another cause, such as an outage.
   */
  private boolean isSmallestKnown;

  /** Returns the {@code max_entries} that requests with this limit have. */
  int maxEntriesFor(PageLimit limit) {
    return switch (limit) {
      case UNLIMITED -> 0;
      case SMALLEST -> smallest;
      case SIDECAR -> SIDECAR_PAGE_SIZE;
      case NEGATIVE -> -1;
    };
  }

  /**
   * Requests a page. If the smallest size is wanted but not known yet, tries ever larger sizes
   * until the driver accepts one.
   *
   * @param callWithMaxEntries calls the list RPC with the given {@code max_entries}
   */
  <P> RpcResult<P> requestPage(PageLimit limit, IntFunction<RpcResult<P>> callWithMaxEntries) {
    if (limit != PageLimit.SMALLEST || isSmallestKnown) {
      return callWithMaxEntries.apply(maxEntriesFor(limit));
    }
    Iterator<Integer> sizes = CANDIDATES.iterator();
    int size;
    RpcResult<P> result;
    do {
      size = sizes.next();
      result = callWithMaxEntries.apply(size);
    } while (isRejection(result) && sizes.hasNext());
    if (result.status().isOk()) {
      smallest = size;
      isSmallestKnown = true;
    }
    return result;
  }

  private static boolean isRejection(RpcResult<?> result) {
    return REJECTIONS.contains(result.status().getCode());
  }

  /** Fails the rule if the driver has rejected a request with {@link PageLimit#SIDECAR}. */
  static void requireSidecarSizeAccepted(RpcResult<?> firstPage) throws RuleEndedException {
    if (firstPage.codeOrInconclusive() != Status.Code.OK) {
      throw failed(
          "with max_entries %s, which the sidecar sends, %s. If that is too many, return a smaller page"
              .formatted(SIDECAR_PAGE_SIZE, firstPage));
    }
  }

  /** Fails the rule if a page that was requested with the smallest size has more entries. */
  <P> void requireWithinLimit(List<P> pages, ToIntFunction<P> entryCount)
      throws RuleEndedException {
    int largest = pages.stream().mapToInt(entryCount).max().orElse(0);
    if (largest > smallest) {
      throw failed("with max_entries %s, a page has %s entries".formatted(smallest, largest));
    }
  }

  /**
   * Ends the rule with a warning if the driver's minimum size has put the whole list on one page.
   */
  void endRuleIfMinimumPreventsPaging(List<?> pages) throws RuleEndedException {
    boolean driverHasMinimum = smallest > 1;
    if (driverHasMinimum && pages.size() == 1) {
      throw RuleEndedException.noSecondPage(smallest);
    }
  }
}

package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.failed;

import io.grpc.Status;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;

/**
 * The smallest {@code max_entries} that a driver accepts. It is 1, unless the driver passes on the
 * minimum page size of its storage API.
 */
final class PageSize {

  /** As a {@code maxEntries}, it stands for the smallest size that the driver accepts. */
  static final int SMALLEST = 1;

  private static final List<Integer> SIZES = List.of(SMALLEST, 2, 5, 10, 20, 50, 100);
  private static final Set<Status.Code> REJECTIONS =
      Set.of(Status.Code.INVALID_ARGUMENT, Status.Code.OUT_OF_RANGE);

  private int smallest = SMALLEST;

  /** Once a size has worked, a rejection has another cause, such as an outage. */
  private boolean isKnown;

  /** Returns the size that is sent for a {@code maxEntries}. */
  int resolve(int maxEntries) {
    return maxEntries == SMALLEST ? smallest : maxEntries;
  }

  /**
   * Requests a page. If the driver rejects the smallest size for a first page, tries larger ones.
   */
  <P> Answer<P> request(int maxEntries, IntFunction<Answer<P>> callWithSize) {
    if (maxEntries != SMALLEST || isKnown) {
      return callWithSize.apply(resolve(maxEntries));
    }
    Iterator<Integer> sizes = SIZES.iterator();
    int size;
    Answer<P> answer;
    do {
      size = sizes.next();
      answer = callWithSize.apply(size);
    } while (isRejection(answer) && sizes.hasNext());
    if (answer.status().isOk()) {
      smallest = size;
      isKnown = true;
    }
    return answer;
  }

  private static boolean isRejection(Answer<?> answer) {
    return REJECTIONS.contains(answer.status().getCode());
  }

  /** Fails the rule if a page that was requested with the smallest size exceeds it. */
  <P> void requireWithinLimit(List<P> pages, ToIntFunction<P> size) throws RuleEndedException {
    int largest = pages.stream().mapToInt(size).max().orElse(0);
    if (largest > smallest) {
      throw failed("with max_entries %d, a page has %d entries".formatted(smallest, largest));
    }
  }

  /** Ends a rule about paging if the driver's minimum size has put the whole list on one page. */
  void warnIfUnpaged(List<?> pages) throws RuleEndedException {
    if (smallest > SMALLEST && pages.size() == 1) {
      throw RuleEndedException.noSecondPage(smallest);
    }
  }
}

package io.github.csihealth.runtime.internal.client;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;

/**
 * Tracks whether the watches of a {@link ListWatcher} work.
 *
 * <p>An open watch counts as working even if it has delivered no event. But after a watch has
 * failed without any event, the next watch is on <i>probation</i>: it counts only once it delivers
 * an event or a bookmark, or has been open about twice as long as the failed watch.
 *
 * <p>This class is thread-safe. The informer's thread records, and any thread may query.
 */
final class WatchState {
  /** After this many consecutive failed watches, the watches count as failing repeatedly. */
  private static final int MAX_FAILURES = 3;

  private final Ticker ticker;

  /** A watch that ends sooner than this without an event has failed, even if there was no error. */
  private final Duration shortestWatch;

  private final Duration longestProbation;

  /** When the last watch was opened, by the ticker. */
  @GuardedBy("this")
  private long openedAt;

  /** When the grace period of {@link #isWatched} began, by the ticker. */
  @GuardedBy("this")
  private long workedAt;

  /** When a list last made progress, by the ticker. */
  @GuardedBy("this")
  private long listedAt;

  @GuardedBy("this")
  private boolean isOpen;

  /** Whether the last watch has delivered an event or a bookmark. */
  @GuardedBy("this")
  private boolean hasDelivered;

  /** How many lists and watches have failed to start since the last watch was opened. */
  @GuardedBy("this")
  private long refusals;

  /** How many watches in a row were opened and then failed, up to {@link #MAX_FAILURES}. */
  @GuardedBy("this")
  private int consecutiveFailures;

  /** How long a watch without events must stay open to count as working. */
  @GuardedBy("this")
  private Duration probation = Duration.ZERO;

  WatchState(Ticker ticker, Duration shortestWatch, Duration longestProbation) {
    this.ticker = ticker;
    this.shortestWatch = shortestWatch;
    this.longestProbation = longestProbation;
    workedAt = ticker.read();
    listedAt = workedAt;
  }

  /**
   * Records that a list has completed, or has delivered a change. This is ignored while watches
   * fail repeatedly, because their relists would otherwise hide that from the liveness check.
   */
  synchronized void recordListProgress() {
    if (!areFailingRepeatedly()) {
      listedAt = ticker.read();
    }
  }

  /** Whether watches repeatedly fail without an event, even after a relist. */
  synchronized boolean areFailingRepeatedly() {
    return consecutiveFailures >= MAX_FAILURES;
  }

  /** Starts the grace period for the first watch, which cannot open before that list has ended. */
  synchronized void recordFirstListEnd() {
    workedAt = ticker.read();
  }

  /** Records that a list or a watch could not be started, as when the API server is down. */
  synchronized void recordRefusal() {
    refusals++;
  }

  /** Whether requests repeatedly fail to start, so that no watch is opened. */
  synchronized boolean areRefusedRepeatedly() {
    return refusals >= MAX_FAILURES;
  }

  synchronized void recordOpen() {
    refusals = 0;
    openedAt = ticker.read();
    isOpen = true;
    hasDelivered = false;
  }

  synchronized void recordEvent() {
    hasDelivered = true;
  }

  /**
   * Records the end of the open watch.
   *
   * @param wasRejected true if the stream delivered an error; false if it ended or its connection
   *     broke
   */
  synchronized void recordEnd(boolean wasRejected) {
    Duration time = since(openedAt);
    boolean hasFailed = !hasDelivered && (wasRejected || time.compareTo(shortestWatch) < 0);
    boolean isFirstFailure = hasFailed && consecutiveFailures == 0;
    // The grace period starts at the first failure, because that watch counted as working so far.
    if (!hasFailed || isFirstFailure) {
      workedAt = ticker.read();
    }
    if (hasFailed) {
      consecutiveFailures = Math.min(consecutiveFailures + 1, MAX_FAILURES);
      probation = Comparators.min(time.multipliedBy(2).plus(shortestWatch), longestProbation);
    } else {
      consecutiveFailures = 0;
      probation = Duration.ZERO;
    }
    isOpen = false;
  }

  /** Whether a watch works now, or has worked within the grace period. */
  synchronized boolean isWatched(Duration grace) {
    boolean works = isOpen && (hasDelivered || since(openedAt).compareTo(probation) >= 0);
    return works || since(workedAt).compareTo(grace) < 0;
  }

  /** Whether neither a watch nor a list has worked for this long. */
  synchronized boolean isOutOfSyncFor(Duration time) {
    return !isWatched(time) && since(listedAt).compareTo(time) >= 0;
  }

  /** Whether the API server accepts watches, but the last one failed without an event. */
  synchronized boolean areAcceptedWatchesFailing() {
    return consecutiveFailures > 0 && refusals == 0;
  }

  private Duration since(long time) {
    return Duration.ofNanos(ticker.read() - time);
  }
}

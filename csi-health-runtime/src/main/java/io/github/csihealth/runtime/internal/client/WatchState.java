package io.github.csihealth.runtime.internal.client;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;

/**
 * Tracks whether the watches of a {@link ListWatcher} work. An open watch counts as working even if
 * it has delivered no event. But after a watch has failed without any event, the next counts only
 * once it delivers an event or a bookmark, or has been open twice as long. This class is
 * thread-safe.
 */
final class WatchState {
  /**
   * After this many consecutive failed watches, a successful list no longer counts as being in
   * sync.
   */
  private static final int MAX_FAILURES = 3;

  private final Ticker ticker;

  /** A watch that ends sooner than this without an event has failed, even if there was no error. */
  private final Duration shortest;

  private final Duration longestProbation;

  // These three times are readings of the ticker.
  @GuardedBy("this")
  private long openedAt;

  @GuardedBy("this")
  private long workedAt;

  @GuardedBy("this")
  private long listedAt;

  @GuardedBy("this")
  private boolean isOpen;

  @GuardedBy("this")
  private boolean hasDelivered;

  @GuardedBy("this")
  private boolean isRefused;

  @GuardedBy("this")
  private int consecutiveFailures;

  /** How long a watch without events must stay open to count as working. */
  @GuardedBy("this")
  private Duration probation = Duration.ZERO;

  WatchState(Ticker ticker, Duration shortest, Duration longestProbation) {
    this.ticker = ticker;
    this.shortest = shortest;
    this.longestProbation = longestProbation;
    workedAt = ticker.read();
    listedAt = workedAt;
  }

  /** Records that a list has completed, or has delivered a change. */
  synchronized void listed() {
    if (!keepFailing()) {
      listedAt = ticker.read();
    }
  }

  /** Whether watches repeatedly fail without an event, even after a relist. */
  synchronized boolean keepFailing() {
    return consecutiveFailures >= MAX_FAILURES;
  }

  /** Records the end of the first list, before which no watch was due. */
  synchronized void synced() {
    workedAt = ticker.read();
  }

  /** Records that a list or a watch could not be started, as when the API server is down. */
  synchronized void refused() {
    isRefused = true;
  }

  synchronized void opened() {
    isRefused = false;
    openedAt = ticker.read();
    isOpen = true;
    hasDelivered = false;
  }

  synchronized void delivered() {
    hasDelivered = true;
  }

  /**
   * Records the end of the open watch.
   *
   * @param wasRejected true if the stream delivered an error; false if it ended or its connection
   *     broke
   */
  synchronized void ended(boolean wasRejected) {
    Duration time = since(openedAt);
    boolean hasFailed = !hasDelivered && (wasRejected || time.compareTo(shortest) < 0);
    if (!hasFailed || consecutiveFailures == 0) {
      workedAt = ticker.read();
    }
    if (hasFailed) {
      consecutiveFailures = Math.min(consecutiveFailures + 1, MAX_FAILURES);
      probation = Comparators.min(time.multipliedBy(2).plus(shortest), longestProbation);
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
    return consecutiveFailures > 0 && !isRefused;
  }

  private Duration since(long time) {
    return Duration.ofNanos(ticker.read() - time);
  }
}

package io.github.csihealth.runtime.internal.client;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import java.time.Duration;

/**
 * Whether the watches of a {@link ListWatcher} work. An open watch may be silent, and so counts.
 * But after one that failed without delivering anything, the next must deliver an event or a
 * bookmark, or last twice as long. This class is thread-safe.
 */
final class WatchState {
  /** After this many in a row, lists no longer make up for watches. */
  private static final int MAX_FRUITLESS = 3;

  private final Ticker ticker;

  /** A watch that ends sooner has failed, even without an error. */
  private final Duration shortest;

  private final Duration longestProbation;

  // By the ticker.
  private long openedAt;
  private long workedAt;
  private long listedAt;

  private boolean isOpen;
  private boolean hasDelivered;
  private boolean isRefused;
  private int fruitlessInARow;

  /** How long a silent watch must be open until it counts. */
  private Duration probation = Duration.ZERO;

  WatchState(Ticker ticker, Duration shortest, Duration longestProbation) {
    this.ticker = ticker;
    this.shortest = shortest;
    this.longestProbation = longestProbation;
    workedAt = ticker.read();
    listedAt = workedAt;
  }

  /** Records that a list has ended, or has brought news. */
  synchronized void listed() {
    if (!keepFailing()) {
      listedAt = ticker.read();
    }
  }

  /** Whether watches end without an event again and again, even after a list. */
  synchronized boolean keepFailing() {
    return fruitlessInARow >= MAX_FRUITLESS;
  }

  /** Records the end of the first list, before which no watch was due. */
  synchronized void synced() {
    workedAt = ticker.read();
  }

  /** Records that a list or a watch did not begin, as when the API server is down. */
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
   * @param wasRejected whether its content was an error, unlike when its connection broke
   */
  synchronized void ended(boolean wasRejected) {
    Duration time = since(openedAt);
    boolean isFruitless = !hasDelivered && (wasRejected || time.compareTo(shortest) < 0);
    if (!isFruitless || fruitlessInARow == 0) {
      workedAt = ticker.read();
    }
    if (isFruitless) {
      fruitlessInARow = Math.min(fruitlessInARow + 1, MAX_FRUITLESS);
      probation = Comparators.min(time.multipliedBy(2).plus(shortest), longestProbation);
    } else {
      fruitlessInARow = 0;
      probation = Duration.ZERO;
    }
    isOpen = false;
  }

  /** Whether a watch works now, or did less than this time ago. */
  synchronized boolean isWatched(Duration grace) {
    boolean works = isOpen && (hasDelivered || since(openedAt).compareTo(probation) >= 0);
    return works || since(workedAt).compareTo(grace) < 0;
  }

  /** Whether neither a watch nor a list has worked for this long. */
  synchronized boolean isBlindFor(Duration time) {
    return !isWatched(time) && since(listedAt).compareTo(time) >= 0;
  }

  /** Whether the API server accepts watches, and the last one was of no use. */
  synchronized boolean areWatchesFruitless() {
    return fruitlessInARow > 0 && !isRefused;
  }

  private Duration since(long time) {
    return Duration.ofNanos(ticker.read() - time);
  }
}

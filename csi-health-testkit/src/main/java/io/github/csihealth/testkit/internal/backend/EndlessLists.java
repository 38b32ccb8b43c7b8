package io.github.csihealth.testkit.internal.backend;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import java.time.Duration;

/** Makes a few lists return the same {@code next_token} for ever. Thread-safe. */
public final class EndlessLists {
  static final String TOKEN = "endless";

  /** More than two, so that a controller that takes them for complete clears a volume. */
  private static final int LISTS = 3;

  private final Stopwatch sinceFirstPage = Stopwatch.createUnstarted();
  private Duration limit = Duration.ZERO;
  private boolean isActive;
  private int listsBegun;
  private boolean wasFollowedForEver;

  /** A list that is still followed after this time fails, or a stepped controller never returns. */
  public synchronized void begin(Duration limit) {
    this.limit = limit;
    isActive = true;
    listsBegun = 0;
    wasFollowedForEver = false;
  }

  public synchronized void end() {
    isActive = false;
  }

  public synchronized boolean haveEnded() {
    return !isActive;
  }

  public synchronized boolean wasFollowedForEver() {
    return wasFollowedForEver;
  }

  /** Whether the page for this {@code starting_token} is an empty one with {@link #TOKEN}. */
  synchronized boolean repeatsAfter(String token) {
    if (!isActive) {
      return false;
    }
    if (token.isEmpty()) {
      sinceFirstPage.reset().start();
      isActive = ++listsBegun <= LISTS;
      return isActive;
    }
    if (token.equals(TOKEN)
        && Duration.ofNanos(sinceFirstPage.elapsed(NANOSECONDS)).compareTo(limit) > 0) {
      wasFollowedForEver = true;
      isActive = false;
    }
    return isActive && token.equals(TOKEN);
  }
}

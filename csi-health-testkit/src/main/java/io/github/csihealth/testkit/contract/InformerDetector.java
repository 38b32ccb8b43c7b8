package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.apiserver.ApiRequest.ANY;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.stream.Stream;

/** Finds out whether a controller has an informer, which needs real time even if it is stepped. */
final class InformerDetector {
  /**
   * A controller that lists a resource more often than this has no informer. An informer lists
   * once, and checks at startup may add a few lists.
   */
  private static final int MAX_LISTS_BEFORE_WATCH = 3;

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);

  private final InMemoryApiServer server;
  private final Duration timeout;

  /**
   * The time spent in all waits together, so a controller without an informer costs one timeout at
   * most.
   */
  private final Stopwatch waited = Stopwatch.createUnstarted();

  /** Caches a watch that was seen, because the server forgets its requests after each history. */
  private boolean hasWatched;

  InformerDetector(InMemoryApiServer server, Duration timeout) {
    this.server = server;
    this.timeout = timeout;
  }

  /** Whether the server has recorded a watch, now or at an earlier call. */
  boolean hasWatched() {
    hasWatched = hasWatched || server.requestCount("watch", ANY, ANY) > 0;
    return hasWatched;
  }

  /** Gives an informer time to connect, unless the controller evidently lists instead. */
  void awaitFirstWatch() throws InterruptedException {
    waited.start();
    try {
      while (!hasWatched()
          && !keepsListing()
          && waited.elapsed(MILLISECONDS) < timeout.toMillis()) {
        Thread.sleep(CHECK_INTERVAL);
      }
    } finally {
      waited.stop();
    }
  }

  private boolean keepsListing() {
    return Stream.of(TestClaim.PVC_RESOURCE, TestClaim.PV_RESOURCE)
        .anyMatch(resource -> server.requestCount("list", resource, ANY) > MAX_LISTS_BEFORE_WATCH);
  }
}

package io.github.csihealth.testkit.internal.backend;

import static io.github.csihealth.testkit.internal.backend.InjectedErrors.injected;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;

/**
 * Makes a few lists return empty pages with the same {@code next_token} for ever. It is
 * thread-safe: the test thread begins and ends the fault, and gRPC threads request the pages.
 */
public final class EndlessLists {
  private static final String TOKEN = "endless";

  /**
   * How many lists are endless. There are more than two, so that a controller that mistakes them
   * for complete lists clears the health of a volume, and fails the test.
   */
  private static final int LISTS = 3;

  private final Stopwatch sinceFirstPage = Stopwatch.createUnstarted();
  private Duration limit = Duration.ZERO;
  private boolean isActive;
  private int listsBegun;
  private boolean wasFollowedForEver;

  /**
   * Makes the next lists endless.
   *
   * @param limit how long a controller may follow one list. Then the list fails, so that the
   *     controller's poll returns to the test
   */
  synchronized void begin(Duration limit) {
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

  /** Whether the controller has followed a list for longer than the limit. */
  public synchronized boolean wasFollowedForEver() {
    return wasFollowedForEver;
  }

  /**
   * Serves a page of an endless list. Once the fault has ended, the endless token fails the RPC.
   *
   * @return empty if the request belongs to a list that is not endless
   */
  synchronized Optional<ControllerListVolumeHealthResponse> servePage(String token) {
    if (isActive) {
      recordRequest(token);
    }
    if (isActive && (token.isEmpty() || token.equals(TOKEN))) {
      return Optional.of(FakeDriver.page(TOKEN));
    }
    if (token.equals(TOKEN)) {
      throw injected(Status.INTERNAL);
    }
    return Optional.empty();
  }

  /**
   * Ends the fault when the controller begins one list too many, or follows a list for too long.
   */
  private void recordRequest(String token) {
    if (token.isEmpty()) {
      sinceFirstPage.reset().start();
      listsBegun++;
      isActive = listsBegun <= LISTS;
    } else if (token.equals(TOKEN) && hasExceededLimit()) {
      wasFollowedForEver = true;
      isActive = false;
    }
  }

  private boolean hasExceededLimit() {
    return Duration.ofNanos(sinceFirstPage.elapsed(NANOSECONDS)).compareTo(limit) > 0;
  }
}

package io.github.csihealth.runtime.internal.client;

import com.google.common.base.Stopwatch;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.supervision.Durations;
import java.time.Duration;

/**
 * Tells which errors at startup are worth waiting out. An API server that has just started responds
 * with 403 until it has loaded its RBAC rules.
 */
public final class StartupRetries {
  private static final Duration RBAC_LOADING = Duration.ofSeconds(10);

  private final Stopwatch sinceFirstRejection = Stopwatch.createUnstarted();
  private boolean hasSeenOutage;

  public boolean shouldRetry(ApiException error) {
    if (error.isRetryable()) {
      hasSeenOutage |= error.status() != 429;
      sinceFirstRejection.reset();
      return true;
    }
    if (!sinceFirstRejection.isRunning()) {
      sinceFirstRejection.start();
    }
    return hasSeenOutage
        && error.status() == 403
        && Durations.elapsed(sinceFirstRejection).compareTo(RBAC_LOADING) < 0;
  }

  /** Whether the API server was down, so that its answers about permissions may be premature. */
  public boolean hasSeenOutage() {
    return hasSeenOutage;
  }
}

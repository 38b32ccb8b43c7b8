package io.github.csihealth.runtime.internal.client;

import com.google.common.base.Stopwatch;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.supervision.Durations;
import java.time.Duration;

/**
 * Decides which errors to retry at startup. Besides the usual retryable errors, it retries a 403
 * for a short time after an outage, because an API server that has just started responds with 403
 * until it has loaded its RBAC rules. Only one thread may use an instance.
 */
public final class StartupRetries {
  private static final Duration RBAC_LOADING_TIME = Duration.ofSeconds(10);

  /** The time since the first non-retryable error. Each retryable error stops and resets it. */
  private final Stopwatch sinceNonRetryable = Stopwatch.createUnstarted();

  private boolean hasSeenOutage;

  /** Records the error, and returns whether the request should be retried. */
  public boolean tryAcquireRetry(ApiException error) {
    if (error.isRetryable()) {
      boolean isThrottled = error.status() == 429;
      hasSeenOutage |= !isThrottled;
      sinceNonRetryable.reset();
      return true;
    }
    if (!sinceNonRetryable.isRunning()) {
      sinceNonRetryable.start();
    }
    return hasSeenOutage
        && error.status() == 403
        && Durations.elapsed(sinceNonRetryable).compareTo(RBAC_LOADING_TIME) < 0;
  }

  /** Whether the API server was down, so that it may not have loaded its RBAC rules yet. */
  public boolean hasSeenOutage() {
    return hasSeenOutage;
  }
}

package io.github.csihealth.runtime.internal.client;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** How long the adapters of the Kubernetes clients wait. */
public final class Timeouts {
  /** The timeout for a whole request, other than a list or a watch. */
  public static final Duration REQUEST = Duration.ofSeconds(10);

  /** How long to wait for the response to a list or a watch to begin. */
  public static final Duration STREAM = Duration.ofSeconds(30);

  private Timeouts() {}

  public static IOException noResponseWithin(Duration timeout) {
    return new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
  }
}

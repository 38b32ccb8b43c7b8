package io.github.csihealth.runtime.internal.client;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** How long the adapters of the Kubernetes clients wait. */
public final class Timeouts {
  public static final Duration REQUEST = Duration.ofSeconds(10);

  /** Until the response to a list or a watch begins. */
  public static final Duration STREAM = Duration.ofSeconds(30);

  private Timeouts() {}

  public static IOException noResponseWithin(Duration timeout) {
    return new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
  }
}

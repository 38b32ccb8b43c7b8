package io.github.csihealth.runtime;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;

/** How long the adapters of the Kubernetes clients wait. */
final class Timeouts {
  static final Duration REQUEST = Duration.ofSeconds(10);

  /** Until the response to a list or a watch begins. */
  static final Duration STREAM = Duration.ofSeconds(30);

  private Timeouts() {}

  static IOException noResponseWithin(Duration timeout) {
    return new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
  }
}

package io.github.csihealth.testkit.apiserver;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.testkit.internal.apiserver.http.FaultSpec;
import io.github.csihealth.testkit.internal.apiserver.http.FaultSpec.Kind;
import java.time.Duration;
import java.util.Objects;

/**
 * A failure that an {@link InMemoryApiServer} injects into a request: an error status, a dropped
 * connection, a hang, or a lost or delayed response. Pass it to {@link InMemoryApiServer#failNext}.
 * Instances are immutable.
 *
 * <pre>{@code
 * try (var server = InMemoryApiServer.start()) {
 *   var statusPatches = ApiRequest.matching("patch", "persistentvolumeclaims", "status");
 *   server.failNext(2, statusPatches, Fault.status(429, "TooManyRequests").withRetryAfter(1));
 *   // Run your controller. Its first two status patches are throttled.
 *   assertEquals(List.of(), server.unusedFaults());
 * }
 * }</pre>
 *
 * <p>With {@link #answerLost} and {@link #delay(Duration)}, the server executes the request. With
 * the other faults, it reads and writes nothing.
 */
@CheckReturnValue
public final class Fault {
  private final FaultSpec spec;

  private Fault(FaultSpec spec) {
    this.spec = spec;
  }

  /**
   * Returns a fault that responds with an HTTP error, without executing the request.
   *
   * @param code the HTTP status code, from 400 to 599
   * @param reason the {@code reason} of the Kubernetes Status in the body, such as {@code Conflict}
   * @throws IllegalArgumentException if the code is out of range
   */
  public static Fault status(int code, String reason) {
    if (code < 400 || code > 599) {
      throw new IllegalArgumentException("code must be from 400 to 599: " + code);
    }
    return new Fault(FaultSpec.status(code, Objects.requireNonNull(reason)));
  }

  /** Returns a fault that closes the connection without executing the request or responding. */
  public static Fault cut() {
    return new Fault(FaultSpec.of(Kind.CUT));
  }

  /**
   * Returns a fault that executes the request, then closes the connection without responding. Use
   * it to test a write that succeeds although the client sees an error.
   */
  public static Fault answerLost() {
    return new Fault(FaultSpec.of(Kind.ANSWER_LOST));
  }

  /**
   * Returns a fault that holds the connection open until the server closes, without executing the
   * request or responding. Use it to test a client's timeout.
   */
  public static Fault hang() {
    return new Fault(FaultSpec.of(Kind.HANG));
  }

  /**
   * Returns a fault that executes the request immediately, but delays the response. If the server
   * closes first, no response is sent.
   *
   * @param delay the delay in real time, regardless of the server's clock
   */
  public static Fault delay(Duration delay) {
    return new Fault(FaultSpec.delayed(delay));
  }

  /**
   * Returns a copy of this {@link #status} fault that also sends a {@code Retry-After} header.
   *
   * @param seconds the value of the header, at least 1
   * @throws IllegalArgumentException if this is not a {@code status} fault, or {@code seconds} is
   *     less than 1
   */
  public Fault withRetryAfter(int seconds) {
    if (spec.kind() != Kind.STATUS) {
      throw new IllegalArgumentException("Retry-After requires a fault created with status(…)");
    }
    if (seconds < 1) {
      throw new IllegalArgumentException("seconds must be at least 1: " + seconds);
    }
    return new Fault(spec.withRetryAfter(seconds));
  }

  /**
   * Returns a copy of this {@link #status} fault with the given {@code message} in the response
   * body. The default is "injected fault". Other kinds of fault ignore the message.
   */
  public Fault withMessage(String text) {
    return new Fault(spec.withMessage(text));
  }

  FaultSpec spec() {
    return spec;
  }

  @Override
  public String toString() {
    return spec.toString();
  }
}

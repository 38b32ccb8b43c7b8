package io.github.csihealth.testkit.internal.apiserver.http;

import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import java.time.Duration;

/**
 * What an injected fault does to a request. Only {@link Kind#STATUS} uses the code, the reason, the
 * message and {@code retryAfterSeconds}, and only {@link Kind#DELAY} uses the delay.
 */
public record FaultSpec(
    Kind kind, int code, String reason, String message, int retryAfterSeconds, Duration delay) {
  private static final int NO_RETRY_AFTER = 0;

  public enum Kind {
    /** Responds with an error, without executing the request. */
    STATUS,
    /** Closes the connection, without executing the request. */
    CUT,
    /** Executes the request, and closes the connection without responding. */
    ANSWER_LOST,
    /** Keeps the connection open, without executing the request or responding. */
    HANG,
    /** Executes the request, and responds after the delay. */
    DELAY
  }

  /** Returns a fault of a kind that has no parameters. */
  public static FaultSpec of(Kind kind) {
    return withoutStatus(kind, Duration.ZERO);
  }

  public static FaultSpec status(int code, String reason) {
    return new FaultSpec(
        Kind.STATUS, code, reason, "injected fault", NO_RETRY_AFTER, Duration.ZERO);
  }

  public static FaultSpec delayed(Duration delay) {
    return withoutStatus(Kind.DELAY, delay);
  }

  private static FaultSpec withoutStatus(Kind kind, Duration delay) {
    return new FaultSpec(
        kind, /* code= */ 0, /* reason= */ "", /* message= */ "", NO_RETRY_AFTER, delay);
  }

  public FaultSpec withRetryAfter(int seconds) {
    return new FaultSpec(kind, code, reason, message, seconds, delay);
  }

  public FaultSpec withMessage(String text) {
    return new FaultSpec(kind, code, reason, text, retryAfterSeconds, delay);
  }

  ApiException toException() {
    ApiException exception = ApiException.of(code, reason, message);
    return retryAfterSeconds == NO_RETRY_AFTER
        ? exception
        : exception.withRetryAfter(retryAfterSeconds);
  }

  @Override
  public String toString() {
    return kind == Kind.STATUS ? code + " " + reason : kind.name();
  }
}

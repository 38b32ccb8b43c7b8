package io.github.csihealth.testkit.internal.apiserver.http;

import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import java.time.Duration;

/** What an injected fault does to a request. */
public record FaultSpec(
    Kind kind, int code, String reason, String message, int retryAfterSeconds, Duration delay) {

  public enum Kind {
    STATUS,
    CUT,
    ANSWER_LOST,
    HANG,
    DELAY
  }

  public static FaultSpec of(Kind kind) {
    return new FaultSpec(kind, 0, "", "", 0, Duration.ZERO);
  }

  public static FaultSpec status(int code, String reason) {
    return new FaultSpec(Kind.STATUS, code, reason, "injected fault", 0, Duration.ZERO);
  }

  public static FaultSpec delayed(Duration delay) {
    return new FaultSpec(Kind.DELAY, 0, "", "", 0, delay);
  }

  public FaultSpec withRetryAfter(int seconds) {
    return new FaultSpec(kind, code, reason, message, seconds, delay);
  }

  public FaultSpec withMessage(String text) {
    return new FaultSpec(kind, code, reason, text, retryAfterSeconds, delay);
  }

  ApiException toException() {
    ApiException exception = ApiException.of(code, reason, message);
    return retryAfterSeconds == 0 ? exception : exception.withRetryAfter(retryAfterSeconds);
  }

  @Override
  public String toString() {
    return kind == Kind.STATUS ? code + " " + reason : kind.name();
  }
}

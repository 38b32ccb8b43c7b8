package io.github.csihealth.testkit.apiserver;

import java.time.Duration;

/** What an injected fault does to a request. */
record FaultSpec(
    Kind kind, int code, String reason, String message, int retryAfterSeconds, Duration delay) {

  enum Kind {
    STATUS,
    CUT,
    ANSWER_LOST,
    HANG,
    DELAY
  }

  static FaultSpec of(Kind kind) {
    return new FaultSpec(kind, 0, "", "", 0, Duration.ZERO);
  }

  static FaultSpec status(int code, String reason) {
    return new FaultSpec(Kind.STATUS, code, reason, "injected fault", 0, Duration.ZERO);
  }

  static FaultSpec delayed(Duration delay) {
    return new FaultSpec(Kind.DELAY, 0, "", "", 0, delay);
  }

  FaultSpec withRetryAfter(int seconds) {
    return new FaultSpec(kind, code, reason, message, seconds, delay);
  }

  FaultSpec withMessage(String text) {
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

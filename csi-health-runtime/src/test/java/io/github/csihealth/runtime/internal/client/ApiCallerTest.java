package io.github.csihealth.runtime.internal.client;

import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class ApiCallerTest {
  private static final String WATCH = ApiPaths.VOLUMES + "?watch=true";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final ApiCaller api = TestCallers.of(server.url());

  @Test
  void aRejectedStreamThrowsWithItsRetryAfter() {
    server.failNext(1, request -> true, Fault.status(429, "Busy").withRetryAfter(7));
    assertThatThrownBy(() -> api.stream(WATCH, Duration.ofMinutes(1), Duration.ofMinutes(1)))
        .isInstanceOfSatisfying(ApiException.class, e -> assertThat(e.retryAfter()).hasSeconds(7));
  }

  @Test
  void aSilentStreamTimesOut() throws Exception {
    try (var body =
        api.stream(
            WATCH,
            /* idleLimit= */ Duration.ofMillis(100),
            /* pingedIdleLimit= */ Duration.ofHours(1))) {
      assertThatThrownBy(body::read).isInstanceOf(SocketTimeoutException.class);
    }
  }

  /** A stream's idle check must stay scheduled if it runs while nobody reads that stream. */
  @Test
  void aStreamThatTurnsSilentTimesOutAfterAPauseBetweenTwoReads() throws Exception {
    Duration limit = Duration.ofMillis(100);
    try (var paused = api.stream(WATCH, limit, limit);
        var other = api.stream(WATCH, limit, limit)) {
      // One thread checks all streams, so it checks the first while this read waits.
      eventuallyReturns("the other stream ends", () -> assertTimesOut(other));

      eventuallyReturns("the paused stream ends", () -> assertTimesOut(paused));
    }
  }

  private static void assertTimesOut(InputStream body) {
    assertThatThrownBy(body::read).isInstanceOf(SocketTimeoutException.class);
  }
}

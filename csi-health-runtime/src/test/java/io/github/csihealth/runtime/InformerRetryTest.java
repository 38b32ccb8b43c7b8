package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.InformerFixture.LIST_VOLUMES;
import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which rejected requests an informer retries, and when. */
@Timeout(600)
class InformerRetryTest {
  private static final int PAGE_SIZE = 500;

  @AutoClose private final InformerFixture fixture = new InformerFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final List<String> events = fixture.events();

  @ParameterizedTest
  @ValueSource(ints = {400, 401, 403, 404})
  void aRejectedFirstListIsNotRetried(int status) {
    server.failNext(1, LIST_VOLUMES, Fault.status(status, "Rejected"));
    try (var volumes = fixture.builder(ApiPaths.VOLUMES).build()) {
      assertThatThrownBy(volumes::start)
          .isInstanceOfSatisfying(
              ApiException.class, e -> assertThat(e.status()).isEqualTo(status));
    }
  }

  @ParameterizedTest
  @CsvSource({
    // verb, status
    "list, 429",
    "list, 503",
    "watch, 429",
    "watch, 503"
  })
  void retryAfterIsWaitedFor(String verb, int status) throws Exception {
    var times = new CopyOnWriteArrayList<Long>();
    KubernetesApi api = Clients.plain(server.url());
    KubernetesApi timed =
        new StreamInterceptor(
            api,
            path -> {
              String requested = isWatch(path) ? "watch" : "list";
              if (requested.equals(verb)) {
                times.add(System.nanoTime());
              }
              return api.stream(path);
            });
    server.failNext(
        1,
        ApiRequest.matching(verb, "persistentvolumes", ""),
        Fault.status(status, "Busy").withRetryAfter(1));
    try (var volumes =
        fixture
            .builder(timed, ApiPaths.VOLUMES)
            .timing(/* firstRetry= */ Duration.ofMillis(1), /* idleLimit= */ Duration.ofMinutes(5))
            .build()) {
      volumes.start();
      eventually("a retry", () -> times.size() == 2);
    }
    assertThat(Duration.ofNanos(times.get(1) - times.get(0)))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void aThrottledPageDoesNotRestartItsList() throws Exception {
    IntStream.range(0, PAGE_SIZE + 1).forEach(i -> fixture.createClaim("data-" + i));
    server.clearRequests();
    server.failNext(2, request -> request.query().contains("continue="), Fault.status(429, "Busy"));
    fixture.builder(ApiPaths.CLAIMS).build().list();
    assertThat(events).hasSize(PAGE_SIZE + 1).doesNotHaveDuplicates();
    assertThat(server.requestCount("list", "persistentvolumeclaims", ""))
        .as("the first page once, and the second three times")
        .isEqualTo(4);
  }

  /** A single list is {@link Informer#list}, which no watch follows. */
  @ParameterizedTest
  @CsvSource({
    // retryAfterSeconds, attempts
    "0, 10", // Without a Retry-After header, it gives up after ten attempts.
    "61, 1" // It does not wait for more than a minute.
  })
  void aSingleListGivesUpOnAServerThatStaysBusy(int retryAfterSeconds, int attempts) {
    Fault busy = Fault.status(429, "Busy");
    server.failNext(
        Integer.MAX_VALUE,
        LIST_VOLUMES,
        retryAfterSeconds == 0 ? busy : busy.withRetryAfter(retryAfterSeconds));
    assertThatThrownBy(fixture.builder(ApiPaths.VOLUMES).build()::list)
        .hasMessageStartingWith("429 ");
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(attempts);
  }

  @ParameterizedTest
  @CsvSource({
    // seconds, waits
    "60, true",
    "61, false"
  })
  void aSingleListWaitsForARetryAfterOfUpToAMinute(int seconds, boolean waits) {
    server.failNext(1, LIST_VOLUMES, Fault.status(429, "Busy").withRetryAfter(seconds));
    Informer volumes = fixture.builder(ApiPaths.VOLUMES).build();
    var list =
        new FutureTask<Void>(() -> {
          volumes.list();
          return null;
        });
    new Thread(list).start();

    eventually("the response is read", () -> list.isDone() || !log.lines().isEmpty());
    list.cancel(/* mayInterruptIfRunning= */ true);

    assertThat(log.has("throttles requests for persistentvolumes; retrying")).isEqualTo(waits);
  }
}

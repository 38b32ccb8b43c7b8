package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.runtime.StreamInterceptor.response;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An informer lists once after an outage, because etcd may have been restored meanwhile. */
@Timeout(600)
class RelistTest {
  private static final String EMPTY_LIST =
      "{\"metadata\": {\"resourceVersion\": \"7\"}, \"items\": []}";

  /** The outcomes of the next requests. All later requests succeed. */
  private final Queue<String> outcomes = new ConcurrentLinkedQueue<>();

  private final AtomicInteger lists = new AtomicInteger();

  /**
   * A script has the outcome of each request, beginning with the first list: a status code, "down"
   * for a refused connection, or "busy" for a 503 with Retry-After. An outage is three failures in
   * a row, not counting throttling. After it, the first 200 answers a watch, which the informer
   * drops, and the second 200 answers the relist.
   */
  @ParameterizedTest
  @CsvSource({
    // script, relists
    "200 down down, 0",
    "200 down down down, 1",
    "200 502 503 500, 1",
    "200 down down down down down down down, 1",
    "200 down down 200 down down, 0",
    "200 down down down 200 200 200 down down down, 2",
    // The second outage hits the relist itself, so that one list covers both.
    "200 down down down 200 down down down, 1",
    "down down down, 0", // The first list needs no relist.
    "200 429 429 429 429, 0",
    "200 busy busy busy, 0",
    "200 429 429 down, 0",
    "200 down down 429 down 429, 1"
  })
  void onlyAnOutageCausesARelist(String script, int relists) throws Exception {
    outcomes.addAll(List.of(script.split(" ")));
    // The test waits for these too, which leaves time for a relist after the script.
    outcomes.addAll(List.of("200", "200", "200", "200"));
    KubernetesApi api = StreamInterceptor.withoutServer(this::respond);

    try (var informer =
        Informer.builder(api, ApiPaths.CLAIMS)
            .supervisor(new Supervisor(new RecordingLogger(), NEVER))
            .timing(/* firstRetry= */ Duration.ofMillis(1), /* idleLimit= */ NEVER)
            .build()) {
      informer.start();
      eventually("all requests are made", outcomes::isEmpty);
    }

    assertThat(lists).as("the first list and the relists").hasValue(1 + relists);
  }

  private StreamingResponse respond(String path) throws IOException {
    String outcome = outcomes.isEmpty() ? "200" : outcomes.remove();
    if (outcome.equals("down")) {
      throw new ConnectException();
    }
    if (outcome.equals("busy")) {
      var retryAfter = Map.of("Retry-After", List.of("1"));
      return new StreamingResponse(
          503, retryAfter, InputStream.nullInputStream(), () -> {}, /* isPinged= */ false);
    }
    if (outcome.equals("200") && !isWatch(path)) {
      lists.incrementAndGet();
      return response(200, EMPTY_LIST);
    }
    return response(Integer.parseInt(outcome), "");
  }
}

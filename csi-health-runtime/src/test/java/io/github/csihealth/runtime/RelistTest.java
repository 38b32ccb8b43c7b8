package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.ByteArrayInputStream;
import java.io.IOException;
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

  @ParameterizedTest
  @CsvSource({
    "200 down down, 0",
    "200 down down down, 1",
    "200 502 503 500, 1",
    "200 down down down down down down down, 1",
    "200 down down 200 down down, 0",
    "200 down down down 200 200 200 down down down, 2",
    "200 down down down 200 down down down, 1",
    "down down down, 0",
    "200 429 429 429 429, 0",
    "200 busy busy busy, 0",
    "200 429 429 down, 0",
    "200 down down 429 down 429, 1"
  })
  void onlyAnOutageCausesARelist(String script, int relists) throws Exception {
    outcomes.addAll(List.of((script + " 200 200 200 200").split(" ")));
    var api = new StreamInterceptor(Clients.plain("http://127.0.0.1"), this::respond);

    try (var informer =
        Informer.builder(api, ApiCaller.CLAIMS)
            .supervisor(new Supervisor(new RecordingLogger(), NEVER))
            .timing(Duration.ofMillis(1), NEVER)
            .build()) {
      informer.start();
      eventually("all requests are made", outcomes::isEmpty);
    }

    assertThat(lists).hasValue(1 + relists);
  }

  private StreamingResponse respond(String path) throws IOException {
    String outcome = outcomes.isEmpty() ? "200" : outcomes.remove();
    if (outcome.equals("down")) {
      throw new ConnectException();
    }
    if (outcome.equals("busy")) {
      return response(503, Map.of("Retry-After", List.of("1")), "");
    }
    if (outcome.equals("200") && !path.contains("watch=true")) {
      lists.incrementAndGet();
      return response(200, Map.of(), EMPTY_LIST);
    }
    return response(Integer.parseInt(outcome), Map.of(), "");
  }

  private static StreamingResponse response(
      int status, Map<String, List<String>> headers, String body) {
    var stream = new ByteArrayInputStream(body.getBytes(UTF_8));
    return new StreamingResponse(status, headers, stream, () -> {}, false);
  }
}

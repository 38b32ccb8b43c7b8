package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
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
        Informer.builder(api, ApiPaths.CLAIMS)
            .supervisor(new Supervisor(new RecordingLogger(), NEVER))
            .timing(Duration.ofMillis(1), NEVER)
            .build()) {
      informer.start();
      eventually("all requests are made", outcomes::isEmpty);
    }

    assertThat(lists).hasValue(1 + relists);
  }

  /** Apache HttpClient closes a response by reading it to its end, unless it was aborted. */
  @ParameterizedTest
  @CsvSource({"3, ''", "0, garbage in the stream", "0, '{\"type\": \"OTHER\"}'"})
  void aWatchThatIsLeftEarlyIsAborted(int refusals, String content) throws Exception {
    outcomes.add("200");
    outcomes.addAll(Collections.nCopies(refusals, "down"));
    var calls = new CopyOnWriteArrayList<String>();
    var liveWatch =
        new ByteArrayInputStream(content.getBytes(UTF_8)) {
          @Override
          public void close() throws IOException {
            calls.add("close");
            throw new IOException("the request was aborted");
          }
        };
    StreamInterceptor.Streams streams =
        path ->
            outcomes.isEmpty() && calls.isEmpty()
                ? new StreamingResponse(200, Map.of(), liveWatch, () -> calls.add("abort"), false)
                : respond(path);
    var log = new RecordingLogger();

    try (var informer =
        Informer.builder(
                new StreamInterceptor(Clients.plain("http://127.0.0.1"), streams), ApiPaths.CLAIMS)
            .supervisor(new Supervisor(log, NEVER))
            .timing(Duration.ofMillis(1), NEVER)
            .build()) {
      informer.start();
      eventually("it lists again", () -> lists.get() > 1);
    }

    assertThat(calls).containsExactly("abort", "close");
    assertThat(log.has("was aborted")).isFalse();
  }

  @Test
  void aWatchThatHasEndedKeepsItsConnection() throws Exception {
    var watches = new AtomicInteger();
    var aborts = new AtomicInteger();
    StreamInterceptor.Streams streams =
        path -> {
          if (!path.contains("watch=true")) {
            return respond(path);
          }
          watches.incrementAndGet();
          var ended = InputStream.nullInputStream();
          return new StreamingResponse(200, Map.of(), ended, aborts::incrementAndGet, false);
        };

    try (var informer =
        Informer.builder(
                new StreamInterceptor(Clients.plain("http://127.0.0.1"), streams), ApiPaths.CLAIMS)
            .timing(Duration.ofMillis(1), NEVER)
            .build()) {
      informer.start();
      eventually("it watches again", () -> watches.get() > 1);
      assertThat(aborts).hasValue(0);
    }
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

package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.StreamInterceptor.isWatch;
import static io.github.csihealth.runtime.StreamInterceptor.response;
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
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Apache HttpClient closes a response by reading it to its end, unless it was aborted. So an
 * informer aborts a watch that it leaves early, and no other.
 */
@Timeout(600)
class WatchAbortTest {
  private static final String EMPTY_LIST =
      "{\"metadata\": {\"resourceVersion\": \"7\"}, \"items\": []}";

  private final RecordingLogger log = new RecordingLogger();
  private final AtomicInteger lists = new AtomicInteger();
  private final AtomicInteger watches = new AtomicInteger();

  /**
   * The informer leaves a watch in order to list again: after an outage, or an unreadable event.
   */
  @ParameterizedTest
  @CsvSource({
    // refusedWatches, content
    "3, ''", // Three failures in a row are an outage.
    "0, garbage in the stream",
    "0, '{\"type\": \"OTHER\"}'"
  })
  void aWatchThatIsLeftEarlyIsAborted(int refusedWatches, String content) throws Exception {
    var calls = new CopyOnWriteArrayList<String>();
    var body =
        new ByteArrayInputStream(content.getBytes(UTF_8)) {
          @Override
          public void close() throws IOException {
            calls.add("close");
            throw new IOException("the request was aborted");
          }
        };
    var firstOpenWatch =
        new StreamingResponse(200, Map.of(), body, () -> calls.add("abort"), /* isPinged= */ false);
    StreamInterceptor.Streams openWatch =
        path -> {
          if (watches.incrementAndGet() <= refusedWatches) {
            throw new ConnectException();
          }
          boolean isFirstOpenWatch = calls.isEmpty(); // Leaving that watch adds to the calls.
          return isFirstOpenWatch ? firstOpenWatch : response(200, "");
        };

    try (var informer = informerWith(openWatch)) {
      informer.start();
      eventually("it lists again", () -> lists.get() > 1);
    }

    assertThat(calls).containsExactly("abort", "close");
    assertThat(log.has("was aborted")).as("the exception of close() is logged").isFalse();
  }

  @Test
  void aWatchThatHasEndedKeepsItsConnection() throws Exception {
    var aborts = new AtomicInteger();
    StreamInterceptor.Streams openWatch =
        path -> {
          watches.incrementAndGet();
          var ended = InputStream.nullInputStream();
          return new StreamingResponse(
              200, Map.of(), ended, aborts::incrementAndGet, /* isPinged= */ false);
        };

    try (var informer = informerWith(openWatch)) {
      informer.start();
      eventually("it watches again", () -> watches.get() > 1);
      assertThat(aborts).hasValue(0);
    }
  }

  private Informer informerWith(StreamInterceptor.Streams openWatch) {
    KubernetesApi api =
        StreamInterceptor.withoutServer(path -> {
          if (isWatch(path)) {
            return openWatch.open(path);
          }
          lists.incrementAndGet();
          return response(200, EMPTY_LIST);
        });
    return Informer.builder(api, ApiPaths.CLAIMS)
        .supervisor(new Supervisor(log, NEVER))
        .timing(/* firstRetry= */ Duration.ofMillis(1), /* idleLimit= */ NEVER)
        .build();
  }
}

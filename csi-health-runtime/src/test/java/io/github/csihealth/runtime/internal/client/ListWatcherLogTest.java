package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
class ListWatcherLogTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @ParameterizedTest
  @ValueSource(ints = {429, 500})
  void anOutageFromTheStartIsAFewLinesHoweverItsErrorsVary(int status) throws Exception {
    for (int id = 0; id < 9; id++) {
      server.failNext(1, request -> true, Fault.status(status, "Error").withMessage("id " + id));
    }
    server.failNext(1, request -> true, Fault.status(502, "Error").withMessage("another kind"));
    var log = new RecordingLogger();
    try (ListWatcher watcher =
        ListWatcher.builder(ApiPaths.CLAIMS)
            .timing(/* firstRetry= */ Duration.ofMillis(1), /* idleLimit= */ Duration.ofMinutes(1))
            .build(
                TestCallers.of(server.url()),
                new Supervisor(log, Supervisor.DEFAULT_STALL_TIMEOUT))) {
      watcher.start();
    }
    assertThat(log.lines())
        .as("a burst of three, and the other kind")
        .hasSize(4)
        .last()
        .asString()
        .contains("another kind");
  }
}

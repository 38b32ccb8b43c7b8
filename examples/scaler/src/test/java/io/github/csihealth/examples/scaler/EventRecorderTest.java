package io.github.csihealth.examples.scaler;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
@Isolated("It reads all that is logged.")
class EventRecorderTest {

  private static final int ONCE = 1;
  private static final int ALWAYS = Integer.MAX_VALUE;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose private final KubernetesClient client = TestServer.client(server.kubeconfig());
  private final EventRecorder recorder = new EventRecorder(client);

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 422, 500})
  void eventsThatAlwaysFailDoNotDelayANewOne(int code) {
    for (String set : List.of("bad-1", "bad-2")) {
      rejectEvents(ALWAYS, set, code);
      recordEventFor(set);
      flushAndGetLog();
    }
    recordEventFor("good");
    flushAndGetLog();
    assertThat(setsWithEvents()).containsExactly("good");
  }

  @Test
  void failedEventsTakeTurns() {
    rejectEvents(ALWAYS, "bad", 400);
    rejectEvents(ONCE, "unlucky", 500);
    recordEventFor("bad");
    recordEventFor("unlucky");
    // A flush ends at its first failure, so four flushes try each Event twice.
    for (int i = 0; i < 4; i++) {
      flushAndGetLog();
    }
    assertThat(setsWithEvents()).containsExactly("unlucky");
  }

  @Test
  void aFailingNamespaceCostsOneRequestPerFlushAndEachEventIsLoggedAtOnce() {
    rejectEvents(ALWAYS, "db-", 403);
    List.of("db-1", "db-2", "db-3").forEach(this::recordEventFor);
    assertThat(flushAndGetLog()).contains("shop/db-1 ", "shop/db-2 ", "shop/db-3 ");
    // The next flush tries the next Event, and logs only its failure.
    assertThat(flushAndGetLog()).contains("shop/db-2 ").doesNotContain("shop/db-1 ", "shop/db-3 ");
    assertThat(server.requestCount("create", "events", "")).isEqualTo(2);

    server.clearFaults();
    flushAndGetLog();
    assertThat(setsWithEvents()).containsExactlyInAnyOrder("db-1", "db-2", "db-3");
  }

  @Test
  void anEventInADeletedNamespaceIsLoggedAndDropped() {
    rejectEvents(ONCE, "db-1", 404);
    recordEventFor("db-1");
    assertThat(flushAndGetLog()).contains("shop/db-1 ScaledDown");
    flushAndGetLog();
    assertThat(setsWithEvents()).isEmpty();
  }

  @Test
  void aRepeatedEventIsNotLogged() {
    recordEventFor("db-1");
    flushAndGetLog();
    recordEventFor("db-1");
    assertThat(flushAndGetLog()).isEmpty();
  }

  private void rejectEvents(int times, String setPrefix, int code) {
    server.failNext(
        times, request -> request.body().contains(setPrefix), Fault.status(code, "Failed"));
  }

  private void recordEventFor(String name) {
    var set =
        new StatefulSetBuilder()
            .withNewMetadata()
            .withNamespace("shop")
            .withName(name)
            .withUid(name)
            .withGeneration(1L)
            .endMetadata()
            .build();
    recorder.record(set, "ScaledDown", "a volume is inaccessible", Instant.EPOCH);
  }

  private String flushAndGetLog() {
    PrintStream before = System.err;
    var log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      recorder.flush();
    } finally {
      System.setErr(before);
    }
    return log.toString(UTF_8);
  }

  private List<String> setsWithEvents() {
    return client.v1().events().inNamespace("shop").list().getItems().stream()
        .map(event -> event.getInvolvedObject().getName())
        .toList();
  }
}

package io.github.csihealth.runtime.internal.client;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed list or watch loses no object, and is logged if it lasts. */
@Timeout(600)
class WatchResponseTableTest {
  private static final String FAILURES = "io.github.csihealth.runtime.testing.Failures#sample";
  private static final String FIRST_PAGE = "GET .*\\?limit=.*";
  private static final String SECOND_PAGE = "GET .*continue=.*";
  private static final String WATCH = "GET .*watch=true.*";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Gateway gateway = new Gateway(server.url());
  private final RecordingLogger log = new RecordingLogger();
  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final List<ObjectId> deleted = new CopyOnWriteArrayList<>();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private ListWatcher watcher;

  @AfterEach
  void close() {
    watcher.close();
    thread.shutdownNow();
    server.close();
  }

  private void createLease(String name) {
    server.create(
        """
        {"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
         "metadata": {"namespace": "shop", "name": "%s"}}
        """
            .formatted(name));
  }

  /** Creates one Lease more than the 500 that a page holds. */
  private void createTwoPages() {
    for (int i = 0; i <= 500; i++) {
      createLease("lease-" + i);
    }
  }

  /**
   * Starts the watcher on another thread. The result completes with its first list. With {@code
   * retriesRejections}, not even a 403 for that list ends the start.
   */
  private Future<?> start(boolean retriesRejections) {
    watcher =
        ListWatcher.builder(ApiPaths.leases("shop"))
            .onChange(lease -> seen.add(lease.at("/metadata/name").asText()))
            .onDelete(deleted::add)
            .retriesRejections(retriesRejections)
            .timing(/* firstRetry= */ Duration.ofMillis(5), /* idleLimit= */ NEVER)
            .build(TestCallers.of(gateway), new Supervisor(log, NEVER));
    return thread.submit(() -> {
      watcher.start();
      return null;
    });
  }

  private void assertLoggedThenRepairAndCatchUp(Future<?> start) throws Exception {
    eventually("it is logged", () -> log.has("leases cannot be watched") || log.has("throttles"));
    createLease("later");
    gateway.forwardAll();

    start.get();
    eventually("it catches up", () -> seen.size() == server.list("leases").size());
    assertThat(deleted).isEmpty();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedFirstPageIsLoggedAndRetried(int status, String body) throws Exception {
    createLease("first");
    gateway.respondTo(FIRST_PAGE, status, body);

    assertLoggedThenRepairAndCatchUp(start(/* retriesRejections= */ true));
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedSecondPageIsLoggedAndRetried(int status, String body) throws Exception {
    createTwoPages();
    gateway.respondTo(SECOND_PAGE, status, body);

    assertLoggedThenRepairAndCatchUp(start(/* retriesRejections= */ true));
  }

  /** Once the first list has succeeded, every error is retried, even without the option. */
  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedWatchIsLoggedAndRetried(int status, String body) throws Exception {
    createLease("first");
    gateway.respondTo(WATCH, status, body);

    assertLoggedThenRepairAndCatchUp(start(/* retriesRejections= */ false));
  }

  @Test
  void aSecondPageThatKeepsExpiringDoesNotEndTheStart() throws Exception {
    createTwoPages();
    gateway.respondTo(SECOND_PAGE, 410, "");

    assertLoggedThenRepairAndCatchUp(start(/* retriesRejections= */ false));
  }

  @Test
  void aSingleExpiryIsNotLogged() throws Exception {
    createTwoPages();
    server.failNext(
        1, request -> request.query().contains("continue="), Fault.status(410, "Expired"));

    start(/* retriesRejections= */ false).get();

    assertThat(server.requestCount("list", "leases", "")).as("both pages twice").isEqualTo(4);
    assertThat(log.lines()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // status, body
    "200, <html>",
    "200, {}",
    "429, ''",
    "500, ''",
    "502, <html>",
    "504, {}"
  })
  void anOutageDoesNotEndTheStart(int status, String body) throws Exception {
    createLease("first");
    gateway.respondTo(FIRST_PAGE, status, body);
    assertLoggedThenRepairAndCatchUp(start(/* retriesRejections= */ false));
  }

  @ParameterizedTest
  @ValueSource(ints = {302, 400, 401, 403, 404})
  void aRedirectOrA4xxEndsTheStart(int status) {
    gateway.respondTo(FIRST_PAGE, status, Gateway.PAGE);
    Future<?> start = start(/* retriesRejections= */ false);
    eventually("it ends or retries", () -> start.isDone() || gateway.ownResponses() > 1);

    assertThat(gateway.ownResponses()).isEqualTo(1);
    assertThatThrownBy(start::get).hasMessageContainingAll(status + " ", "<html>");
  }

  @Test
  void aFailedSecondPageOfARelistDeletesNothing() throws Exception {
    createTwoPages();
    watcher =
        ListWatcher.builder(ApiPaths.leases("shop"))
            .onDelete(deleted::add)
            .build(TestCallers.of(gateway), new Supervisor(log, NEVER));
    watcher.list();
    server.delete("leases", "shop", "lease-0");
    // Despite the deletion, the list stays longer than one page.
    createLease("a");
    createLease("b");

    gateway.respondTo(SECOND_PAGE, 200, "{}");
    assertThatThrownBy(watcher::list).hasMessageContaining("not a list");
    assertThat(deleted).isEmpty();
    gateway.forwardAll();
    watcher.list();
    assertThat(deleted).extracting(ObjectId::name).containsExactly("lease-0");
  }

  @Test
  void anEventWithALongKeyAndDeepNestingIsRead() throws Exception {
    String fields = "{\"f:a\": ".repeat(2000) + "{}" + "}".repeat(2000);
    gateway.respondTo(
        WATCH,
        200,
        """
        {"type": "ADDED", "object": {"%s": 1, "metadata": {"name": "odd", "resourceVersion": "1",
         "managedFields": [{"fieldsV1": %s}]}}}
        """
            .formatted("k".repeat(100_000), fields));
    start(/* retriesRejections= */ false).get();

    eventually("it is read", () -> !seen.isEmpty() || log.has("cannot be watched"));
    assertThat(seen).containsExactly("odd");
  }
}

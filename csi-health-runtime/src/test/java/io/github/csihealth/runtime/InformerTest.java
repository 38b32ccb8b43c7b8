package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.Relay;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An informer, through connections that may die silently. */
@Timeout(600)
class InformerTest {

  private static final String DRIVER = "disk.example.com";
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final Predicate<ApiRequest> LIST_VOLUMES =
      ApiRequest.matching("list", "persistentvolumes", "");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final List<String> seen = new CopyOnWriteArrayList<>();
  private final Map<String, Claim> latest = new ConcurrentHashMap<>();
  private Relay relay;
  private final RecordingLogger volumesLog = new RecordingLogger();
  private Informer claims;

  @BeforeEach
  void watch() throws Exception {
    relay = new Relay(server.url());
    claims =
        informer(Clients.plain(relay.url(), Duration.ofSeconds(2)), ApiPaths.CLAIMS)
            .timing(Duration.ofMillis(10), Duration.ofMillis(500))
            .onDelete(
                id -> seen.add("deleted " + id.namespace() + "/" + id.name() + " " + id.uid()))
            .build();
    claims.start();
  }

  private Informer.Builder informer(KubernetesApi api, String path) {
    return Informer.builder(api, path)
        .supervisor(new Supervisor(new RecordingLogger(), NEVER))
        .onChange(this::changed);
  }

  private Informer.Builder informer(String path) {
    return informer(Clients.plain(server.url()), path)
        .timing(Duration.ofMillis(10), Duration.ofMinutes(5));
  }

  private void changed(JsonNode json) {
    Claim claim = Claim.fromTree(json);
    seen.add("changed " + claim.uid());
    latest.put(claim.name(), claim);
  }

  /** Creates a PVC, and returns its UID. */
  private String create(String name, String tier) {
    String json =
        """
        {"kind": "PersistentVolumeClaim",
         "metadata": {"namespace": "shop", "name": "%s", "labels": {"tier": "%s"}}}
        """
            .formatted(name, tier);
    return Claim.parse(server.create(json)).uid();
  }

  @AfterEach
  void close() throws Exception {
    claims.close();
    relay.close();
    server.close();
  }

  @Test
  void aWatchResumesWithoutARelistAfterALostConnection() throws Exception {
    KubernetesApi direct = Clients.plain(server.url());
    var isLost = new AtomicBoolean();
    StreamInterceptor.Streams firstIsLost =
        path -> {
          if (isLost.get()) {
            return direct.stream(path);
          }
          var response = Clients.plain(relay.url()).stream(path);
          relay.dropConnections();
          isLost.set(true);
          return response;
        };
    var changed = new AtomicBoolean();
    try (var volumes = impatientWatcher(firstIsLost).onChange(json -> changed.set(true)).build()) {
      volumes.start();
      eventually("the connection is lost", isLost::get);
      server.boundClaim("shop", "new", DRIVER, "vol-1");
      eventually("the volume is seen", changed::get);
    }
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(1);
  }

  /** An informer of PVs that soon gives up on a silent watch. Nothing else can time out. */
  private Informer.Builder impatientWatcher(StreamInterceptor.Streams watches) {
    KubernetesApi api = Clients.plain(server.url());
    StreamInterceptor.Streams streams =
        path -> {
          if (path.contains("watch=true")) {
            return watches.open(path);
          }
          try (InputStream list = api.stream(path).body()) {
            var whole = new ByteArrayInputStream(list.readAllBytes());
            return new KubernetesApi.StreamingResponse(200, Map.of(), whole, () -> {}, false);
          }
        };
    return Informer.builder(new StreamInterceptor(api, streams), ApiPaths.VOLUMES)
        .supervisor(new Supervisor(volumesLog, NEVER))
        .timing(Duration.ofMillis(10), Duration.ofMillis(500));
  }

  @Test
  void changesArriveWithoutTheHelpOfTheIdleLimit() throws Exception {
    claims.close();
    claims = informer(ApiPaths.CLAIMS).build();
    claims.start();

    for (Runnable interruption :
        List.<Runnable>of(() -> {}, () -> {}, server::closeWatches, server::expireWatches)) {
      interruption.run();
      String name = "data-" + latest.size();
      create(name, "a");
      eventually(name + " is seen", () -> latest.containsKey(name));
    }
  }

  @Test
  void aSilentConnectionDoesNotCountAsWatched() {
    relay.setSilent(true);
    eventually("it tells", () -> !claims.isWatched(Duration.ZERO));
    relay.setSilent(false);
    eventually("it watches again", () -> claims.isWatched(Duration.ZERO));
  }

  @Test
  void textInAnyLanguageIsRead() {
    String text = "Größe 大 \ud83d\ude00";
    server.boundClaim("shop", "data", DRIVER, "vol-1");
    server.setHealth(
        "shop", "data", Instant.EPOCH, new VolumeHealthCondition(DEGRADED, "Slow", text));
    eventually(
        "it is seen",
        () ->
            latest.values().stream()
                .flatMap(claim -> claim.health().conditions().stream())
                .anyMatch(condition -> condition.message().equals(text)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletedAndRecreatedObjectsAreReported(boolean byRelist) {
    create("same", "a");
    String gone = create("gone", "a");
    String old = create("again", "a");
    eventually("all are seen", () -> seen.size() == 3);
    seen.clear();
    if (byRelist) {
      relay.setSilent(true);
    }
    server.delete(CLAIMS, "shop", "gone");
    server.delete(CLAIMS, "shop", "again");
    String recreated = create("again", "a");
    if (byRelist) {
      server.expireWatches();
      relay.setSilent(false);
    }
    eventually("the changes are seen", () -> seen.size() >= 3);
    assertThat(seen)
        .hasSize(3)
        .contains("deleted shop/gone " + gone)
        .containsSubsequence("deleted shop/again " + old, "changed " + recreated);
  }

  @Test
  void startWaitsForAllPagesOfTheSelectedObjects() throws Exception {
    claims.close();
    IntStream.range(0, 502).forEach(i -> create("data-" + i, i == 0 ? "c" : "a"));
    server.failNext(
        1, request -> request.query().contains("continue="), Fault.status(410, "Expired"));
    claims = informer(ApiPaths.CLAIMS).labelSelector("tier in (a, b)").build();
    claims.start();
    assertThat(seen).hasSize(501);
    assertThat(server.unusedFaults()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 401, 403, 404})
  void aRejectedFirstListIsNotRetried(int status) {
    server.failNext(1, LIST_VOLUMES, Fault.status(status, "Rejected"));
    try (var volumes = informer(ApiPaths.VOLUMES).build()) {
      assertThatThrownBy(volumes::start)
          .isInstanceOfSatisfying(
              ApiException.class, e -> assertThat(e.status()).isEqualTo(status));
    }
  }

  @ParameterizedTest
  @CsvSource({"list, 429", "list, 503", "watch, 429", "watch, 503"})
  void retryAfterIsWaitedFor(String verb, int status) throws Exception {
    var times = new CopyOnWriteArrayList<Long>();
    KubernetesApi api = Clients.plain(server.url());
    KubernetesApi timed =
        new StreamInterceptor(
            api,
            path -> {
              if (path.contains("watch=true") == verb.equals("watch")) {
                times.add(System.nanoTime());
              }
              return api.stream(path);
            });
    server.failNext(
        1,
        ApiRequest.matching(verb, "persistentvolumes", ""),
        Fault.status(status, "Busy").withRetryAfter(1));
    try (var volumes =
        informer(timed, ApiPaths.VOLUMES)
            .timing(Duration.ofMillis(1), Duration.ofMinutes(5))
            .build()) {
      volumes.start();
      eventually("a retry", () -> times.size() == 2);
    }
    assertThat(Duration.ofNanos(times.get(1) - times.get(0)))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void aThrottledPageDoesNotRestartItsList() throws Exception {
    claims.close();
    IntStream.range(0, 501).forEach(i -> create("data-" + i, "a"));
    server.clearRequests();
    server.failNext(2, request -> request.query().contains("continue="), Fault.status(429, "Busy"));
    informer(ApiPaths.CLAIMS).build().list();
    assertThat(latest).hasSize(501);
    assertThat(server.requestCount("list", CLAIMS, "")).isEqualTo(4);
  }

  @ParameterizedTest
  @CsvSource({"0, 10", "61, 1"})
  void aSingleListGivesUpOnAServerThatStaysBusy(int retryAfter, int attempts) {
    Fault busy = Fault.status(429, "Busy");
    server.failNext(
        Integer.MAX_VALUE, LIST_VOLUMES, retryAfter == 0 ? busy : busy.withRetryAfter(retryAfter));
    assertThatThrownBy(informer(ApiPaths.VOLUMES).build()::list).hasMessageStartingWith("429 ");
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(attempts);
  }

  @ParameterizedTest
  @CsvSource({"60, true", "61, false"})
  void aSingleListWaitsForARetryAfterOfUpToAMinute(int seconds, boolean waits) {
    server.failNext(1, LIST_VOLUMES, Fault.status(429, "Busy").withRetryAfter(seconds));
    Informer volumes =
        informer(ApiPaths.VOLUMES).supervisor(new Supervisor(volumesLog, NEVER)).build();
    var list =
        new FutureTask<>(
            () -> {
              volumes.list();
              return true;
            });
    new Thread(list).start();

    eventually("the response is read", () -> list.isDone() || !volumesLog.lines().isEmpty());
    list.cancel(/* mayInterruptIfRunning= */ true);

    assertThat(volumesLog.has("throttles requests for persistentvolumes; retrying"))
        .isEqualTo(waits);
  }

  @Test
  void aSilentWatchIsReopenedWithoutAWarning() throws Exception {
    try (var volumes = impatientWatcher(Clients.plain(server.url())::stream).build()) {
      volumes.start();
      // With the default idle limit, so many would take longer than the test waits.
      eventually("new watches", () -> server.requestCount("watch", "persistentvolumes", "") > 4);
    }
    assertThat(server.requests()).filteredOn(LIST_VOLUMES).hasSize(1);
    assertThat(volumesLog.lines()).isEmpty();
  }

  @Test
  void aWatchOnAPingedConnectionLastsFiveToTenMinutes() throws Exception {
    KubernetesApi pinged = StreamInterceptor.pinged(Clients.plain(server.url()));
    try (var volumes =
        informer(pinged, ApiPaths.VOLUMES)
            .timing(Duration.ofMillis(10), Duration.ofMillis(500))
            .build()) {
      volumes.start();
      long others = server.requestCount("watch", CLAIMS, "");
      eventually(
          "others are reopened", () -> server.requestCount("watch", CLAIMS, "") > others + 3);
    }
    assertThat(server.requests())
        .filteredOn(ApiRequest.matching("watch", "persistentvolumes", ""))
        .singleElement()
        .matches(watch -> watch.query().matches(".*timeoutSeconds=[345]\\d\\d"));
  }
}

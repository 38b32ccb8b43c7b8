package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An informer, through connections that may die silently. */
@Timeout(120)
class WatchesTest {

  private static final String DRIVER = "disk.example.com";
  private static final String CLAIMS = "persistentvolumeclaims";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final List<String> seen = new CopyOnWriteArrayList<>();
  private final Map<String, Claim> latest = new ConcurrentHashMap<>();
  private Relay relay;
  private KubernetesClient client;
  private Informer claims;

  @BeforeEach
  void watch() throws Exception {
    relay = new Relay(server.url());
    Config config = Config.fromKubeconfig(server.kubeconfig().replace(server.url(), relay.url()));
    config.setWatchReconnectInterval(10);
    client = Cluster.client(config);
    claims =
        new Informer(
            client,
            "/api/v1/" + CLAIMS,
            "",
            Duration.ofMillis(500),
            this::changed,
            id -> seen.add("deleted " + id.namespace() + "/" + id.name() + " " + id.uid()));
    claims.start();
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
    client.close();
    relay.close();
    server.close();
  }

  @Test
  void theNextWatchGoesOnWhereADeadOneEnded() {
    eventually("it watches", () -> claims.isWatched(Duration.ZERO));
    long lists = server.requestCount("list", CLAIMS, "");
    relay.dropConnections();
    server.boundClaim("shop", "new", DRIVER, "vol-1");
    eventually("the claim is seen", () -> latest.containsKey("new"));
    assertThat(server.requestCount("list", CLAIMS, "")).isEqualTo(lists);
  }

  @Test
  void itIsKnownThatNothingIsSeen() {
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
    claims = Informer.ofClaims(client, "tier in (a, b)", this::changed, id -> {});
    claims.start();
    assertThat(seen).hasSize(501);
    assertThat(server.unusedFaults()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"400, USAGE", "401, NO_PERMISSION", "403, NO_PERMISSION", "404, NO_API_SERVER"})
  void aRejectedFirstListHasAnExitCode(int status, ExitException.Code code) {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "persistentvolumes", ""),
        Fault.status(status, "Rejected"));
    try (var volumes = Informer.ofVolumes(client, json -> {}, id -> {})) {
      assertThatThrownBy(volumes::start)
          .satisfies(e -> assertThat(Cluster.failure(client, e).code).isEqualTo(code));
    }
  }
}

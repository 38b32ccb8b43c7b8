package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Watches through connections that die without a word. */
@Timeout(120)
class WatchesTest {

  private static final String DRIVER = "disk.example.com";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Set<String> changed = ConcurrentHashMap.newKeySet();
  private Relay relay;
  private KubernetesClient client;
  private BoundClaims claims;

  @BeforeEach
  void watch() throws Exception {
    relay = new Relay(server.url());
    Config config = Config.fromKubeconfig(server.kubeconfig().replace(server.url(), relay.url()));
    config.setWatchReconnectInterval(10);
    client = Cluster.client(config, Duration.ofMillis(500));
    claims = new BoundClaims(client, DRIVER, "", true, changed::add);
    claims.start();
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
    long lists = server.requestCount("list", MonitorRig.CLAIMS, "");
    relay.dropConnections();
    server.boundClaim("shop", "new", DRIVER, "vol-1");
    eventually("the claim is seen", () -> claims.get("shop/new").isPresent());
    assertThat(changed).contains("shop/new");
    assertThat(server.requestCount("list", MonitorRig.CLAIMS, "")).isEqualTo(lists);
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
            claims.get("shop/data").stream()
                .flatMap(claim -> claim.stored().conditions().stream())
                .anyMatch(condition -> condition.message().equals(text)));
  }
}

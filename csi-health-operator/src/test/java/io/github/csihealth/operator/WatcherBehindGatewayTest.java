package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A watcher of one namespace works without permissions for other objects. It does not mistake a
 * gateway's response for such a missing permission.
 */
@Timeout(600)
class WatcherBehindGatewayTest {
  private static final String DRIVER = "csi.vendor.com";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Gateway gateway = new Gateway(server.url());
  private final RecordingLogger log = new RecordingLogger();

  @BeforeEach
  void addClaim() {
    Provisioned.createClaim(server, "shop", "data", DRIVER, "data");
  }

  private void startAndCloseWatcher() throws Exception {
    HealthWatcher.builder(gateway).inNamespaces("shop").logger(log).start().close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "access denied", "{}"})
  void a403ThatIsNoWebPageLetsAWatcherStartWithoutPvs(String body) throws Exception {
    gateway.respondTo("GET /api/v1/persistentvolumes.*", 403, body);
    startAndCloseWatcher();
    assertThat(log.has("so no volume can be replaced")).isTrue();
  }

  @Test
  void aWebPageForPvsFailsTheStart() {
    gateway.respondTo("GET /api/v1/persistentvolumes.*", 403, Gateway.PAGE);

    assertThatThrownBy(this::startAndCloseWatcher)
        .isInstanceOf(ApiException.class)
        .hasMessageContainingAll("403", "<html>");
  }

  @Test
  void a403ForAUserWithoutCredentialsFailsTheStart() {
    String status = "{\"message\": \"User \\\"system:unauthenticated\\\" cannot list\"}";
    gateway.respondTo("GET /api/v1/persistentvolumes.*", 403, status);

    assertThatThrownBy(this::startAndCloseWatcher)
        .isInstanceOfSatisfying(
            ApiException.class, error -> assertThat(error.isUnauthenticated()).isTrue());
  }

  @ParameterizedTest
  @CsvSource({
    // resource, status
    "persistentvolumes, 401",
    "persistentvolumes, 404",
    "csinodes, 404"
  })
  void anyOtherRejectionFailsTheStart(String resource, int status) {
    gateway.respondTo("GET .*/" + resource + "\\?.*", status, "{}");
    assertThatThrownBy(this::startAndCloseWatcher).hasMessageStartingWith(String.valueOf(status));
  }

  @Test
  void aWatcherStartsDespiteAServerErrorInItsCheckOfAccess() throws Exception {
    String accessCheck = "GET .*limit=1";
    gateway.respondTo(accessCheck, 502, Gateway.PAGE);
    startAndCloseWatcher();
    assertThat(gateway.ownResponses()).isPositive();
    assertThat(log.has("no permission")).isFalse();
  }

  /**
   * A missing permission for the Leases in "storage" would be tolerated here, because another
   * trusted namespace can be read, and the driver needs no heartbeat.
   */
  @Test
  void aWebPageForLeasesIsAnErrorAndNotAMissingPermission() throws Exception {
    // The policy below applies to this PVC: it has failed, and is a ReplicaSet's only copy.
    var failure = new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
    server.setHealth("shop", "data", Instant.now().minusSeconds(60), failure);
    server.runPod("shop", "db", "node", "data");
    server.patch(
        "pods",
        "shop",
        "db",
        """
        {"metadata": {"ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet",
          "name": "db", "uid": "db", "controller": true}]}}
        """);
    gateway.respondTo("GET .*/storage/leases.*", 403, Gateway.PAGE);
    var policy = ReplacementPolicy.after(Duration.ZERO, Set.of(INACCESSIBLE)).allowingOnlyCopy();

    try (var watcher =
        HealthWatcher.builder(gateway)
            .withoutPods()
            .trustHeartbeatsIn("storage", "other")
            .trustWithoutHeartbeat(DRIVER)
            .logger(log)
            .start()) {
      Decision decision = watcher.mayReplace("shop", "data", policy);

      assertThat(decision.message()).contains("cannot be read: 403").doesNotContain("Grant");
    }
  }
}

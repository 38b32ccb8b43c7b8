package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The PVC controller rejects invalid options and objects. */
class ClaimHealthControllerInputTest {

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @Test
  void invalidOptionsAreRejected() {
    var options = ClaimHealthController.builder(FakeApiServer.DRIVER);
    assertThatThrownBy(() -> ClaimHealthController.forDriver(" ")).hasMessageContaining("driver");
    assertThatThrownBy(() -> options.rateLimit(0, 1)).hasMessageContaining("qps");
    assertThatThrownBy(() -> options.rateLimit(1, 0)).hasMessageContaining("burst");
    assertThatThrownBy(() -> options.maxConcurrentRequests(0)).hasMessageContaining("positive");
    assertThatThrownBy(() -> options.eventSource("a b")).hasMessageContaining("Event source");
    assertThatThrownBy(() -> options.heartbeat("A", Duration.ZERO))
        .hasMessageContaining("namespace");
    assertThatThrownBy(() -> options.heartbeat("a", Duration.ofSeconds(-1)))
        .hasMessageContaining("pollInterval");
  }

  @Test
  void objectsWithoutAnIdentityAreRejected() {
    var controller = ClaimHealthController.forDriver(FakeApiServer.DRIVER);
    assertThatThrownBy(() -> controller.observe(Claim.parse("{\"metadata\": {}}")))
        .hasMessageContaining("metadata.uid");
    assertThatThrownBy(() -> controller.observe(PersistentVolume.parse("{\"metadata\": {}}")))
        .hasMessageContaining("metadata.name");
  }

  @Test
  void anErrorResponseIsRejectedAsAListOfPvs() {
    var volumes = PersistentVolume.parseList("{\"kind\": \"Status\", \"code\": 503}");
    assertThatThrownBy(() -> fixture.controller().observeAll(List.of(), volumes))
        .hasMessageContaining("but a Status");
    assertThat(fixture.controller().volumes()).containsExactly("data");
  }
}

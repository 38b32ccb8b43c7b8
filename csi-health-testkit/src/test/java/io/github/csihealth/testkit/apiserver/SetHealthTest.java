package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The methods of {@link InMemoryApiServer} that set health. A call without conditions clears it.
 */
class SetHealthTest {
  private static final Instant SINCE = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", "2 s for a write");
  private static final VolumeHealthCondition GONE =
      new VolumeHealthCondition(INACCESSIBLE, "Gone", "");

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @Test
  void claimGetsHealthAndLosesIt() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");

    assertThat(server.setHealth("shop", "data", SINCE, SLOW, GONE).health())
        .isEqualTo(new VolumeHealthStatus(List.of(SLOW, GONE), SINCE))
        .isEqualTo(server.claim("shop", "data").health());
    assertThat(server.setHealth("shop", "data", SINCE).health())
        .isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(server.get("persistentvolumeclaims", "shop", "data").orElseThrow())
        .doesNotContain("healthStatus\":");
  }

  @Test
  void eachVolumeOfAPodHasItsOwnHealth() {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web"},
         "spec": {"volumes": [{"name": "data"}, {"name": "logs"}]}}
        """);

    server.setPodHealth("shop", "web", "data", SINCE, SLOW);
    server.setPodHealth("shop", "web", "logs", SINCE, SLOW);
    Pod pod = server.setPodHealth("shop", "web", "data", SINCE, GONE);

    assertThat(pod.volumeHealth().get("data").conditions()).containsExactly(GONE);
    assertThat(pod.volumeHealth().get("logs").conditions()).containsExactly(SLOW);
    assertThat(server.setPodHealth("shop", "web", "data", SINCE).volumeHealth())
        .containsOnlyKeys("logs");
    assertThatThrownBy(() -> server.setPodHealth("shop", "web", "other", SINCE, SLOW))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Not found: \"other\"");
  }

  @Test
  void eachDriverOnANodeHasItsOwnStorageHealth() {
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");

    server.setStorageHealth("n-1", "disk.example.com", busy);
    CsiNode node = server.setStorageHealth("n-1", "nfs.example.com", busy);

    assertThat(node.storageHealth())
        .containsOnlyKeys("disk.example.com", "nfs.example.com")
        .containsValue(new StorageHealthStatus(List.of(busy)));
    assertThat(server.setStorageHealth("n-1", "disk.example.com").storageHealth())
        .containsOnlyKeys("nfs.example.com");
  }

  @Test
  void healthThatKubernetesWouldNotStoreIsAnError() {
    assertThatThrownBy(() -> server.setHealth("shop", "data", SINCE, SLOW))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("\"data\" not found");
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    var invalid = new VolumeHealthCondition(DEGRADED, "two words", "");
    assertThatThrownBy(() -> server.setHealth("shop", "data", SINCE, invalid))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("reason");
    server.setVolumeHealthEnabled(false);
    assertThatThrownBy(() -> server.setHealth("shop", "data", SINCE, SLOW))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void duplicateVolumeConditionsAreRejected() {
    server.boundClaim("shop", "data", "disk.example.com", "vol-1");
    server.runPod("shop", "web", "n-1", "data");
    assertThatThrownBy(() -> server.setHealth("shop", "data", SINCE, SLOW, SLOW))
        .hasMessageContaining("Duplicate value");
    assertThatThrownBy(() -> server.setPodHealth("shop", "web", "data", SINCE, SLOW, SLOW))
        .hasMessageContaining("Duplicate value");
  }

  @ParameterizedTest
  @EnumSource(KubernetesVersion.class)
  void storageHealthCreatesTheCsiNodeAndRegistersEachDriverOnce(KubernetesVersion version) {
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    try (var empty = InMemoryApiServer.start(version)) {
      assertThat(empty.setStorageHealth("n-1", "disk").drivers()).containsExactly("disk");
      empty.setStorageHealth("n-1", "nfs", busy);
      assertThat(empty.setStorageHealth("n-1", "disk", busy).storageHealth())
          .containsOnlyKeys("disk", "nfs");
      var spec = Json.parse(empty.get("csinodes", "", "n-1").orElseThrow()).path("spec");
      assertThat(spec.findValuesAsText("name")).containsExactly("disk", "nfs");
    }
  }

  @Test
  void noDriverIsRegisteredInACsiNodeThatTheTestCreated() {
    server.create("{\"kind\": \"CSINode\", \"metadata\": {\"name\": \"n-1\"}}");
    assertThat(server.setStorageHealth("n-1", "disk").drivers()).isEmpty();
  }

  @Test
  void noCsiNodeIsCreatedWhileTheFeatureGateIsDisabled() {
    server.setVolumeHealthEnabled(false);
    assertThatThrownBy(() -> server.setStorageHealth("n-1", "disk"))
        .isInstanceOf(IllegalStateException.class);
    assertThat(server.list("csinodes")).isEmpty();
  }
}

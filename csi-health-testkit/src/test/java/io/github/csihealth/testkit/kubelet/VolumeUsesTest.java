package io.github.csihealth.testkit.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.CpuTime;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.internal.ServerInternals;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An idle kubelet notices each change of the cluster, without reading all its objects. */
class VolumeUsesTest {
  private static final VolumeObjects DATA = new VolumeObjects("shop", "data", "uid-1");
  private static final String CLAIM =
      DATA.claim("pv-1", "Bound", VolumeHealthStatus.ABSENT).toString();
  private static final String VOLUME = DATA.volume("pv-1", "disks", "vol-1", "Bound").toString();

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final VolumeUses uses = new VolumeUses();

  @BeforeEach
  void runPodOnNodeWithKubelet() {
    server.create(CLAIM);
    server.create(VOLUME);
    server.runPod("shop", "web", "node-b", Map.of("first", "data", "second", "data"));
    ServerInternals.of(server).addIndex(uses);
    assertThat(isVolumeMissed()).isFalse();
  }

  private boolean isVolumeMissed() {
    return uses.hasVolumeWithoutKubelet(Set.of("node-b"));
  }

  @Test
  void followsAPvc() {
    server.delete("persistentvolumeclaims", "shop", "data");
    assertThat(isVolumeMissed()).isTrue();
    server.create(CLAIM);
    assertThat(isVolumeMissed()).isFalse();
    server.patchStatus("persistentvolumeclaims", "shop", "data", phase("Lost"));
    assertThat(isVolumeMissed()).isTrue();
  }

  @Test
  void followsAPv() {
    server.delete("persistentvolumes", "", "pv-1");
    assertThat(isVolumeMissed()).isTrue();
    server.create(VOLUME);
    assertThat(isVolumeMissed()).isFalse();
    server.patchStatus("persistentvolumes", "", "pv-1", phase("Released"));
    assertThat(isVolumeMissed()).isTrue();
  }

  private static String phase(String phase) {
    return "{\"status\": {\"phase\": \"" + phase + "\"}}";
  }

  @Test
  void aVolumeIsUnusedOnceItsLastPodIsGone() {
    server.runPod("shop", "stateless", "node-b");
    server.runPod("shop", "backup", "node-b", "data");
    server.patch(
        "persistentvolumeclaims", "shop", "data", "{\"metadata\":{\"labels\":{\"a\":\"b\"}}}");
    server.delete("pods", "shop", "web");
    assertThat(isVolumeMissed()).isFalse();
    server.delete("pods", "shop", "backup");
    assertThat(isVolumeMissed()).isTrue();
    server.delete("pods", "shop", "stateless");
    assertThat(isVolumeMissed()).as("without pods").isFalse();
  }

  @Test
  void aPvcOfAnotherNamespaceIsMissing() {
    server.runPod("bank", "web", "node-b", "data");
    assertThat(isVolumeMissed()).isTrue();
    server.delete("pods", "bank", "web");
    assertThat(isVolumeMissed()).isFalse();
  }

  @Test
  void followsACsiNode() {
    server.runPod("shop", "backup", "node-c", "data");
    server.setStorageHealth("node-c", "shares");
    assertThat(isVolumeMissed()).isTrue();
    server.setStorageHealth("node-c", "disks");
    assertThat(isVolumeMissed()).isFalse();
    server.delete("csinodes", "", "node-c");
    assertThat(isVolumeMissed()).isTrue();
  }

  @Test
  void anIdleKubeletTakesNoLongerInALargeClusterThatKeepsChanging() {
    CpuTime.assertSimilar(timeOfIdlePolls(1), timeOfIdlePolls(2000));
  }

  private static Duration timeOfIdlePolls(int pods) {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start()) {
      var unused = FakeKubelet.of("busy", driver.channel(), server);
      FakeKubelet idle = FakeKubelet.of("idle", driver.channel(), server);
      for (int i = 0; i < pods; i++) {
        server.boundClaim("shop", "data-" + i, driver.name(), "vol-" + i);
        server.runPod("shop", "web-" + i, "busy", "data-" + i);
      }
      idle.poll(); // The first poll reads all objects.
      return CpuTime.of(
          20,
          i -> {
            server.runPod("shop", "backup-" + i, "busy", "data-0");
            assertThat(idle.poll()).isEmpty();
          });
    }
  }
}

package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The controllers of a {@link FakeCluster} skip work, but no change that they must react to. */
class FakeClusterSkippedWorkTest {
  private static final String CLAIM =
      """
      {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "data"},
       "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
      """;

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  /** Runs the writes, and returns for each of their changes whether it needs a round. */
  private List<Boolean> needsRoundPerChange(Runnable writes) {
    var results = new ArrayList<Boolean>();
    server.onChange(change -> results.add(FakeCluster.needsRound(change)));
    results.clear(); // The listener first gets the objects that are already stored.
    writes.run();
    return List.copyOf(results);
  }

  @Test
  void healthLabelsAndAnnotationsNeedNoRound() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.runPod("shop", "web", "node-1", "data");
    var fault = new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
    String metadata =
        "{\"metadata\": {\"labels\": {\"a\": \"b\"}, \"annotations\": {\"a\": \"b\"}}}";
    Runnable writes =
        () -> {
          server.setHealth("shop", "data", Instant.EPOCH, fault);
          server.setPodHealth("shop", "web", "data", Instant.EPOCH, fault);
          server.patch("persistentvolumeclaims", "shop", "data", metadata);
        };
    assertThat(needsRoundPerChange(writes)).containsExactly(false, false, false);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'metadata': {'finalizers': ['example.com/backup']}}",
        "{'metadata': {'ownerReferences': [{'apiVersion': 'apps/v1', 'kind': 'StatefulSet', 'name': 'db', 'uid': '1'}]}}",
        "{'spec': {'nodeName': 'node-2'}}",
        "{'status': {'conditions': [{'type': 'Ready', 'status': 'True'}]}}",
        "{'status': {'phase': 'Pending'}}"
      })
  void aFieldThatAControllerReadsNeedsARound(String patch) {
    server.runPod("shop", "web", "node-1");
    String json = patch.replace('\'', '"');
    Runnable writes =
        () -> {
          // Only one of these two changes the pod, depending on where the field is.
          server.patch("pods", "shop", "web", json);
          server.patchStatus("pods", "shop", "web", json);
        };
    assertThat(needsRoundPerChange(writes)).containsOnlyOnce(true);
  }

  @Test
  void aCreationAndADeletionNeedARound() {
    assertThat(needsRoundPerChange(() -> server.runPod("shop", "web", "node-1")))
        .containsExactly(true);
    assertThat(needsRoundPerChange(() -> server.delete("pods", "shop", "web")))
        .containsExactly(true);
  }

  @Test
  void aDeletionThatAFinalizerDelaysNeedsARound() {
    server.runPod("shop", "web", "node-1");
    server.patch("pods", "shop", "web", "{\"metadata\": {\"finalizers\": [\"example.com/a\"]}}");
    assertThat(needsRoundPerChange(() -> server.delete("pods", "shop", "web")))
        .containsExactly(true);
  }

  /** Creates a PV with this reclaim policy, whose PVC does not exist. */
  private void createOrphanedVolume(String policy) {
    var objects = new VolumeObjects("shop", "gone", "uid-1");
    server.create(objects.volume("orphan", FakeCluster.DRIVER, "vol-1", "Bound").toString());
    setReclaimPolicyOfOrphan(policy);
  }

  private void setReclaimPolicyOfOrphan(String policy) {
    String patch = "{\"spec\": {\"persistentVolumeReclaimPolicy\": \"%s\"}}".formatted(policy);
    server.patch("persistentvolumes", "", "orphan", patch);
  }

  @Test
  void objectsThatAreOlderThanTheClusterAreBoundAndReclaimed() {
    server.create(CLAIM);
    createOrphanedVolume("Delete");
    try (var cluster = FakeCluster.on(server).bindNewClaims()) {
      assertThat(server.claim("shop", "data").isBound()).isTrue();
      assertThat(cluster.destroyedVolumes()).containsExactly("orphan of PVC shop/gone");
    }
  }

  @Test
  void objectsThatAreGoneBeforeTheControllerRunsAreIgnored() {
    try (var cluster = FakeCluster.on(server)) {
      createOrphanedVolume("Delete");
      server.delete("persistentvolumes", "", "orphan");
      assertThat(cluster.bindNewClaims().destroyedVolumes()).isEmpty();

      server.exclusively(() -> {
        server.create(CLAIM);
        server.delete("persistentvolumeclaims", "shop", "data");
      });
      cluster.sync();
      assertThat(server.list("persistentvolumes")).isEmpty();
    }
  }

  @Test
  void aReleasedVolumeIsDestroyedOnceItsPolicyIsDelete() {
    createOrphanedVolume("Retain");
    try (var cluster = FakeCluster.on(server).bindNewClaims()) {
      assertThat(cluster.destroyedVolumes()).isEmpty();
      setReclaimPolicyOfOrphan("Delete");
      assertThat(cluster.destroyedVolumes()).hasSize(1);
    }
  }
}

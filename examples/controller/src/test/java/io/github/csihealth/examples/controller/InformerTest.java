package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** How a test waits until an informer has seen a change, as docs/testing.md describes. */
@Timeout(600)
@ExtendWith(CsiHealthExtension.class)
class InformerTest {

  private static final Instant SINCE = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void itsStoreHasAChangeOnceItsVersionIsAsNew(InMemoryApiServer server) throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    Claim first = report(server, "1 of 3 replicas is down");
    // Another write makes the informer's first list newer than that change.
    server.boundClaim("shop", "other", "csi.vendor.com", "vol-2");
    var config = Config.fromKubeconfig(server.kubeconfig());
    try (var client = new KubernetesClientBuilder().withConfig(config).build();
        var informer = client.persistentVolumeClaims().inAnyNamespace().inform()) {
      awaitVersionOf(informer, first);
      Claim second = report(server, "2 of 3 replicas are down");
      awaitVersionOf(informer, second);
      var stored = informer.getStore().getByKey("shop/data");
      assertThat(Claim.parse(client.getKubernetesSerialization().asJson(stored)).health())
          .isEqualTo(second.health());
    }
  }

  private static Claim report(InMemoryApiServer server, String message) {
    var condition = new VolumeHealthCondition(DEGRADED, "ReplicaDown", message);
    return server.setHealth("shop", "data", SINCE, condition);
  }

  private static void awaitVersionOf(
      SharedIndexInformer<PersistentVolumeClaim> informer, Claim claim)
      throws InterruptedException {
    long version = Long.parseLong(claim.resourceVersion());
    while (Long.parseLong(informer.lastSyncResourceVersion()) < version) {
      Thread.sleep(5);
    }
  }
}

package io.github.csihealth.examples.controller;

import static io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@link ClaimReconciler} with the leader election of the Java Operator SDK. */
@Timeout(600)
@Tag("slow")
class StandbyReconcilerTest {
  private static final String CLAIMS = "persistentvolumeclaims";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @Test
  void onlyTheLeaderWritesToATerminatingPvc(@TempDir Path folder) throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    server.patch(
        CLAIMS, "shop", "data", "{\"metadata\": {\"finalizers\": [\"example.com/in-use\"]}}");
    server.delete(CLAIMS, "shop", "data");
    // Another replica leads, with a Lease that does not expire.
    server.create(
        """
        {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
         "metadata": {"namespace": "storage", "name": "operator"},
         "spec": {"holderIdentity": "other", "leaseDurationSeconds": 600, "leaseTransitions": 0,
           "acquireTime": "2099-01-01T00:00:00.000000Z", "renewTime": "2099-01-01T00:00:00.000000Z"}}
        """);

    var client =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(server.kubeconfig()))
            .build();
    var election =
        aLeaderElectionConfiguration("operator")
            .withLeaseNamespace("storage")
            .withRetryPeriod(Duration.ofMillis(100))
            .buildForTest(/* exitOnStopLeading= */ false);
    var operator =
        new Operator(options ->
            options.withKubernetesClient(client).withLeaderElectionConfiguration(election));
    operator.register(
        new ClaimReconciler(
            client,
            "csi.vendor.com",
            FakeVendor.withOfflineVolume(folder).api(),
            Duration.ofMillis(20)));
    try {
      operator.start();
      // Ten attempts to get the Lease give the standby time for a wrong patch.
      while (server.requestCount("get", "leases", "") < 10) {
        Thread.sleep(20);
      }
      assertThat(server.requestCount("patch", CLAIMS, "status")).isZero();

      server.delete("leases", "storage", "operator"); // Now it leads, and must write.
      while (server.claim("shop", "data").health().isHealthy()) {
        Thread.sleep(20);
      }
    } finally {
      operator.stop();
    }
  }

  /** The guide's advice depends on this behavior of the framework. */
  @Test
  void onlyBuildForTestMakesAReplicaExitWhenItLosesTheLease() {
    assertThat(aLeaderElectionConfiguration("operator").build().isExitOnStopLeading()).isFalse();
    assertThat(
            aLeaderElectionConfiguration("operator")
                .buildForTest(/* exitOnStopLeading= */ true)
                .isExitOnStopLeading())
        .isTrue();
  }
}

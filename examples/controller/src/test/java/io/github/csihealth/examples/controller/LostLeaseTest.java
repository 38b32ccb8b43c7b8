package io.github.csihealth.examples.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.config.LeaderElectionConfigurationBuilder;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The guide's advice on the leader election of the Java Operator SDK, with its default times. */
@Timeout(600)
@Tag("nightly")
class LostLeaseTest {
  private static final String DRIVER = "csi.vendor.com";
  private static final int EXIT_SIGTERM = 143;

  // Output which shows that a replica leads the operator, and that it leads the monitor.
  private static final String RECONCILES = "this replica reconciles";
  private static final String MONITORS = "which is this replica";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @TempDir private Path folder;

  static class Program implements Reconciler<ConfigMap> {
    public static void main(String[] args) throws Exception {
      var reconciler = new Program();
      // With HTTP/2, the JDK's client would keep using a dead connection.
      var config = new ConfigBuilder().withHttp2Disable(true).build();
      var client = new KubernetesClientBuilder().withConfig(config).build();
      var election =
          LeaderElectionConfigurationBuilder.aLeaderElectionConfiguration("my-operator")
              .withLeaseNamespace("storage")
              .buildForTest(/* exitOnStopLeading= */ true);
      var operator =
          new Operator(options ->
              options.withKubernetesClient(client).withLeaderElectionConfiguration(election));
      operator.register(reconciler);
      operator.start();

      try (var monitor =
          HealthMonitor.builder(Fabric8.api(client), DRIVER)
              .source(() -> Map.of())
              .leaderElection("storage")
              .start()) {
        monitor.awaitTermination();
      }
    }

    @Override
    public UpdateControl<ConfigMap> reconcile(ConfigMap resource, Context<ConfigMap> context) {
      System.out.println(RECONCILES);
      return UpdateControl.noUpdate();
    }
  }

  @Test
  void aStalledLeaderExitsWhenItFindsItsLeaseTaken() throws Exception {
    server.create(
        "{\"kind\": \"ConfigMap\", \"metadata\": {\"namespace\": \"shop\", \"name\": \"a\"}}");
    try (var leader = OperatorProcess.start(Program.class, "leader", server, folder)) {
      leader.awaitOutput(RECONCILES);
      leader.awaitOutput(MONITORS);
      try (var standby = OperatorProcess.start(Program.class, "standby", server, folder)) {
        standby.awaitOutput("is held by");
        assertThat(standby.output()).doesNotContain(RECONCILES);

        leader.signal("STOP");
        standby.awaitOutput(RECONCILES);
        standby.awaitOutput(MONITORS);
        leader.signal("CONT");
        assertThat(leader.awaitExitCode())
            .as("the framework's exit code for a lost Lease")
            .isEqualTo(1);

        standby.signal("TERM");
        assertThat(standby.awaitExitCode()).isEqualTo(EXIT_SIGTERM);
        assertThat(
                server
                    .get("leases", "storage", LeaderElection.defaultLeaseName(DRIVER))
                    .orElseThrow())
            .as("the monitor's Lease is released without the framework's hook")
            .doesNotContain("holderIdentity");
      }
    }
  }
}

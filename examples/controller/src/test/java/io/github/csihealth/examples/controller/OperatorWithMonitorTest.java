package io.github.csihealth.examples.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What SIGTERM does to the Lease, in a JVM with the default logging. */
@Timeout(600)
@Tag("slow")
class OperatorWithMonitorTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @TempDir private Path folder;

  static class Program implements Reconciler<ConfigMap> {
    public static void main(String[] args) throws Exception {
      OperatorWithMonitor.run(new Program(), new VendorApi(Path.of(args[0]).toUri().toURL()));
    }

    @Override
    public UpdateControl<ConfigMap> reconcile(ConfigMap resource, Context<ConfigMap> context) {
      return UpdateControl.noUpdate();
    }
  }

  /** Sends SIGTERM to an operator that leads, and returns its output. */
  private String terminateLeader(Runnable beforeSignal) throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    String volumes = FakeVendor.withOfflineVolume(folder).file().toString();
    try (var operator = OperatorProcess.start(Program.class, "leader", server, folder, volumes)) {
      while (server.claim("shop", "data").health().isHealthy()) {
        operator.assertIsAlive();
        Thread.sleep(50);
      }
      beforeSignal.run();
      operator.terminate();
      return operator.output();
    }
  }

  @Test
  void theLeaseIsReleased() throws Exception {
    assertThat(terminateLeader(() -> {})).doesNotContain("was not released");
    String name = LeaderElection.defaultLeaseName("csi.vendor.com");
    assertThat(server.get("leases", "storage", name).orElseThrow())
        .doesNotContain("holderIdentity");
  }

  @Test
  void aFailedReleaseIsLoggedWithItsUsualCure() throws Exception {
    var reads = ApiRequest.matching("get", "leases", "");
    Runnable forbidReads =
        () -> server.failNext(Integer.MAX_VALUE, reads, Fault.status(403, "Forbidden"));
    assertThat(terminateLeader(forbidReads))
        .contains("was not released", "withCloseClientOnStop(false)");
  }
}

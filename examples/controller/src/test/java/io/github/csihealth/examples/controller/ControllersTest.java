package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.javaoperatorsdk.operator.Operator;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The controllers that do more than start a {@code HealthMonitor} keep the contract. */
@Tag("slow")
class ControllersTest {
  @Nested
  @Execution(ExecutionMode.CONCURRENT)
  class OperatorSdk extends VendorContract {
    @Override
    void run(ContractEnvironment env, KubernetesClient client, VendorApi vendor) throws Exception {
      var operator = new Operator(options -> options.withKubernetesClient(client));
      operator.register(new ClaimReconciler(client, DRIVER, vendor, INTERVAL));
      try {
        operator.start();
        new CountDownLatch(1).await(); // Until the contract interrupts this thread.
      } finally {
        operator.stop();
      }
    }
  }

  @Nested
  @Execution(ExecutionMode.CONCURRENT)
  class EmbeddedInADriver extends VendorContract {
    @TempDir Path folder;

    @Override
    void run(ContractEnvironment env, KubernetesClient client, VendorApi vendor) throws Exception {
      try (var driver =
              SelfMonitoringDriver.serve(
                  UnixEndpoint.parse(folder.resolve("csi.sock").toString()), vendor);
          var self = UnixChannel.dial(driver.endpoint());
          var monitor =
              SelfMonitoringDriver.startMonitor(self.channel(), client, "storage", INTERVAL)) {
        monitor.awaitTermination();
      }
    }
  }
}

package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.MonitorException;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;

/**
 * Runs a {@link HealthMonitor} beside a reconciler of the Java Operator SDK, on the same client.
 */
final class OperatorWithMonitor {

  private OperatorWithMonitor() {}

  @SuppressWarnings("SystemExitOutsideMain") // This is the body of your main method.
  static void run(Reconciler<?> reconciler, VendorApi vendor) throws Exception {
    // With HTTP/2, the JDK's client would keep using a dead connection.
    var config = new ConfigBuilder().withHttp2Disable(true).build();
    var client = new KubernetesClientBuilder().withConfig(config).build();
    var operator =
        new Operator(options -> options.withKubernetesClient(client).withCloseClientOnStop(false));
    operator.register(reconciler);
    operator.installShutdownHook();
    operator.start();

    try (var monitor =
        HealthMonitor.builder(Fabric8.api(client), "csi.vendor.com")
            .source(vendor::health)
            .leaderElection("storage")
            .start()) {
      monitor.awaitTermination();
    } catch (MonitorException e) {
      // The monitor has logged why. Exit, or the operator's threads would keep the JVM alive.
      System.exit(1);
    }
  }
}

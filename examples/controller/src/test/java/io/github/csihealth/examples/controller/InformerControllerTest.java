package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.github.csihealth.testkit.contract.ControllerContract;
import io.github.csihealth.testkit.contract.ControllerUnderTest;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** The controller of the engine's guide keeps the contract, with its default options. */
@Tag("slow")
class InformerControllerTest extends ControllerContract {
  @Override
  protected ControllerUnderTest start(ContractEnvironment env) {
    var config = Config.fromKubeconfig(env.kubeconfig().toFile());
    return ControllerUnderTest.loop(() -> {
      try (var client = new KubernetesClientBuilder().withConfig(config).build()) {
        InformerController.run(
            client, env.driverChannel(), env.driverName(), Duration.ofMillis(20));
      }
    });
  }
}

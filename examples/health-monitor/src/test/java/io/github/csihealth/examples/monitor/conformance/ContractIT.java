package io.github.csihealth.examples.monitor.conformance;

import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.github.csihealth.testkit.contract.ContractOptions;
import io.github.csihealth.testkit.contract.ContractRule;
import io.github.csihealth.testkit.contract.ControllerContract;
import io.github.csihealth.testkit.contract.ControllerUnderTest;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;

/** The packaged monitor keeps the whole contract, optional rules included. */
@Order(1)
@Tag("nightly")
class ContractIT extends ControllerContract {
  @Override
  protected ControllerUnderTest start(ContractEnvironment env) throws IOException {
    var command =
        MonitorProcess.command(
            Launcher.TESTED,
            "run",
            "--kubeconfig=" + env.kubeconfig(),
            "--csi-address=" + env.driverAddress(),
            "--list-volumes-interval=50ms",
            "--monitor-interval=50ms");
    return ControllerUnderTest.process(command.toArray(String[]::new));
  }

  @Override
  protected void configure(ContractOptions options) {
    options.enable(ContractRule.values()).timeout(Duration.ofSeconds(30));
  }
}

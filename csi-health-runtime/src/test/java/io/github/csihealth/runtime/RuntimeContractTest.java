package io.github.csihealth.runtime;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.contract.ContractEnvironment;
import io.github.csihealth.testkit.contract.ContractOptions;
import io.github.csihealth.testkit.contract.ContractRule;
import io.github.csihealth.testkit.contract.ControllerContract;
import io.github.csihealth.testkit.contract.ControllerUnderTest;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The monitor keeps the whole contract on both clients, and with both kinds of source. */
@Tag("slow")
class RuntimeContractTest {

  private abstract static class Contract extends ControllerContract {
    abstract Clients.Kind client();

    abstract void addSource(HealthMonitor.Builder builder, ContractEnvironment env);

    @Override
    protected ControllerUnderTest start(ContractEnvironment env) throws IOException {
      Clients.Client client = Clients.open(client(), Files.readString(env.kubeconfig()));
      var builder =
          HealthMonitor.builder(client.api(), env.driverName())
              .interval(Duration.ofMillis(20))
              .logger(new RecordingLogger());
      addSource(builder, env);
      HealthMonitor monitor = builder.start();
      return ControllerUnderTest.running(() -> {
        monitor.close();
        client.close();
      });
    }

    @Override
    protected void configure(ContractOptions options) {
      options.enable(ContractRule.values()).histories(1).timeout(Duration.ofSeconds(30));
    }
  }

  @Nested
  @Execution(ExecutionMode.CONCURRENT)
  class Fabric8WithALambda extends Contract {
    @Override
    Clients.Kind client() {
      return Clients.Kind.FABRIC8_DEFAULT;
    }

    @Override
    void addSource(HealthMonitor.Builder builder, ContractEnvironment env) {
      builder.source(() -> Maps.transformValues(env.vendorHealth(), VolumeHealthReport::of));
    }
  }

  @Nested
  @Execution(ExecutionMode.CONCURRENT)
  class OfficialClientWithADriver extends Contract {
    @Override
    Clients.Kind client() {
      return Clients.Kind.OFFICIAL;
    }

    @Override
    void addSource(HealthMonitor.Builder builder, ContractEnvironment env) {
      builder.source(CsiSource.of(env.driverChannel()));
    }
  }
}

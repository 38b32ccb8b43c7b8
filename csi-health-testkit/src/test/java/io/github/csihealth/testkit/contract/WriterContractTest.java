package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_38;

import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.support.DynamicTestTimeout;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.extension.ExtendWith;

/** The engine keeps every rule on each version, and writers that do not use it pass too. */
@ExtendWith(DynamicTestTimeout.class)
class WriterContractTest {
  private abstract static class EngineOnPods extends PodWriterContract {
    @Override
    protected Optional<HealthPatch> patch(
        String pod, String volume, VolumeHealthReport report, Instant now) {
      VolumeHealthStatus stored = Pod.parse(pod).volumeHealthOf(volume);
      VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, now, version());
      if (next.equals(stored)) {
        return Optional.empty();
      }
      return Optional.of(HealthPatch.ofPod(pod, volume, next, version()));
    }

    @Override
    protected void configure(ContractOptions options) {
      options.enable(ContractRule.values());
    }
  }

  private abstract static class EngineOnCsiNodes extends CsiNodeWriterContract {
    @Override
    protected Optional<HealthPatch> patch(
        String csiNode, String driver, StorageHealthReport report, Instant now) {
      StorageHealthStatus stored = CsiNode.parse(csiNode).storageHealthOf(driver);
      StorageHealthStatus next = HealthReconciler.reconcile(stored, report, now, version());
      if (next.equals(stored)) {
        return Optional.empty();
      }
      return Optional.of(HealthPatch.ofCsiNode(csiNode, driver, next, version()));
    }

    @Override
    protected void configure(ContractOptions options) {
      options.enable(ContractRule.values());
    }
  }

  @Nested
  class Pods137 extends EngineOnPods {}

  @Nested
  class Pods138 extends EngineOnPods {
    @Override
    protected KubernetesVersion version() {
      return V1_38;
    }
  }

  @Nested
  class CsiNodes137 extends EngineOnCsiNodes {}

  @Nested
  class CsiNodes138 extends EngineOnCsiNodes {
    @Override
    protected KubernetesVersion version() {
      return V1_38;
    }
  }

  @Nested
  class PodsByJsonPatch extends PodWriterContract {
    @Override
    protected Optional<HealthPatch> patch(
        String pod, String volume, VolumeHealthReport report, Instant now) {
      return PlainWriter.sendingJsonPatches().patch(pod, volume, report, now);
    }

    @Override
    protected String contentType(HealthPatch patch) {
      return "application/json-patch+json";
    }
  }

  @Nested
  class CsiNodesByHand extends CsiNodeWriterContract {
    @Override
    protected Optional<HealthPatch> patch(
        String csiNode, String driver, StorageHealthReport report, Instant now) {
      return PlainWriter.correct().patch(csiNode, driver, report, now);
    }

    @Override
    protected void configure(ContractOptions options) {
      options.driverName("d".repeat(63)); // The longest name that CSI allows.
    }
  }
}

package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Instant;
import org.junit.jupiter.api.Nested;

/**
 * The engine keeps every rule. The mutation tests run this class alone, to measure the contract, so
 * it must assert nothing of its own.
 */
class ReconcilerContractTest {
  private abstract static class WithAllRules extends ReconcilerContract {
    @Override
    protected void configure(ContractOptions options) {
      options.enable(ContractRule.values());
    }
  }

  @Nested
  class Version137 extends WithAllRules {
    @Override
    protected VolumeHealthStatus reconcile(
        VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
      return HealthReconciler.reconcile(stored, report, now);
    }
  }

  @Nested
  class Version138 extends WithAllRules {
    @Override
    protected VolumeHealthStatus reconcile(
        VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
      return HealthReconciler.reconcile(stored, report, now, KubernetesVersion.V1_38);
    }
  }

  /** A function may take a stored unrecognized status for Unknown, without moving the time. */
  @Nested
  class IgnoringUnrecognizedNames extends WithAllRules {
    @Override
    protected VolumeHealthStatus reconcile(
        VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
      var conditions =
          stored.conditions().stream()
              .map(each -> new VolumeHealthCondition(each.status(), each.reason(), each.message()))
              .toList();
      var renamed =
          new VolumeHealthStatus(
              conditions, stored.lastTransitionTime(), stored.isReportedHealthy());
      return HealthReconciler.reconcile(renamed, report, now, KubernetesVersion.V1_38);
    }
  }
}

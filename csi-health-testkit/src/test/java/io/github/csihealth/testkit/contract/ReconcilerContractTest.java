package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Instant;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

class ReconcilerContractTest extends ReconcilerContract {
  @Override
  protected VolumeHealthStatus reconcile(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    return HealthReconciler.reconcile(stored, report, now);
  }

  @Override
  protected void configure(ContractOptions options) {
    options.enable(ContractRule.values());
  }

  @Nested
  class WithExplicitHealth extends ReconcilerContract {
    @Override
    protected VolumeHealthStatus reconcile(
        VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
      return HealthReconciler.reconcile(stored, report, now, KubernetesVersion.V1_38);
    }
  }

  @ParameterizedTest
  @FieldSource("RULES")
  void eachRuleCatchesABrokenFunction(ContractRule rule) {
    var broken =
        new ReconcilerContract() {
          @Override
          protected VolumeHealthStatus reconcile(
              VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
            VolumeHealthStatus right = HealthReconciler.reconcile(stored, report, now);
            return switch (rule) {
              case REPORTS_ARE_STORED -> stored;
              case REPORTS_REPLACE_CONDITIONS ->
                  new VolumeHealthStatus(
                      report.addedTo(stored.conditions()), right.lastTransitionTime());
              case RECOVERY_CLEARS_CONDITIONS -> report.isHealthy() ? stored : right;
              case UNCHANGED_HEALTH_IS_NOT_WRITTEN, ONLY_TRANSITIONS_MOVE_THE_TIME ->
                  right.since(now);
              case TRANSITIONS_MOVE_THE_TIME ->
                  stored.isHealthy() ? right : right.since(stored.lastTransitionTime());
              case NEW_MESSAGES_ARE_STORED ->
                  HealthChange.between(stored, right) == HealthChange.MESSAGES ? stored : right;
              case UNKNOWN_IS_NOT_HEALTHY ->
                  report.conditions().isEmpty() ? VolumeHealthStatus.ABSENT : right;
              case UNKNOWN_STATUSES_ARE_TOLERATED -> report.problems().isEmpty() ? right : stored;
              default -> right;
            };
          }
        };
    assertThatThrownBy(() -> broken.checkRule(rule))
        .hasMessageStartingWith(rule + " is violated")
        .hasMessageContaining("-Dcsihealth.seed=")
        .hasMessageNotContaining("  5. ");
  }
}

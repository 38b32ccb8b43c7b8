package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.TestOutcomes;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs the contracts for reconcilers and writers, with the seed 1 unless the settings change it.
 */
final class FunctionContractRuns {

  interface Reconciler {
    VolumeHealthStatus reconcile(VolumeHealthStatus stored, VolumeHealthReport report, Instant now);
  }

  /** Patches the entry with this name in a pod or a CSINode, which is given as JSON. */
  interface Writer {
    Optional<HealthPatch> patch(String json, String name, HealthReport<?> report, Instant now);
  }

  static final Consumer<ContractOptions> DEFAULTS = options -> {};

  private FunctionContractRuns() {}

  static TestOutcomes runReconciler(Reconciler reconciler, Consumer<ContractOptions> settings) {
    var contract =
        new ReconcilerContract() {
          @Override
          protected VolumeHealthStatus reconcile(
              VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
            return reconciler.reconcile(stored, report, now);
          }

          @Override
          protected void configure(ContractOptions options) {
            settings.accept(options.seed(1));
          }
        };
    return TestOutcomes.run(contract.contract());
  }

  static TestOutcomes runOnPods(Writer writer, Consumer<ContractOptions> settings) {
    var contract =
        new PodWriterContract() {
          @Override
          protected Optional<HealthPatch> patch(
              String pod, String volume, VolumeHealthReport report, Instant now) {
            return writer.patch(pod, volume, report, now);
          }

          @Override
          protected void configure(ContractOptions options) {
            settings.accept(options.seed(1));
          }
        };
    return TestOutcomes.run(contract.contract());
  }

  static TestOutcomes runOnCsiNodes(
      Writer writer, String contentType, Consumer<ContractOptions> settings) {
    var contract =
        new CsiNodeWriterContract() {
          @Override
          protected Optional<HealthPatch> patch(
              String csiNode, String driver, StorageHealthReport report, Instant now) {
            return writer.patch(csiNode, driver, report, now);
          }

          @Override
          protected String contentType(HealthPatch patch) {
            return contentType;
          }

          @Override
          protected void configure(ContractOptions options) {
            settings.accept(options.seed(1));
          }
        };
    return TestOutcomes.run(contract.contract());
  }
}

package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.requirePercent;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.statistics.StatisticsReport;

@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
class WithFailedChecksTest {
  @Property(tries = 500, seed = "1")
  void theAnnotationAddsPartlyUnknownReports(
      @ForAll @WithFailedChecks VolumeUpdate volume,
      @ForAll @WithFailedChecks StorageUpdate storage,
      @ForAll @WithFailedChecks VolumeHealthReport volumeReport,
      @ForAll @WithFailedChecks StorageHealthReport storageReport) {
    requirePercent(20, "volume update", isPartlyUnknown(volume.report()));
    requirePercent(20, "storage update", isPartlyUnknown(storage.report()));
    requirePercent(20, "volume report", isPartlyUnknown(volumeReport));
    requirePercent(20, "storage report", isPartlyUnknown(storageReport));
  }

  @Property(tries = 1000, seed = "1")
  void someReportsArePartlyUnknownWithoutTheAnnotation(
      @ForAll VolumeUpdate volume,
      @ForAll StorageUpdate storage,
      @ForAll VolumeHealthReport volumeReport,
      @ForAll StorageHealthReport storageReport) {
    requireFewPartlyUnknown("volume update", volume.report());
    requireFewPartlyUnknown("storage update", storage.report());
    requireFewPartlyUnknown("volume report", volumeReport);
    requireFewPartlyUnknown("storage report", storageReport);
    requirePercent(1, "volume update lacks a fault", lacksAFault(volume.stored(), volume.report()));
    requirePercent(
        1, "storage update lacks a fault", lacksAFault(storage.stored(), storage.report()));
  }

  private static void requireFewPartlyUnknown(String label, HealthReport<?> report) {
    requirePercent(5, label, isPartlyUnknown(report));
    requirePercent(85, "other " + label, !isPartlyUnknown(report));
  }

  /** Whether the report is partly unknown, and would clear a fault if it replaced the status. */
  private static <C extends HealthCondition<C>> boolean lacksAFault(
      Health<C> stored, HealthReport<C> report) {
    return isPartlyUnknown(report) && !report.diff(stored).added().isEmpty();
  }

  @Property(tries = 200, seed = "1")
  void theAnnotationAppliesToProvidedValuesAndToElements(
      @ForAll("updatesOfV138") @WithFailedChecks VolumeUpdate update,
      @ForAll @Size(1) List<@WithFailedChecks VolumeHealthReport> reports) {
    requirePercent(20, "provided", update.hasFailedCheck());
    requirePercent(15, "element", isPartlyUnknown(reports.get(0)));
    // If the annotation were applied twice, fewer elements would be known.
    requirePercent(40, "known element", !reports.get(0).isUnknown());
  }

  @Provide
  Arbitrary<VolumeUpdate> updatesOfV138() {
    return HealthArbitraries.volumeUpdates(
        HealthArbitraries.volumeStatuses(KubernetesVersion.V1_38));
  }

  private static boolean isPartlyUnknown(HealthReport<?> report) {
    return report.isUnknown() && !report.faults().isEmpty();
  }
}

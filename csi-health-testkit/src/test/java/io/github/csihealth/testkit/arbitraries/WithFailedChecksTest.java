package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.requirePercent;
import static org.assertj.core.api.Assertions.assertThat;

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
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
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

  @Property(tries = 500)
  void noReportIsPartlyUnknownWithoutTheAnnotation(
      @ForAll VolumeUpdate volume,
      @ForAll StorageUpdate storage,
      @ForAll VolumeHealthReport volumeReport,
      @ForAll StorageHealthReport storageReport) {
    assertThat(
            List.<HealthReport<?>>of(
                volume.report(), storage.report(), volumeReport, storageReport))
        .noneMatch(WithFailedChecksTest::isPartlyUnknown);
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

  @Property(tries = 1)
  @PerProperty(IsRejected.class)
  void theAnnotationIsRejectedWhereItHasNoEffect(
      @ForAll @WithFailedChecks List<VolumeHealthReport> reports) {}

  public static class IsRejected implements PerProperty.Lifecycle {
    @Override
    public void onSuccess() {
      throw new AssertionError("the annotation was ignored");
    }

    @Override
    public PropertyExecutionResult onFailure(PropertyExecutionResult result) {
      assertThat(result.throwable().orElseThrow())
          .hasMessageContaining("applies to reports and updates, not to List");
      return result.mapToSuccessful();
    }
  }

  private static boolean isPartlyUnknown(HealthReport<?> report) {
    return report.isUnknown() && !report.conditions().isEmpty();
  }
}

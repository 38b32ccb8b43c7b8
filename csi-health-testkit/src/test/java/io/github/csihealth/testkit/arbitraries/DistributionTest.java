package io.github.csihealth.testkit.arbitraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.github.csihealth.csi.v1.VolumeCapability.AccessMode.Mode;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthDiff;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import java.lang.reflect.RecordComponent;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.lifecycle.PerProperty;
import net.jqwik.api.lifecycle.PropertyExecutionResult;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Each kind of value stays frequent, as the Javadoc of HealthArbitraries says. The seeds are fixed
 * so that chance cannot fail a build.
 */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
class DistributionTest {

  @Property(tries = 3000, seed = "1")
  void volumeUpdatesCoverEachKindOfChange(@ForAll VolumeUpdate update) {
    VolumeHealthStatus stored = update.stored();
    coverStatus(stored);
    often(10, "no time", !stored.isHealthy() && stored.lastTransitionTime() == null);
    coverReport(stored, update.reported(), update.report());
    coverEdits(
        VolumeHealthCondition.class,
        stored.conditions(),
        update.reported(),
        stored.diff(update.report()));
  }

  @Property(tries = 3000, seed = "1")
  void storageUpdatesCoverEachKindOfChange(@ForAll StorageUpdate update) {
    var stored =
        new StorageHealthStatus(
            update.stored().conditions().stream().map(c -> c.since(null)).toList());
    coverStatus(update.stored());
    often(
        10,
        "no time",
        update.stored().conditions().stream().anyMatch(c -> c.lastTransitionTime() == null));
    coverReport(stored, update.reported(), update.report());
    coverEdits(
        StorageHealthCondition.class,
        stored.conditions(),
        update.reported(),
        stored.diff(update.report()));
    often(
        2,
        "only modes differ",
        stored.conditions().stream().anyMatch(c -> stored.get(c.status(), c.reason()).size() > 1));
  }

  @Property(tries = 500, seed = "1")
  void theAnnotationAddsPartlyUnknownReports(
      @ForAll @WithFailedChecks VolumeUpdate volume,
      @ForAll @WithFailedChecks StorageUpdate storage,
      @ForAll @WithFailedChecks VolumeHealthReport volumeReport,
      @ForAll @WithFailedChecks StorageHealthReport storageReport) {
    often(20, "volume update", isPartlyUnknown(volume.report()));
    often(20, "storage update", isPartlyUnknown(storage.report()));
    often(20, "volume report", isPartlyUnknown(volumeReport));
    often(20, "storage report", isPartlyUnknown(storageReport));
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
        .noneMatch(DistributionTest::isPartlyUnknown);
  }

  @Property(tries = 200, seed = "1")
  void theAnnotationAppliesToProvidedValuesAndToElements(
      @ForAll("oldUpdates") @WithFailedChecks VolumeUpdate update,
      @ForAll @Size(1) List<@WithFailedChecks VolumeHealthReport> reports) {
    often(20, "provided", update.hasFailedCheck());
    often(15, "element", isPartlyUnknown(reports.get(0)));
    often(40, "not twice", !reports.get(0).isUnknown());
  }

  @Provide
  Arbitrary<VolumeUpdate> oldUpdates() {
    return HealthArbitraries.volumeUpdates(
        HealthArbitraries.volumeStatuses(KubernetesVersion.V1_37));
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

  @Property(tries = 500, seed = "1")
  void storageResponsesCoverEachCapability(@ForAll NodeGetStorageHealthResponse response) {
    List<VolumeCapability> capabilities =
        response.getBackendHealthList().stream()
            .map(StorageBackendHealth::getVolumeCapability)
            .toList();
    for (Mode mode : EnumSet.complementOf(EnumSet.of(Mode.UNKNOWN, Mode.UNRECOGNIZED))) {
      often(
          2, mode.name(), capabilities.stream().anyMatch(c -> c.getAccessMode().getMode() == mode));
    }
    often(5, "block", capabilities.stream().anyMatch(VolumeCapability::hasBlock));
    often(
        5,
        "mount options",
        capabilities.stream().anyMatch(c -> c.getMount().getMountFlagsCount() > 0));
  }

  @Property(tries = 300, seed = "1")
  void invalidResponsesCoverEachKindOfDefect(
      @ForAll @Invalid NodeGetVolumeHealthResponse response) {
    VolumeHealth health = response.getVolumeHealth();
    often(5, "no volume_health", !response.hasVolumeHealth());
    often(5, "no ID", response.hasVolumeHealth() && health.getVolumeId().isEmpty());
    often(
        5,
        "unknown number",
        health.getHealthStatusesList().stream()
            .anyMatch(e -> e.getStatus() == VolumeHealthErrorType.UNRECOGNIZED));
    String problems = HealthMapping.toReport(health).problems().toString();
    for (String problem :
        List.of("invalid reason", "message truncated", "more than once", "16 of 17")) {
      often(4, problem, problems.contains(problem));
    }
  }

  private static <C extends HealthCondition<C>> void coverStatus(Health<C> status) {
    for (HealthState state : HealthState.values()) {
      often(3, state.name(), status.state() == state);
    }
    List<C> stored = status.conditions();
    often(10, "16 conditions", stored.size() == 16);
    often(2, "4 to 14 conditions", stored.size() >= 4 && stored.size() <= 14);
    often(
        3,
        "Unknown beside a fault",
        status.state() == HealthState.UNHEALTHY && !stored.stream().allMatch(C::isKnown));
    often(5, "longest reason", stored.stream().anyMatch(c -> c.reason().length() == 256));
    often(
        5,
        "longest message",
        stored.stream().anyMatch(c -> c.message().getBytes(UTF_8).length == 1024));
  }

  private static <C extends HealthCondition<C>> void coverReport(
      Health<C> stored, List<C> reported, HealthReport<C> report) {
    boolean hasFault = stored.state() == HealthState.UNHEALTHY;
    often(3, "recovered", hasFault && report.isHealthy());
    often(
        1,
        "failed check",
        hasFault && report.isUnknown() && reported.get(0).reason().equals("HealthUnknown"));
    often(3, "wholly unknown", hasFault && report.isUnknown());
    often(
        2, "unknown beside known", !report.isUnknown() && !reported.stream().allMatch(C::isKnown));
    often(2, "more than 16", reported.stream().filter(C::isKnown).count() > 16);
    often(
        0.5, "from 15 to 16", stored.conditions().size() == 15 && report.conditions().size() == 16);
    often(
        0.5, "from 16 to 15", stored.conditions().size() == 16 && report.conditions().size() == 15);
    often(0.5, "from 16 to 17", stored.conditions().size() == 16 && reported.size() == 17);
  }

  private static <C extends HealthCondition<C>> void coverEdits(
      Class<C> type, List<C> stored, List<C> next, HealthDiff<C> diff) {
    var sizes = List.of(diff.added().size(), diff.removed().size(), diff.changed().size());
    boolean isKnown = next.stream().allMatch(C::isKnown);
    often(3, "equal", !stored.isEmpty() && stored.equals(next));
    often(2, "reordered", isKnown && diff.isEmpty() && !stored.equals(next));
    often(3, "added", !stored.isEmpty() && sizes.equals(List.of(1, 0, 0)));
    often(2, "removed", isKnown && !next.isEmpty() && sizes.equals(List.of(0, 1, 0)));
    often(2, "added, with a new message", sizes.equals(List.of(1, 0, 1)));

    assertThat(next)
        .noneMatch(reported -> stored.stream().anyMatch(old -> old.reason() == reported.reason()));

    List<C> before = stored.stream().filter(c -> !next.contains(c)).toList();
    List<C> after = next.stream().filter(c -> !stored.contains(c)).toList();
    boolean isOneEdited = isKnown && before.size() == 1 && after.size() == 1;
    List<String> edited =
        isOneEdited ? differingFields(type, before.get(0), after.get(0)) : List.of();
    for (RecordComponent field : reportedFields(type)) {
      often(3, "only the " + field.getName(), edited.equals(List.of(field.getName())));
    }
    often(
        2,
        "only the case of the reason",
        edited.equals(List.of("reason"))
            && Ascii.equalsIgnoreCase(before.get(0).reason(), after.get(0).reason()));
  }

  private static List<RecordComponent> reportedFields(Class<?> type) {
    return Stream.of(type.getRecordComponents())
        .filter(field -> !field.getName().matches("statusText|lastTransitionTime"))
        .toList();
  }

  private static <C> List<String> differingFields(Class<C> type, C one, C other) {
    return reportedFields(type).stream()
        .filter(
            field ->
                assertDoesNotThrow(
                    () ->
                        !Objects.equals(
                            field.getAccessor().invoke(one), field.getAccessor().invoke(other))))
        .map(RecordComponent::getName)
        .toList();
  }

  private static boolean isPartlyUnknown(HealthReport<?> report) {
    return report.isUnknown() && !report.conditions().isEmpty();
  }

  private static void often(double percentage, String label, boolean occurs) {
    Statistics.label(label)
        .collect(occurs)
        .coverage(coverage -> coverage.check(true).percentage(p -> p >= percentage));
  }
}

package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.requirePercent;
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
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import io.github.csihealth.testkit.support.UpdatesOfV138;
import java.lang.reflect.RecordComponent;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Each kind of value stays frequent, as the Javadoc of HealthArbitraries says. The seeds are fixed
 * so that chance cannot fail a build.
 */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
class DistributionTest implements UpdatesOfV138 {
  private static final String FAILED_CHECK_REASON = "HealthUnknown";

  @Property(tries = 3000, seed = "1")
  void volumeUpdatesCoverEachKindOfChange(@ForAll("volumeUpdatesOfV138") VolumeUpdate update) {
    VolumeHealthStatus stored = update.stored();
    coverStatus(stored);
    requirePercent(10, "no time", !stored.isHealthy() && stored.lastTransitionTime() == null);
    coverReport(stored, update.reported(), update.report());
    coverEdits(
        VolumeHealthCondition.class,
        stored.conditions(),
        update.reported(),
        stored.diff(update.report()));
  }

  @Property(tries = 3000, seed = "1")
  void storageUpdatesCoverEachKindOfChange(@ForAll("storageUpdatesOfV138") StorageUpdate update) {
    // A report has no times, so compare it with the stored conditions without theirs.
    var stored =
        new StorageHealthStatus(
            update.stored().conditions().stream().map(c -> c.since(null)).toList());
    coverStatus(update.stored());
    requirePercent(
        10,
        "no time",
        update.stored().conditions().stream().anyMatch(c -> c.lastTransitionTime() == null));
    coverReport(stored, update.reported(), update.report());
    coverEdits(
        StorageHealthCondition.class,
        stored.conditions(),
        update.reported(),
        stored.diff(update.report()));
    requirePercent(
        2,
        "only modes differ",
        stored.conditions().stream().anyMatch(c -> stored.get(c.status(), c.reason()).size() > 1));
  }

  @Property(tries = 500, seed = "1")
  void storageResponsesCoverEachCapability(@ForAll NodeGetStorageHealthResponse response) {
    List<VolumeCapability> capabilities =
        response.getBackendHealthList().stream()
            .map(StorageBackendHealth::getVolumeCapability)
            .toList();
    for (Mode mode : EnumSet.complementOf(EnumSet.of(Mode.UNKNOWN, Mode.UNRECOGNIZED))) {
      requirePercent(
          2, mode.name(), capabilities.stream().anyMatch(c -> c.getAccessMode().getMode() == mode));
    }
    requirePercent(5, "block", capabilities.stream().anyMatch(VolumeCapability::hasBlock));
    requirePercent(
        5,
        "mount options",
        capabilities.stream().anyMatch(c -> c.getMount().getMountFlagsCount() > 0));
  }

  @Property(tries = 300, seed = "1")
  void invalidResponsesCoverEachKindOfDefect(
      @ForAll @Invalid NodeGetVolumeHealthResponse response) {
    VolumeHealth health = response.getVolumeHealth();
    requirePercent(5, "no volume_health", !response.hasVolumeHealth());
    requirePercent(5, "no ID", response.hasVolumeHealth() && health.getVolumeId().isEmpty());
    requirePercent(
        5,
        "unknown number",
        health.getHealthStatusesList().stream()
            .anyMatch(e -> e.getStatus() == VolumeHealthErrorType.UNRECOGNIZED));
    String problems = HealthMapping.toReport(health).problems().toString();
    for (String problem :
        List.of("invalid reason", "message truncated", "more than once", "16 of 17")) {
      requirePercent(4, problem, problems.contains(problem));
    }
  }

  private static <C extends HealthCondition<C>> void coverStatus(Health<C> status) {
    for (HealthState state : HealthState.values()) {
      requirePercent(3, state.name(), status.state() == state);
    }
    List<C> stored = status.conditions();
    requirePercent(10, "16 conditions", stored.size() == 16);
    requirePercent(2, "4 to 14 conditions", stored.size() >= 4 && stored.size() <= 14);
    requirePercent(
        3,
        "Unknown beside a fault",
        status.state() == HealthState.UNHEALTHY
            && !stored.stream().allMatch(HealthCondition::isKnown));
    requirePercent(5, "longest reason", stored.stream().anyMatch(c -> c.reason().length() == 256));
    requirePercent(
        5,
        "longest message",
        stored.stream().anyMatch(c -> c.message().getBytes(UTF_8).length == 1024));
  }

  /** The report is made from what the driver has sent, and keeps at most 16 known conditions. */
  private static <C extends HealthCondition<C>> void coverReport(
      Health<C> stored, List<C> sentByDriver, HealthReport<C> report) {
    boolean hasFault = stored.state() == HealthState.UNHEALTHY;
    requirePercent(3, "recovered", hasFault && report.isHealthy());
    // An unknown report comes from a failed check, or from a newer driver's unknown statuses.
    boolean isFailedCheck =
        hasFault
            && sentByDriver.stream()
                .anyMatch(c -> c.reason().equals(FAILED_CHECK_REASON) && !c.isKnown());
    requirePercent(1, "failed check", isFailedCheck);
    requirePercent(3, "wholly unknown", hasFault && report.state() == HealthState.UNKNOWN);
    requirePercent(
        3, "partly unknown", hasFault && report.isUnknown() && !report.faults().isEmpty());
    requirePercent(
        2,
        "unknown beside known",
        !report.isUnknown() && !sentByDriver.stream().allMatch(HealthCondition::isKnown));
    requirePercent(
        2, "more than 16", sentByDriver.stream().filter(HealthCondition::isKnown).count() > 16);
    requirePercent(
        0.5, "from 15 to 16", stored.conditions().size() == 15 && report.faults().size() == 16);
    requirePercent(
        0.5, "from 16 to 15", stored.conditions().size() == 16 && report.faults().size() == 15);
    requirePercent(
        0.5, "from 16 to 17", stored.conditions().size() == 16 && sentByDriver.size() == 17);
  }

  private static <C extends HealthCondition<C>> void coverEdits(
      Class<C> type, List<C> stored, List<C> next, HealthDiff<C> diff) {
    int added = diff.added().size();
    int removed = diff.removed().size();
    int changed = diff.changed().size();
    boolean isKnown = next.stream().allMatch(HealthCondition::isKnown);
    requirePercent(3, "equal", !stored.isEmpty() && stored.equals(next));
    requirePercent(2, "reordered", isKnown && diff.isEmpty() && !stored.equals(next));
    requirePercent(3, "added", !stored.isEmpty() && added == 1 && removed == 0 && changed == 0);
    requirePercent(
        2, "removed", isKnown && !next.isEmpty() && added == 0 && removed == 1 && changed == 0);
    requirePercent(2, "added, with a new message", added == 1 && removed == 0 && changed == 1);

    // Each reported reason is a new String, so that code which compares reasons with == fails.
    assertThat(next)
        .noneMatch(reported -> stored.stream().anyMatch(old -> old.reason() == reported.reason()));

    coverEditsOfOneField(type, stored, next);
  }

  private static <C extends HealthCondition<C>> void coverEditsOfOneField(
      Class<C> type, List<C> stored, List<C> next) {
    List<C> before = stored.stream().filter(c -> !next.contains(c)).toList();
    List<C> after = next.stream().filter(c -> !stored.contains(c)).toList();
    boolean isOneEdited =
        next.stream().allMatch(HealthCondition::isKnown) && before.size() == 1 && after.size() == 1;
    List<String> edited =
        isOneEdited ? differingFields(type, before.get(0), after.get(0)) : List.of();
    for (RecordComponent field : reportedFields(type)) {
      requirePercent(3, "only the " + field.getName(), edited.equals(List.of(field.getName())));
    }
    requirePercent(
        2,
        "only the case of the reason",
        edited.equals(List.of("reason"))
            && Ascii.equalsIgnoreCase(before.get(0).reason(), after.get(0).reason()));
  }

  /** The fields of a condition that a driver chooses. */
  private static List<RecordComponent> reportedFields(Class<?> type) {
    return Stream.of(type.getRecordComponents())
        .filter(field -> !field.getName().matches("statusText|lastTransitionTime"))
        .toList();
  }

  private static <C> List<String> differingFields(Class<C> type, C one, C other) {
    return reportedFields(type).stream()
        .filter(field ->
            assertDoesNotThrow(() ->
                !Objects.equals(
                    field.getAccessor().invoke(one), field.getAccessor().invoke(other))))
        .map(RecordComponent::getName)
        .toList();
  }
}

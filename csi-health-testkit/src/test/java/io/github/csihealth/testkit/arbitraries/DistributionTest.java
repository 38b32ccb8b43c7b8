package io.github.csihealth.testkit.arbitraries;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthDiff;
import io.github.csihealth.model.HealthState;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/** Boundary cases stay frequent. The seeds are fixed so that chance cannot fail a build. */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
class DistributionTest {

  @Property(tries = 500, seed = "1")
  void volumeUpdatesCoverEachKindOfChange(@ForAll HealthArbitraries.VolumeUpdate update) {
    coverStatus(update.stored());
    coverSteps(
        update.stored().conditions(), update.reported(), update.stored().diff(update.report()));
  }

  @Property(tries = 500, seed = "1")
  void storageUpdatesCoverEachKindOfChange(@ForAll HealthArbitraries.StorageUpdate update) {
    var stored = update.stored().conditions().stream().map(c -> c.since(null)).toList();
    coverStatus(update.stored());
    coverSteps(stored, update.reported(), update.stored().diff(update.report()));
    often(
        2,
        "only modes differ",
        stored.stream().anyMatch(c -> update.stored().get(c.status(), c.reason()).size() > 1));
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
    often(4, "16 conditions", stored.size() == 16);
    often(5, "longest reason", stored.stream().anyMatch(c -> c.reason().length() == 256));
    often(
        5,
        "longest message",
        stored.stream().anyMatch(c -> c.message().getBytes(UTF_8).length == 1024));
  }

  private static <C extends HealthCondition<C>> void coverSteps(
      List<C> stored, List<C> next, HealthDiff<C> diff) {
    var sizes = List.of(diff.added().size(), diff.removed().size(), diff.changed().size());
    boolean isKnown = next.stream().allMatch(C::isKnown);
    often(6, "equal", !stored.isEmpty() && stored.equals(next));
    often(4, "reordered", isKnown && diff.isEmpty() && !stored.equals(next));
    often(8, "message only", sizes.equals(List.of(0, 0, 1)));
    often(5, "added", !stored.isEmpty() && sizes.equals(List.of(1, 0, 0)));
    often(3, "removed", isKnown && !next.isEmpty() && sizes.equals(List.of(0, 1, 0)));
    often(
        5,
        "other status",
        sizes.equals(List.of(1, 1, 0))
            && diff.added().get(0).reason().equals(diff.removed().get(0).reason()));
    often(5, "recovered", !stored.isEmpty() && next.isEmpty());
    often(4, "unknown report", !stored.isEmpty() && !isKnown);
  }

  private static void often(double percentage, String label, boolean occurs) {
    Statistics.label(label)
        .collect(occurs)
        .coverage(coverage -> coverage.check(true).percentage(p -> p >= percentage));
  }
}

package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.Distributions.samples;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import net.jqwik.api.Example;

/** The series find the usual bugs in "act once, at the third report of the same fault". */
class ReportSeriesTest {
  private enum Bug {
    NONE,
    RECOVERY_DOES_NOT_RESET,
    NEW_MESSAGE_RESETS,
    FAILED_CHECK_RESETS,
    ACTS_AGAIN
  }

  /** Returns the indexes of the reports at which an operator with this bug acts. */
  private static List<Integer> actions(List<VolumeHealthReport> reports, Bug bug) {
    var actions = new ArrayList<Integer>();
    VolumeHealthReport fault = VolumeHealthReport.HEALTHY;
    int count = 0;
    for (int i = 0; i < reports.size(); i++) {
      VolumeHealthReport report = reports.get(i);
      if (report.isUnknown()) {
        count = bug == Bug.FAILED_CHECK_RESETS ? 0 : count;
      } else if (report.isHealthy()) {
        count = bug == Bug.RECOVERY_DOES_NOT_RESET ? count : 0;
      } else {
        boolean isSame =
            bug == Bug.NEW_MESSAGE_RESETS ? fault.equals(report) : hasSameKeys(fault, report);
        count = isSame ? count + 1 : 1;
        fault = report;
        if (count == 3 || (count > 3 && bug == Bug.ACTS_AGAIN)) {
          actions.add(i);
        }
      }
    }
    return actions;
  }

  private static boolean hasSameKeys(VolumeHealthReport one, VolumeHealthReport other) {
    return one.diff(other).added().isEmpty() && one.diff(other).removed().isEmpty();
  }

  @Example
  void eachBugIsFoundWithEachSeedAndShrinksToAShortSeries() {
    for (Bug bug : EnumSet.complementOf(EnumSet.of(Bug.NONE))) {
      // Three faults show that a new message resets. Each other bug needs a fourth report.
      int shortest = bug == Bug.NEW_MESSAGE_RESETS ? 3 : 4;
      for (int seed = 1; seed <= 10; seed++) {
        List<VolumeHealthReport> shrunk =
            Counterexamples.find(
                HealthArbitraries.volumeReportSeries(),
                /* tries= */ 200,
                seed,
                reports -> actions(reports, bug).equals(actions(reports, Bug.NONE)));
        assertThat(shrunk).as("%s with seed %d", bug, seed).hasSize(shortest);
      }
    }
  }

  @Example
  void seriesAreAsTheJavadocSays() {
    List<List<VolumeHealthReport>> all = samples(HealthArbitraries.volumeReportSeries(), 1000);

    assertThat(all).noneMatch(List::isEmpty);
    assertThat(all.stream().mapToInt(List::size).average().orElseThrow())
        .as("about 24 reports")
        .isBetween(21.0, 27.0);
    assertThat(all.stream().filter(series -> series.get(0).isHealthy()).count())
        .as("a quarter start healthy")
        .isBetween(200L, 300L);
    assertThat(all.stream().flatMap(List::stream))
        .allMatch(report -> report.isUnknown() || report.problems().isEmpty());
    assertThat(countSeriesWithStep(all, (before, after) -> !before.diff(after).changed().isEmpty()))
        .as("with a new message")
        .isGreaterThan(300);
    assertThat(
            countSeriesWithStep(
                all, (before, after) -> after.isUnknown() && !after.faults().isEmpty()))
        .as("with a partly unknown report")
        .isGreaterThan(150);
    assertThat(countSeriesWithStep(all, ReportSeriesTest::worsens)).isGreaterThan(30);
  }

  private static boolean worsens(VolumeHealthReport before, VolumeHealthReport after) {
    return before.faults().size() == 1
        && after.faults().size() == 1
        && before.faults().get(0).reason().equals(after.faults().get(0).reason())
        && after.faults().get(0).compareTo(before.faults().get(0)) < 0;
  }

  private static long countSeriesWithStep(
      List<List<VolumeHealthReport>> all,
      BiPredicate<VolumeHealthReport, VolumeHealthReport> step) {
    return all.stream()
        .filter(series ->
            IntStream.range(1, series.size())
                .anyMatch(i -> step.test(series.get(i - 1), series.get(i))))
        .count();
  }
}

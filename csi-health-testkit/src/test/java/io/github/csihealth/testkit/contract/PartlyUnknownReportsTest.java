package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.contract.ApiRequests.MERGE_PATCH;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnCsiNodes;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnPods;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runReconciler;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.TestOutcomes;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** By default, each contract for a function demands only that such a report loses no fault. */
@Tag("slow")
class PartlyUnknownReportsTest {
  /** The default rules. The enumerated calls find these bugs, so few random histories suffice. */
  private static final Consumer<ContractOptions> DEFAULTS = options -> options.histories(5);

  /** What a function stores for a partly unknown report. It leaves other reports to the engine. */
  enum Handling {
    IGNORES,
    ADDS_WHILE_THERE_IS_ROOM,
    /** Of equally severe faults, it keeps other ones than the engine does. */
    KEEPS_THE_MOST_SEVERE,
    REPLACES,
    DROPS_THE_WORST_AT_THE_LIMIT,
    DROPS_TWO_AT_THE_LIMIT,
    THROWS;

    <C extends HealthCondition<C>> List<C> conditions(List<C> stored, HealthReport<C> report) {
      List<C> faults = stored.stream().filter(HealthCondition::isKnown).toList();
      var storedKeys = new TreeSet<>(faults);
      List<C> added = report.faults().stream().filter(each -> !storedKeys.contains(each)).toList();
      List<C> all = Stream.concat(faults.stream(), added.stream()).toList();
      List<C> sorted = all.stream().sorted().toList();
      return switch (this) {
        case IGNORES -> faults;
        case ADDS_WHILE_THERE_IS_ROOM -> all.stream().limit(16).toList();
        case KEEPS_THE_MOST_SEVERE -> withoutFirstOfMildestStatus(sorted);
        case REPLACES -> report.faults();
        case DROPS_THE_WORST_AT_THE_LIMIT -> sorted.reversed().stream().limit(16).toList();
        case DROPS_TWO_AT_THE_LIMIT -> sorted.size() > 16 ? sorted.subList(0, 15) : sorted;
        case THROWS -> throw new IllegalStateException("unknown health has no conditions");
      };
    }

    private static <C extends HealthCondition<C>> List<C> withoutFirstOfMildestStatus(
        List<C> sorted) {
      var kept = new LinkedHashSet<>(sorted);
      while (kept.size() > 16) {
        String mildest = kept.getLast().statusText();
        kept.remove(
            kept.stream().filter(c -> c.statusText().equals(mildest)).findFirst().orElseThrow());
      }
      return List.copyOf(kept);
    }

    VolumeHealthStatus next(VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
      if (!isPartlyUnknown(report)) {
        return HealthReconciler.reconcile(stored, report, now);
      }
      var known = VolumeHealthReport.of(conditions(stored.conditions(), report));
      return HealthReconciler.reconcile(stored, known, now);
    }

    StorageHealthStatus next(StorageHealthStatus stored, StorageHealthReport report, Instant now) {
      if (!isPartlyUnknown(report)) {
        return HealthReconciler.reconcile(stored, report, now);
      }
      var known = StorageHealthReport.of(conditions(stored.conditions(), report));
      return HealthReconciler.reconcile(stored, known, now);
    }

    Optional<HealthPatch> patchPod(String pod, String volume, HealthReport<?> report, Instant now) {
      VolumeHealthStatus stored = Pod.parse(pod).volumeHealthOf(volume);
      return Optional.of(next(stored, (VolumeHealthReport) report, now))
          .filter(next -> !next.equals(stored))
          .map(next -> HealthPatch.ofPod(pod, volume, next, V1_37));
    }

    Optional<HealthPatch> patchNode(
        String node, String driver, HealthReport<?> report, Instant now) {
      StorageHealthStatus stored = CsiNode.parse(node).storageHealthOf(driver);
      return Optional.of(next(stored, (StorageHealthReport) report, now))
          .filter(next -> !next.equals(stored))
          .map(next -> HealthPatch.ofCsiNode(node, driver, next, V1_37));
    }
  }

  private static boolean isPartlyUnknown(HealthReport<?> report) {
    return report.isUnknown() && !report.faults().isEmpty();
  }

  private static List<TestOutcomes> runEachContract(
      Handling handling, Consumer<ContractOptions> settings) {
    return List.of(
        runReconciler(handling::next, settings),
        runOnPods(handling::patchPod, settings),
        runOnCsiNodes(handling::patchNode, MERGE_PATCH, settings));
  }

  @ParameterizedTest
  @EnumSource(names = {"IGNORES", "ADDS_WHILE_THERE_IS_ROOM", "KEEPS_THE_MOST_SEVERE"})
  void aFunctionThatLosesNoFaultPasses(Handling handling) {
    for (TestOutcomes outcomes : runEachContract(handling, DEFAULTS)) {
      assertThat(outcomes.notPassed()).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"REPLACES", "DROPS_THE_WORST_AT_THE_LIMIT", "DROPS_TWO_AT_THE_LIMIT"})
  void aFunctionThatLosesAFaultFails(Handling handling) {
    for (TestOutcomes outcomes : runEachContract(handling, DEFAULTS)) {
      assertThat(outcomes.failures()).containsOnlyKeys("FAILED_RPCS_CLEAR_NOTHING");
      assertThat(outcomes.failures().get("FAILED_RPCS_CLEAR_NOTHING"))
          .hasMessageContainingAll(
              "the result has lost [", "keep the stored faults", "combined with a failed check")
          .hasMessageNotContaining("random history");
    }
  }

  @Test
  void aFunctionThatThrowsFails() {
    for (TestOutcomes outcomes : runEachContract(Handling.THROWS, DEFAULTS)) {
      assertThat(outcomes.failures()).containsOnlyKeys("FAILED_RPCS_CLEAR_NOTHING");
    }
  }

  @Test
  void theOptionalRuleRequiresTheNewFaults() {
    ContractRule rule = ContractRule.PARTLY_FAILED_CHECKS_ONLY_ADD;

    for (TestOutcomes outcomes : runEachContract(Handling.IGNORES, o -> o.enable(rule))) {
      assertThat(outcomes.failures()).containsOnlyKeys("PARTLY_FAILED_CHECKS_ONLY_ADD");
    }
  }

  @Test
  void aWriterThatExceedsTheLimitBreaksOnlyTheOptionalRule() {
    ReconcilerBug bug = ReconcilerBug.A_PARTIAL_REPORT_EXCEEDS_THE_LIMIT;
    FunctionContractRuns.Writer writer =
        (pod, volume, report, now) -> {
          VolumeHealthStatus stored = Pod.parse(pod).volumeHealthOf(volume);
          return Optional.of(bug.reconcile(stored, (VolumeHealthReport) report, now))
              .filter(next -> !next.equals(stored))
              .map(next -> HealthPatch.ofPod(pod, volume, next, V1_37));
        };

    assertThat(runOnPods(writer, DEFAULTS).notPassed()).isEmpty();
    assertThat(runOnPods(writer, options -> options.enable(bug.rule)).failures())
        .containsOnlyKeys("PARTLY_FAILED_CHECKS_ONLY_ADD");
  }
}

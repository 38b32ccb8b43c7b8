package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.contract.ApiRequests.MERGE_PATCH;
import static io.github.csihealth.testkit.contract.ContractRule.ALL_VOLUMES_IN_USE_ARE_MONITORED;
import static io.github.csihealth.testkit.contract.ContractRule.FAILED_WRITES_ARE_RETRIED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnCsiNodes;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runOnPods;
import static io.github.csihealth.testkit.contract.FunctionContractRuns.runReconciler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.TestOutcomes;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.contract.FunctionContractRuns.Reconciler;
import io.github.csihealth.testkit.contract.FunctionContractRuns.Writer;
import io.github.csihealth.testkit.support.Eventually;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In each contract, the printed seed replays a bug that only one kind of object shows. */
class ReplayTest {
  private static final long FIRST_SEED = 1;

  /** A run ends at its first failure, so this is only an upper limit. */
  private static final int ENOUGH_HISTORIES = 1000;

  /** Only random histories reach this time. */
  private static final Instant LATE = Instant.parse("2026-02-20T00:00:00Z");

  /** Returns the failure, after checking that its seed gives the same one at the first attempt. */
  private static String assertSeedReplays(LongFunction<String> failureFromSeed) {
    String failure = failureFromSeed.apply(FIRST_SEED);
    long seed = Long.parseLong(failure.replaceFirst("(?s).*-Dcsihealth.seed=(\\d+).*", "$1"));
    assertThat(seed).as("the first histories must pass").isGreaterThan(FIRST_SEED);
    assertThat(failureFromSeed.apply(seed)).isEqualTo(failure);
    return failure;
  }

  private static String firstFailureOf(TestOutcomes outcomes) {
    assertThat(outcomes.failures()).isNotEmpty();
    return outcomes.failures().values().iterator().next().getMessage();
  }

  /** Gives up on a ReadWriteMany PVC named b after a failed write. */
  private static ControllerUnderTest givingUpOnSharedPvcs(ContractEnvironment env) {
    var rest = new Rest(env.server());
    var abandoned = new HashSet<String>();
    return ControllerUnderTest.stepped(() -> {
      var health = env.vendorHealth();
      Instant now = env.clock().instant();
      var volumes =
          env.server().list("persistentvolumes").stream().map(PersistentVolume::parse).toList();
      for (String json : env.server().list("persistentvolumeclaims")) {
        Claim claim = Claim.parse(json);
        for (PersistentVolume volume : volumes) {
          if (!volume.isBoundTo(claim) || abandoned.contains(claim.uid())) {
            continue;
          }
          var stored = claim.healthIn(HealthPlace.STATUS);
          var report = VolumeHealthReport.of(health.getOrDefault(volume.volumeHandle(), List.of()));
          var next = HealthReconciler.reconcile(stored, report, now);
          var patch = HealthPatch.ofClaim(claim, next, V1_37);
          if (next.equals(stored)) {
            continue;
          }
          int code = rest.patch(patch.path(), Rest.MERGE, patch.body()).code();
          if (code != 200 && claim.name().equals("b") && json.contains("ReadWriteMany")) {
            abandoned.add(claim.uid());
          }
        }
      }
    });
  }

  private static String shrunkHistoryFrom(long seed) {
    var options =
        new ContractOptions().seed(seed).histories(ENOUGH_HISTORIES).disable(ContractRule.values());
    options.enable(REPORTS_ARE_STORED, ALL_VOLUMES_IN_USE_ARE_MONITORED, FAILED_WRITES_ARE_RETRIED);
    options.timeToShrink = Eventually.NEVER; // No time limit, so both runs shrink alike.
    String failure =
        assertThrows(
                AssertionError.class,
                () -> {
                  var contract = new ContractFixture(options);
                  try {
                    contract.open(ReplayTest::givingUpOnSharedPvcs);
                    // Random histories vary the kind of PVC only once this test has passed.
                    contract.check(ALL_VOLUMES_IN_USE_ARE_MONITORED);
                    contract.checkRandomHistories();
                  } finally {
                    contract.close();
                  }
                })
            .getMessage();
    // The text before the history differs in a replay: its namespace has the history's number.
    return failure.substring(failure.indexOf("Shrunk history"));
  }

  @Test
  @Tag("slow")
  void aControllerThatFailsOnOneKindOfPvc() {
    assertThat(assertSeedReplays(ReplayTest::shrunkHistoryFrom).lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("Shrunk history"),
            line -> assertThat(line).contains("1. ", "PVC b", "write"),
            line -> assertThat(line).isEqualTo("The kind of PVC may matter:"),
            line -> assertThat(line).startsWith("  b: The PVC is ReadWriteMany. Its PV is "));
  }

  @Test
  void aReconcilerThatFailsOnOneKindOfStatus() {
    Reconciler keepsDataLoss =
        (stored, report, now) -> {
          if (now.isAfter(LATE)
              && report.isHealthy()
              && stored.has(VolumeHealthStatusType.DATA_LOSS)) {
            return stored;
          }
          return HealthReconciler.reconcile(stored, report, now);
        };
    LongFunction<String> failure =
        seed -> firstFailureOf(runReconciler(keepsDataLoss, options -> options.seed(seed)));

    assertThat(assertSeedReplays(failure)).contains("DataLoss");
  }

  /**
   * Returns a correct writer, except that from {@link #LATE} on it skips objects with this text.
   */
  private static Writer skippingObjectsWith(String text) {
    return (object, name, report, now) ->
        PlainWriter.correct()
            .patch(object, name, report, now)
            .filter(patch -> now.isBefore(LATE) || !object.contains(text));
  }

  @Test
  void aWriterThatFailsOnOneKindOfPod() {
    LongFunction<String> failure =
        seed ->
            firstFailureOf(
                runOnPods(
                    skippingObjectsWith("\"Job\""),
                    options -> options.seed(seed).histories(ENOUGH_HISTORIES)));

    assertThat(assertSeedReplays(failure)).contains("Handle this case too: a Job owns the pod.");
  }

  @Test
  void aWriterThatFailsOnOneKindOfCsiNode() {
    LongFunction<String> failure =
        seed ->
            firstFailureOf(
                runOnCsiNodes(
                    skippingObjectsWith("ip-192"),
                    MERGE_PATCH,
                    options -> options.seed(seed).histories(ENOUGH_HISTORIES)));

    assertThat(assertSeedReplays(failure)).contains("Handle this case too: the node is ip-192");
  }
}

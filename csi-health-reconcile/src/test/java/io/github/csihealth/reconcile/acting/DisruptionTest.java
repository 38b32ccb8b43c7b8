package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.reconcile.fixtures.Pvcs.failedSince;
import static io.github.csihealth.reconcile.fixtures.Pvcs.healthy;
import static io.github.csihealth.reconcile.fixtures.Pvcs.unhealthyBetween;
import static io.github.csihealth.reconcile.fixtures.Pvcs.withNodeReports;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Disruption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("deprecation") // Released API must keep working.
class DisruptionTest {
  private static Disruption.Replica readyReplica(Claim... claims) {
    return new Disruption.Replica("db-1", /* isReady= */ true, List.of(claims));
  }

  private static boolean isSafeWith(Disruption.Replica... others) {
    return new Disruption(List.of(others), /* budgets= */ List.of()).check().isSafe();
  }

  /** The budget must allow a disruption for each evicted pod, and keep its desired healthy pods. */
  @ParameterizedTest
  @CsvSource({
    // healthy, desired, allowed, evicted, isSafe
    "3, 2, 1, 1, true",
    "3, 2, 1, 2, false",
    "3, 2, 0, 1, false",
    "2, 2, 0, 0, true",
    "2, 2, 0, 1, false",
    "1, 2, 0, 0, false"
  })
  void aBudgetMustCoverAllPodsOfThePvc(
      int healthy, int desired, int allowed, int evicted, boolean isSafe) {
    var budget = new Disruption.Budget("db", healthy, desired, allowed, evicted);
    assertThat(new Disruption(List.of(), List.of(budget)).check().isSafe()).isEqualTo(isSafe);
  }

  @Test
  void otherReplicasMustBeReadyAndOneMustHaveItsData() {
    var good = new Disruption.Replica("db-0", /* isReady= */ true, List.of(healthy("a0")));
    var syncing = new Disruption.Replica("db-1", /* isReady= */ false, List.of(healthy("a1")));
    var broken = new Disruption.Replica("db-2", /* isReady= */ true, List.of(failedSince("a2", 0)));
    assertThat(isSafeWith(good, broken)).isTrue();
    assertThat(isSafeWith(good, syncing)).isFalse();
    assertThat(isSafeWith(broken)).isFalse();
  }

  @Test
  void aReplicaHasNoWorkingVolumeWithoutAPvcOrIfItsNodeReportsAFault() {
    assertThat(isSafeWith(readyReplica())).isFalse();
    assertThat(isSafeWith(readyReplica(withNodeReports("a1", unhealthyBetween(0, 1))))).isFalse();
  }

  @Test
  void aReplicaWorksIfItsPvcIsBoundAndAtWorstDegraded() {
    Claim slow =
        Claim.parse(
            """
            {"metadata": {"uid": "a1"}, "status": {"phase": "Bound",
              "healthStatus": {"healthConditions": [{"status": "Degraded", "reason": "Slow"}]}}}
            """);
    Claim pending = Claim.parse("{\"metadata\": {\"uid\": \"a1\"}}");
    assertThat(isSafeWith(readyReplica(slow))).isTrue();
    assertThat(isSafeWith(readyReplica(pending))).isFalse();
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A writer whose clock is six minutes slow cannot make a new fault reach the minimum age of five
 * minutes early. The driver is trusted without a heartbeat.
 */
class SlowClockTest {
  private static final String DATA = "data-db-0";
  private static final Duration FIVE_MINUTES = Duration.ofMinutes(5);
  private static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(FIVE_MINUTES, Set.of(INACCESSIBLE));

  /** Where the fault is stored, and which decision reads it. */
  enum Path {
    POD,
    CSI_NODE,
    PVC_OF_POD,
    PVC,
    REPLACEMENT
  }

  private final Shop shop = new Shop().withDatabase(Shop.STATEFUL_SET, /* replicas= */ 2, "data");

  @BeforeEach
  void passAnHour() {
    shop.view().setDriversWithoutHeartbeat(Set.of(Shop.DRIVER));
    shop.passSeconds(3600);
  }

  private Instant slowTime() {
    return shop.now().minus(Duration.ofMinutes(6));
  }

  private void store(Path path, VolumeHealthStatusType status, String reason) {
    var condition = new VolumeHealthCondition(status, reason, "");
    String health = new VolumeHealthStatus(List.of(condition), slowTime()).toJson();
    switch (path) {
      case POD ->
          shop.set(
              PODS,
              "db-0",
              "/status",
              "{'volumeHealth': [%s]}",
              Shop.json(health).put("name", "data"));
      case CSI_NODE ->
          shop.put(
              CSI_NODES,
              Shop.json(
                  """
                  {'metadata': {'name': 'node-of-db-0'}, 'spec': {'drivers': [{'name': 'disk'}]},
                   'status': {'storageHealth': [{'name': 'disk', 'healthConditions':
                     [{'status': '%s', 'reason': '%s', 'lastTransitionTime': '%s'}]}]}}
                  """,
                  status == DEGRADED ? "StorageDegraded" : "StorageUnreachable",
                  reason,
                  slowTime()));
      case PVC_OF_POD, PVC, REPLACEMENT ->
          shop.set(CLAIMS, DATA, "/status", "{'healthStatus': %s}", health);
    }
  }

  private Decision decide(Path path) {
    return switch (path) {
      case POD, CSI_NODE, PVC_OF_POD ->
          shop.view().checkPod("shop", "db-0", FIVE_MINUTES, shop.now());
      case PVC -> shop.view().checkClaim("shop", DATA, FIVE_MINUTES, shop.now());
      case REPLACEMENT -> shop.check(DATA, POLICY);
    };
  }

  private void assertIsSafeAfterSeconds(Path path, int seconds) {
    shop.passSeconds(seconds - 1);
    assertThat(decide(path).reason()).isEqualTo(Reason.TOO_EARLY);
    assertThat(decide(path).checkAgain()).contains(Duration.ofSeconds(1));
    shop.passSeconds(1);
    assertThat(decide(path).reason()).isEqualTo(Reason.SAFE);
  }

  @ParameterizedTest
  @EnumSource
  void aFaultCountsFromWhenTheWatchesLastShowedNone(Path path) {
    shop.view().recordWatched(shop.now());
    shop.passSeconds(5);
    store(path, INACCESSIBLE, "Offline");

    assertIsSafeAfterSeconds(path, 295);
  }

  @ParameterizedTest
  @EnumSource
  void aFaultCountsFromTheLastVersionWithoutIt(Path path) {
    store(path, DEGRADED, "Slow");
    shop.passSeconds(10);
    store(path, INACCESSIBLE, "Offline");

    assertIsSafeAfterSeconds(path, 290);
  }

  @ParameterizedTest
  @EnumSource
  void aNewReasonMakesAFaultNeitherOlderNorYounger(Path path) {
    shop.view().recordWatched(shop.now());
    store(path, INACCESSIBLE, "Offline");
    shop.passSeconds(60);
    shop.view().recordWatched(shop.now());
    store(path, INACCESSIBLE, "Timeout");

    assertIsSafeAfterSeconds(path, 240);
  }

  @ParameterizedTest
  @EnumSource(names = {"POD", "PVC"})
  void aFaultThatWorsensKeepsItsAge(Path path) {
    shop.view().recordWatched(shop.now());
    store(path, INACCESSIBLE, "Offline");
    shop.passSeconds(60);
    shop.view().recordWatched(shop.now());
    store(path, DATA_LOSS, "Lost");

    assertIsSafeAfterSeconds(path, 240);
  }

  @Test
  void aWatcherWhoseClockWasSetBackWaitsOnlyForTheMinimumAge() {
    shop.view().recordWatched(shop.now());
    shop.passSeconds(-1800);
    store(Path.POD, INACCESSIBLE, "Offline");

    assertIsSafeAfterSeconds(Path.POD, 300);
  }

  /** A monitor may store a fault long after it has found it, as when its writes are throttled. */
  @Test
  void aFaultThatAMonitorConfirmsCountsFromItsStoredTime() {
    shop.view().recordWatched(shop.now());
    store(Path.PVC, INACCESSIBLE, "Offline");
    shop.monitor.poll();
    assertThat(decide(Path.PVC).reason()).isEqualTo(Reason.STALE);
    shop.passSeconds(20);
    shop.monitor.poll();

    assertThat(decide(Path.PVC).reason()).isEqualTo(Reason.SAFE);
  }

  @Test
  void aReportOfCsiAddonsCountsFromItsArrivalAlthoughItIsRenewed() {
    var policy = ReplacementPolicy.after(FIVE_MINUTES, Set.of(DEGRADED));
    Instant since = shop.now().minusSeconds(1800);
    shop.view().recordWatched(shop.now());
    var reasons = new ArrayList<Reason>();
    for (int i = 0; i < 3; i++) {
      String report =
          "{'state': 'unhealthy', 'since': '%s', 'lastChecked': '%s'}".formatted(since, shop.now());
      shop.annotate(CLAIMS, DATA, "csiaddons.openshift.io/volumehealth.n", report);
      reasons.add(shop.check(DATA, policy).reason());
      shop.passSeconds(150);
    }

    assertThat(reasons).containsExactly(Reason.TOO_EARLY, Reason.TOO_EARLY, Reason.SAFE);
  }
}

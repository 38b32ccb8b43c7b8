package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.cluster.ClusterHistory;
import io.github.csihealth.testkit.cluster.LiveCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** The scaler in random histories of a {@link LiveCluster}. */
@Tag("slow")
class ScalerHistoryTest {

  @Property(tries = 20)
  void whateverHappensDatabasesStopAndStartInTime(@ForAll ClusterHistory history) {
    var failureTimes = new HashMap<String, Instant>();
    history
        .after(ScalerHistoryTest::createDatabases)
        .play(
            ScalerHistoryTest::startScaler,
            cluster -> {
              cluster.claims().forEach(claim -> recordFailureTime(claim, failureTimes));
              assertReplicasMatchHealth(cluster, "shop", failureTimes);
              assertReplicasMatchHealth(cluster, "bank", failureTimes);
            });
  }

  private static void createDatabases(LiveCluster cluster) {
    try (var client = TestServer.client(cluster.server().kubeconfig())) {
      // One replica for each PVC of LiveCluster: data-db-0 in both, and data-db-1 only in shop.
      Database.create(client, "shop");
      Database.create(client, "bank").scale(1);
    }
  }

  private static AutoCloseable startScaler(LiveCluster cluster) {
    var client = TestServer.client(cluster.server().kubeconfig());
    var scaler = new RunningScaler(client, cluster.clock(), RunningScaler.TRUSTING);
    return () -> {
      try (client) {
        scaler.close();
      }
    };
  }

  /**
   * Records the latest transition time that a PVC has had during its present failure, by its UID.
   * That is the stored time, unless the clock was set back. An earlier time makes no failure older,
   * so the scaler then rightly waits. A failure may begin as data loss.
   */
  private static void recordFailureTime(Claim claim, Map<String, Instant> failureTimes) {
    if (claim.health().hasAtLeast(INACCESSIBLE)) {
      failureTimes.merge(claim.uid(), claim.health().lastTransitionTime(), Comparators::max);
    } else {
      failureTimes.remove(claim.uid());
    }
  }

  private static void assertReplicasMatchHealth(
      LiveCluster cluster, String namespace, Map<String, Instant> failureTimes) {
    String database = cluster.server().get("statefulsets", namespace, "db").orElseThrow();
    boolean isStopped = database.contains("\"replicas\":0");
    List<Claim> claims =
        cluster.claims().stream()
            .filter(claim -> claim.namespace().equals(namespace))
            .filter(claim -> claim.name().matches("data-db-\\d"))
            .toList();
    Instant limit = cluster.clock().instant().minus(Duration.ofMinutes(10));
    if (claims.stream()
        .filter(claim -> claim.health().has(INACCESSIBLE))
        .anyMatch(claim -> isAtOrBefore(failureTimes.get(claim.uid()), limit))) {
      assertThat(isStopped).as("db in %s is stopped", namespace).isTrue();
    }
    if (claims.stream().allMatch(claim -> claim.health().conditions().isEmpty())) {
      assertThat(isStopped).as("db in %s is stopped", namespace).isFalse();
    }
  }

  private static boolean isAtOrBefore(Instant time, Instant limit) {
    return time != null && !time.isAfter(limit);
  }
}

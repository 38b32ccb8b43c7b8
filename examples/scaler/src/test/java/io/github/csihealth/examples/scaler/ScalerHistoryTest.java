package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.cluster.ClusterHistory;
import io.github.csihealth.testkit.cluster.LiveCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;

/** The scaler in random histories of a {@link LiveCluster}. */
@Tag("slow")
class ScalerHistoryTest {

  @Property(tries = 20)
  void whateverHappensDatabasesStopAndStartInTime(@ForAll ClusterHistory history) {
    history
        .after(ScalerHistoryTest::createDatabases)
        .play(
            ScalerHistoryTest::startScaler,
            cluster -> {
              assertReplicasMatchHealth(cluster, "shop");
              assertReplicasMatchHealth(cluster, "bank");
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

  private static void assertReplicasMatchHealth(LiveCluster cluster, String namespace) {
    String database = cluster.server().get("statefulsets", namespace, "db").orElseThrow();
    boolean isStopped = database.contains("\"replicas\":0");
    List<Claim> claims =
        cluster.claims().stream()
            .filter(claim -> claim.namespace().equals(namespace))
            .filter(claim -> claim.name().matches("data-db-\\d"))
            .toList();
    Instant limit = cluster.clock().instant().minus(Duration.ofMinutes(10));
    if (claims.stream().anyMatch(claim -> isInaccessibleSince(claim, limit))) {
      assertThat(isStopped).as("db in %s is stopped", namespace).isTrue();
    }
    if (claims.stream().allMatch(claim -> claim.health().conditions().isEmpty())) {
      assertThat(isStopped).as("db in %s is stopped", namespace).isFalse();
    }
  }

  private static boolean isInaccessibleSince(Claim claim, Instant limit) {
    return claim.health().conditions().stream()
            .anyMatch(condition -> condition.status() == INACCESSIBLE)
        && !claim.health().lastTransitionTime().isAfter(limit);
  }
}

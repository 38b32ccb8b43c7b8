package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseSpec;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.Shell;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rolling upgrade from a released monitor to the current one, with the released RBAC. */
@OnRealCluster
@EnabledIfEnvironmentVariable(
    named = TakeoverRealIT.BASELINE_VARIABLE,
    matches = ".+",
    disabledReason = "it must name the folder that .ci/released/build prints")
class TakeoverRealIT {

  static final String BASELINE_VARIABLE = "CSI_HEALTH_BASELINE";

  private static final List<String> ELECTION =
      List.of(
          "--leader-election",
          "--leader-election-namespace=" + RealCluster.DEPLOYED,
          "--leader-election-lease-duration=40s",
          "--leader-election-renew-deadline=30s",
          "--leader-election-retry-period=200ms");

  private static final VolumeHealthEntry[] UNHEALTHY = {
    entry(DATA_LOSS, "BlocksLost", "pool \"größer\""),
    entry(INACCESSIBLE, "PathLost", "no path"),
    entry(DEGRADED, "DiskSlow", "")
  };

  @Test
  void healthInTheStatusIsContinued() throws Exception {
    try (var cluster = new RealCluster()) {
      deployBaseline(cluster);
      takeOver(cluster, HealthPlace.STATUS);
    }
  }

  @Test
  void healthInAnnotationsIsContinuedAfterAnUpgradeAndAfterARollback() throws Exception {
    try (var cluster = RealCluster.withFeatureGateDisabled()) {
      deployBaseline(cluster);
      takeOver(cluster, HealthPlace.ANNOTATION);

      // The changelog requires the released RBAC for a rollback. The leader's Lease and the
      // heartbeat of the upgrade are deleted, because the checks expect only one of each.
      cluster.admin.leases().inNamespace(RealCluster.DEPLOYED).delete();
      takeOver(cluster, Launcher.TESTED, released(), HealthPlace.ANNOTATION);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @EnabledIfSystemProperty(named = Launcher.NATIVE_PROPERTY, matches = "true")
  @Tag("nightly")
  void theJarAndTheBinaryTakeOverFromEachOther(boolean isJarFirst) throws Exception {
    try (var cluster = new RealCluster()) {
      if (isJarFirst) {
        takeOver(cluster, Launcher.JAR, Launcher.BINARY, HealthPlace.STATUS);
      } else {
        takeOver(cluster, Launcher.BINARY, Launcher.JAR, HealthPlace.STATUS);
      }
    }
  }

  private static void takeOver(RealCluster cluster, HealthPlace place) throws Exception {
    takeOver(cluster, released(), Launcher.TESTED, place);
  }

  private static Launcher released() {
    return new Launcher(baseline().resolve("health-monitor.jar"));
  }

  private static void takeOver(RealCluster cluster, Launcher from, Launcher to, HealthPlace place)
      throws Exception {
    String[] flags = ELECTION.toArray(String[]::new);
    try (var old = new ReplicaFixture(cluster);
        var successor = new ReplicaFixture(cluster, old.namespace)) {
      old.bind("orders", UNHEALTHY);
      old.bind("media", UNHEALTHY);
      old.startAs(from, RealCluster.ACCOUNT, flags);
      Claim stored = awaitStoredFaults(old, place);
      LeaseSpec held = lease(cluster);
      old.until("the old heartbeat is read", () -> isFresh(cluster, old, "orders"));

      // One volume recovers during the upgrade, so only the stored health shows that it failed.
      successor.driver.setHealth("orders", UNHEALTHY).healthy("media");
      successor.startAs(to, RealCluster.ACCOUNT, flags);
      assertStandsBy(cluster, successor, held);

      old.process().stop();
      List<Event> eventsBefore = successor.events("orders");
      awaitAndAssertRecovery(successor, "media");
      successor.awaitPolls(5); // Time for a needless write to "orders" to happen.
      assertThat(lease(cluster).getHolderIdentity()).isNotIn(null, held.getHolderIdentity());
      assertThat(lease(cluster).getLeaseTransitions()).isEqualTo(held.getLeaseTransitions() + 1);
      assertOrdersIsUntouched(successor, stored, eventsBefore);

      successor.until("the new heartbeat is read", () -> isFresh(cluster, successor, "orders"));
      assertThat(heartbeats(cluster)).as("both versions use the same Lease").hasSize(1);

      successor.driver.healthy("orders");
      awaitAndAssertRecovery(successor, "orders");
    }
  }

  private static Path baseline() {
    return Path.of(System.getenv(BASELINE_VARIABLE));
  }

  /** Waits until both PVCs have their health and an Event, and returns the PVC "orders". */
  private static Claim awaitStoredFaults(ReplicaFixture monitor, HealthPlace place) {
    for (String name : List.of("orders", "media")) {
      monitor.until("health is stored", () -> monitor.readClaim(name).place() == place);
      monitor.until("there is an Event", () -> !monitor.events(name).isEmpty());
    }
    Claim stored = monitor.readClaim("orders");
    assertThat(stored.problems()).isEmpty();
    assertThat(stored.health().lastTransitionTime()).isNotNull();
    assertThat(stored.health().conditions())
        .hasSameSizeAs(UNHEALTHY)
        .isEqualTo(HealthMapping.toReport(FakeDriver.health("orders", UNHEALTHY)).faults());
    return stored;
  }

  private static void assertStandsBy(RealCluster cluster, ReplicaFixture monitor, LeaseSpec held) {
    monitor.until(
        "it has tried for the Lease several times",
        () -> monitor.api.requests(Request::isOfLeaderLease).size() > 3);
    assertThat(lease(cluster).getHolderIdentity()).isEqualTo(held.getHolderIdentity());
    assertThat(monitor.api.requests(request -> request.method().equals("PATCH"))).isEmpty();
  }

  private static void assertOrdersIsUntouched(
      ReplicaFixture monitor, Claim before, List<Event> eventsBefore) {
    assertThat(monitor.readClaim("orders").healthByPlace()).isEqualTo(before.healthByPlace());
    assertThat(monitor.readClaim("orders").annotations()).isEqualTo(before.annotations());
    assertThat(monitor.events("orders")).isEqualTo(eventsBefore);
    assertThat(monitor.api.requests(request -> request.path().endsWith("/orders"))).isEmpty();
    // With annotations, one status patch finds out whether the feature gate is still disabled.
    assertThat(monitor.patches("orders"))
        .hasSizeLessThanOrEqualTo(before.place() == HealthPlace.ANNOTATION ? 1 : 0);
  }

  private static void awaitAndAssertRecovery(ReplicaFixture monitor, String name) {
    monitor.until(
        name + " recovers", () -> monitor.readClaim(name).health().conditions().isEmpty());
    assertThat(monitor.readClaim(name).annotations().keySet())
        .noneMatch(key -> key.startsWith("csihealth.github.io/"));
    monitor.until(
        "the recovery has an Event",
        () ->
            monitor.events(name).stream()
                .anyMatch(event -> event.getReason().equals("VolumeHealthRecovered")));
  }

  /** Applies the baseline's deploy folder, whose roles replace the current ones. */
  private static void deployBaseline(RealCluster cluster) throws Exception {
    cluster.admin.resourceList(cluster.sidecarRbac()).delete();
    Path folder = Files.createTempDirectory(Path.of("target"), "deploy").toRealPath();
    new Shell(folder, cluster.server.kubeconfig())
        .run("kubectl apply -k '" + baseline().resolve("deploy") + "'");
  }

  private static boolean isFresh(RealCluster cluster, ReplicaFixture monitor, String name) {
    List<Heartbeat> heartbeats = heartbeats(cluster);
    Claim claim = monitor.readClaim(name);
    String volume = cluster.admin.raw("/api/v1/persistentvolumes/" + claim.volumeName());
    Set<String> trusted = Set.of(RealCluster.DEPLOYED);
    return Freshness.of(claim, PersistentVolume.parse(volume), heartbeats, trusted, Instant.now())
        == Freshness.FRESH;
  }

  private static List<Heartbeat> heartbeats(RealCluster cluster) {
    return Heartbeat.parseList(cluster.admin.raw("/apis/coordination.k8s.io/v1/leases"));
  }

  /** Both versions must use the same Lease, or both would lead. */
  private static LeaseSpec lease(RealCluster cluster) {
    var leases =
        cluster
            .admin
            .leases()
            .inNamespace(RealCluster.DEPLOYED)
            .withoutLabel(Heartbeat.LABEL)
            .list();
    return Iterables.getOnlyElement(leases.getItems()).getSpec();
  }
}

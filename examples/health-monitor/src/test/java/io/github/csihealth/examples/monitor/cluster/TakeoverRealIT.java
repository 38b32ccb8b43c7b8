package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseSpec;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Baselines;
import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rolling upgrade from a released monitor to the current one, with the released RBAC. */
@OnRealCluster
@EnabledIfEnvironmentVariable(
    named = Baselines.VARIABLE,
    matches = ".+",
    disabledReason = "it must name the folder that .ci/released/build prints")
class TakeoverRealIT {

  private static final Set<String> WITHOUT_HEARTBEAT = Set.of("1b3f7fe", "3641310");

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

  static Stream<Path> baselines() throws IOException {
    return Baselines.with("deploy");
  }

  static Stream<Path> baselinesWithAnnotations() throws IOException {
    return Baselines.with("deploy/annotations");
  }

  @ParameterizedTest
  @MethodSource("baselines")
  void healthInTheStatusIsContinued(Path baseline) throws Exception {
    try (var cluster = new RealCluster()) {
      deploy(cluster, baseline, "resources: [%s]");
      takeOver(cluster, baseline, HealthPlace.STATUS);
    }
  }

  @ParameterizedTest
  @MethodSource("baselinesWithAnnotations")
  void healthInAnnotationsIsContinued(Path baseline) throws Exception {
    try (var cluster = RealCluster.withoutHealth(false)) {
      deploy(cluster, baseline, "resources: [%1$s]\ncomponents: [%1$s/annotations]");
      takeOver(cluster, baseline, HealthPlace.ANNOTATION, "--annotate-claims");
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

  private static void takeOver(
      RealCluster cluster, Path baseline, HealthPlace place, String... moreFlags) throws Exception {
    var released = new Launcher(baseline.resolve("health-monitor.jar"));
    takeOver(cluster, released, Launcher.TESTED, place, moreFlags);
  }

  private static void takeOver(
      RealCluster cluster, Launcher from, Launcher to, HealthPlace place, String... moreFlags)
      throws Exception {
    String[] flags = Stream.concat(ELECTION.stream(), Stream.of(moreFlags)).toArray(String[]::new);
    try (var released = new Replica(cluster);
        var current = new Replica(cluster, released.namespace)) {
      released.bind("orders", UNHEALTHY);
      released.bind("media", UNHEALTHY);
      released.startReleased(from, flags);
      for (String name : List.of("orders", "media")) {
        released.until("health is stored", () -> claim(released, name).place() == place);
        released.until("there is an Event", () -> !events(released, name).isEmpty());
      }
      Claim stored = claim(released, "orders");
      assertThat(stored.problems()).isEmpty();
      assertThat(stored.health().lastTransitionTime()).isNotNull();
      assertThat(stored.health().conditions())
          .hasSameSizeAs(UNHEALTHY)
          .isEqualTo(HealthMapping.toReport(FakeDriver.health("orders", UNHEALTHY)).conditions());
      LeaseSpec held = lease(cluster);
      if (!WITHOUT_HEARTBEAT.contains(from.file().getParent().getFileName().toString())) {
        released.until("the released heartbeat is read", () -> isFresh(released, "orders"));
      }

      // One volume recovers during the upgrade, so only the stored health shows that it failed.
      current.driver.setHealth("orders", UNHEALTHY).healthy("media");
      current.startAs(to, RealCluster.ACCOUNT, flags);
      current.until("it waits", () -> current.api.requests(Request::isOfLease).size() > 3);
      assertThat(lease(cluster).getHolderIdentity()).isEqualTo(held.getHolderIdentity());
      assertThat(current.api.requests(request -> request.method().equals("PATCH"))).isEmpty();

      released.process().stop();
      List<Event> events = events(current, "orders");
      awaitRecovery(current, "media");
      current.awaitPolls(5);
      assertThat(lease(cluster).getHolderIdentity()).isNotIn(null, held.getHolderIdentity());
      assertThat(lease(cluster).getLeaseTransitions()).isEqualTo(held.getLeaseTransitions() + 1);
      assertThat(claim(current, "orders").healthByPlace()).isEqualTo(stored.healthByPlace());
      assertThat(claim(current, "orders").annotations()).isEqualTo(stored.annotations());
      assertThat(events(current, "orders")).isEqualTo(events);
      assertThat(current.api.requests(request -> request.path().endsWith("/orders"))).isEmpty();
      // With annotations, one status patch finds out whether the feature gate is still disabled.
      assertThat(current.patches("orders"))
          .hasSizeLessThanOrEqualTo(place == HealthPlace.ANNOTATION ? 1 : 0);

      current.until("the heartbeat vouches", () -> isFresh(current, "orders"));
      assertThat(heartbeats(cluster)).as("both versions use the same Lease").hasSize(1);

      current.driver.healthy("orders");
      awaitRecovery(current, "orders");
    }
  }

  private static void awaitRecovery(Replica monitor, String name) {
    monitor.until(name + " recovers", () -> claim(monitor, name).health().conditions().isEmpty());
    assertThat(claim(monitor, name).annotations().keySet())
        .noneMatch(key -> key.startsWith("csihealth.github.io/"));
    monitor.until(
        "the recovery has an Event",
        () ->
            events(monitor, name).stream()
                .anyMatch(event -> event.getReason().equals("VolumeHealthRecovered")));
  }

  /** Applies a kustomization of the baseline's deploy folder, which replaces the current roles. */
  private static void deploy(RealCluster cluster, Path baseline, String kustomization)
      throws Exception {
    Path folder = Files.createTempDirectory(Path.of("target"), "deploy").toRealPath();
    Files.writeString(
        folder.resolve("kustomization.yaml"),
        kustomization.formatted(folder.relativize(baseline.resolve("deploy"))));
    Path config = Files.writeString(folder.resolve("kubeconfig"), cluster.server.kubeconfig());
    String kubectl = Path.of(System.getenv(KubeApiServer.ASSETS), "kubectl").toString();
    Process process =
        new ProcessBuilder(kubectl, "--kubeconfig=" + config, "apply", "-k", folder.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private static Claim claim(Replica monitor, String name) {
    String path = "/api/v1/namespaces/" + monitor.namespace + "/persistentvolumeclaims/" + name;
    return Claim.parse(monitor.cluster.admin.raw(path));
  }

  private static boolean isFresh(Replica monitor, String name) {
    List<Heartbeat> heartbeats = heartbeats(monitor.cluster);
    Claim claim = claim(monitor, name);
    String volume = monitor.cluster.admin.raw("/api/v1/persistentvolumes/" + claim.volumeName());
    Set<String> trusted = Set.of(RealCluster.DEPLOYED);
    return Freshness.of(claim, PersistentVolume.parse(volume), heartbeats, trusted, Instant.now())
        == Freshness.FRESH;
  }

  private static List<Heartbeat> heartbeats(RealCluster cluster) {
    return Heartbeat.parseList(cluster.admin.raw("/apis/coordination.k8s.io/v1/leases"));
  }

  private static List<Event> events(Replica monitor, String claim) {
    var events = monitor.cluster.admin.v1().events().inNamespace(monitor.namespace);
    return events.withField("involvedObject.name", claim).list().getItems();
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

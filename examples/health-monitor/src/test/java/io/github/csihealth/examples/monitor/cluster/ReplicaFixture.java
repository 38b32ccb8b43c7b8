package io.github.csihealth.examples.monitor.cluster;

import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.Launcher;
import io.github.csihealth.examples.monitor.MonitorProcess;
import io.github.csihealth.examples.monitor.cluster.ApiProxy.Request;
import io.github.csihealth.model.Claim;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The packaged monitor with a driver beside it, on a real API server, and the claims that are bound
 * to volumes of the driver. The volume of a claim has the claim's name as its handle.
 */
final class ReplicaFixture implements AutoCloseable {

  final RealCluster cluster;
  final String namespace;
  final FakeDriver driver = FakeDriver.start();
  final ApiProxy api;
  private final Binder binder;
  private MonitorProcess process;

  ReplicaFixture(RealCluster cluster) throws IOException {
    this(cluster, cluster.newNamespace());
  }

  /** The replicas of a namespace have drivers of the same name. */
  ReplicaFixture(RealCluster cluster, String namespace) throws IOException {
    this.cluster = cluster;
    this.namespace = namespace;
    api = new ApiProxy(cluster.server);
    binder = new Binder(cluster.admin, namespace);
    driver.named(namespace + ".csihealth.example");
  }

  // ---- The monitor

  /** Starts the monitor, as the service account of the deployment. */
  ReplicaFixture start(String... flags) throws IOException {
    return startAs(RealCluster.ACCOUNT, flags);
  }

  /** Starts the monitor, as this service account in the namespace of the deployment. */
  ReplicaFixture startAs(String account, String... flags) throws IOException {
    return startAs(Launcher.TESTED, account, flags);
  }

  ReplicaFixture startAs(Launcher launcher, String account, String... flags) throws IOException {
    process =
        MonitorProcess.start(
            launcher,
            KubeApiServer.kubeconfig(api.url(), cluster.token(account)),
            driver.endpoint(),
            Duration.ofMillis(100),
            flags);
    return this;
  }

  MonitorProcess process() {
    return process;
  }

  /** Waits for this many polls from beginning to end, after the one that is under way. */
  void awaitPolls(int count) {
    int wanted = driver.calls(LIST_VOLUME_HEALTH) + count + 1;
    until("the driver is asked", () -> driver.calls(LIST_VOLUME_HEALTH) >= wanted);
  }

  void until(String what, BooleanSupplier isSo) {
    process.until(what, isSo);
  }

  // ---- The claims

  /** Creates a claim that is bound to a volume, whose health is this. */
  void bind(String claim, VolumeHealthEntry... health) {
    driver.setHealth(claim, health);
    bindTo(claim, claim);
  }

  /** Creates a claim that is bound to a new PersistentVolume. */
  void bindTo(String claim, String volumeHandle) {
    binder.bind(claim, driver.name(), volumeHandle);
  }

  /** Creates a claim that says that it is bound to this PersistentVolume. Returns its uid. */
  String create(String claim, String volume) {
    return binder.create(claim, driver.name(), volume);
  }

  void patchStatus(String claim, String patch) {
    claim(claim).subresource("status").patch(PatchContext.of(PatchType.JSON_MERGE), patch);
  }

  Resource<PersistentVolumeClaim> claim(String name) {
    return cluster.admin.persistentVolumeClaims().inNamespace(namespace).withName(name);
  }

  /** Reads a PVC into the SDK's model. */
  Claim readClaim(String name) {
    return Claim.parse(
        cluster.admin.raw("/api/v1/namespaces/" + namespace + "/persistentvolumeclaims/" + name));
  }

  List<Event> events(String claim) {
    var events = cluster.admin.v1().events().inNamespace(namespace);
    return events.withField("involvedObject.name", claim).list().getItems();
  }

  /** What a claim stores, such as {@code Degraded/DiskSlow: 5 s}. */
  List<String> conditions(String claim) {
    var health = claim(claim).get().getStatus().getHealthStatus();
    return health == null
        ? List.of()
        : health.getHealthConditions().stream()
            .map(each -> each.getStatus() + "/" + each.getReason() + ": " + each.getMessage())
            .toList();
  }

  void untilStored(String claim, String... conditions) {
    List<String> expected = Arrays.asList(conditions);
    until(claim + " stores " + expected, () -> conditions(claim).equals(expected));
  }

  void untilCleared(String claim) {
    untilStored(claim);
  }

  /** The writes that the monitor sent for a claim. */
  List<Request> patches(String claim) {
    return api.requests(request -> request.isPatchOf(claim));
  }

  @Override
  public void close() throws IOException {
    if (process != null) {
      process.kill();
    }
    api.close();
    driver.close();
  }
}

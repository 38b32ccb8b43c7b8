package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.Shell.NO_INTERRUPT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The remediator with its own ClusterRole, beside the real StatefulSet and disruption controllers.
 * {@code database.yaml} has three replicas, whose PVCs may be replaced after one second, and a
 * PodDisruptionBudget with {@code minAvailable: 3}.
 */
@NeedsTools({"etcd", "kube-apiserver", "kube-controller-manager", "kubectl"})
@Timeout(600)
class RemediatorRealTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @TempDir private Path folder;
  private ControlPlane cluster;
  private KubernetesClient admin;
  private Database database;
  private String kubeconfig;
  private RunningRemediator operator;

  @BeforeEach
  void start() throws Exception {
    cluster = new ControlPlane();
    kubeconfig = cluster.kubeconfig("csi-health-remediator", Path.of("rbac.yaml"));
    admin = Clients.of(cluster.kubeconfig());
    admin
        .resource(new NamespaceBuilder().withNewMetadata().withName("shop").endMetadata().build())
        .create();
    admin.load(getClass().getResourceAsStream("/database.yaml")).inNamespace("shop").create();
    database = new Database(admin);
    awaitReadyPods(3);
  }

  @AfterEach
  void stop() throws Exception {
    if (operator != null) {
      operator.stop();
    }
    admin.close();
    cluster.stop();
  }

  private void startRemediator(String flag) {
    String driver = database.volume(database.volumeName("db-0")).getSpec().getCsi().getDriver();
    operator =
        RunningRemediator.start(
            Clients.of(kubeconfig),
            InstantSource.system(),
            /* resync= */ Duration.ofMillis(200),
            "--act",
            "--trust-without-heartbeat=" + driver,
            flag);
  }

  private void awaitReadyPods(int count) throws InterruptedException {
    var budget = admin.policy().v1().podDisruptionBudget().inNamespace("shop").withName("db");
    cluster.await(() -> budget.get().getStatus().getCurrentHealthy() == count);
  }

  private void setMinAvailable(int count) {
    admin
        .policy()
        .v1()
        .podDisruptionBudget()
        .inNamespace("shop")
        .withName("db")
        .patch(
            PatchContext.of(PatchType.JSON_MERGE), "{\"spec\": {\"minAvailable\": " + count + "}}");
  }

  @Test
  void theLastVolumeOfAnOutageSurvivesItsEndAndARestart() throws Exception {
    setMinAvailable(2);
    List.of("db-0", "db-1", "db-2").forEach(name -> database.failDisk(name, HOUR));
    startRemediator("--settle-time=10m");
    cluster.await(() -> database.hasEventSaying("backend outage"));
    database.repairDisk("db-0");
    database.repairDisk("db-1");
    cluster.await(() -> database.hasEventSaying("recovered recently"));
    operator.stop();
    startRemediator("--settle-time=10m");
    cluster.await(() -> database.hasEventSaying("not watched"));
    assertThat(database.eventReasons()).doesNotContain("ReplacingVolume", "DeletingClaim");
  }

  @Test
  void replicasAreReplacedWithinTheBudgetAndOneAfterTheOther() throws Exception {
    String failed = database.volumeName("db-2");
    database.failDisk("db-2", Duration.ZERO);
    startRemediator("--settle-time=0s");
    cluster.await(() -> database.hasEventSaying("PodDisruptionBudget db"));
    // The budget blocks the replacement before its first step, which would set Retain.
    assertThat(database.reclaimPolicy(failed)).isEqualTo("Delete");

    // With two Ready pods and minAvailable 2, the budget lets the unready db-2 be evicted.
    // So only the stale health blocks, until the heartbeat is deleted.
    cluster.setReady("db-2", false);
    awaitReadyPods(2);
    publishExpiredHeartbeat("db-2");
    setMinAvailable(2);
    cluster.await(() -> database.hasEventSaying("health is stale"));
    admin.leases().inNamespace("default").withLabel(Heartbeat.LABEL).delete();
    cluster.await(
        () -> database.eventReasons().contains("VolumeReplaced") && database.hasPod("db-2"));
    assertThat(database.eventReasons())
        .containsSubsequence("ReplacingVolume", "DeletingClaim", "DeletingPod", "VolumeReplaced");
    assertThat(database.volumeName("db-2")).isNotEqualTo(failed);
    assertThat(database.reclaimPolicy(failed)).isEqualTo("Retain");

    // The next replacement waits for the first one's pod, although the budget would allow it.
    setMinAvailable(1);
    String second = database.volumeName("db-1");
    database.failDisk("db-1", Duration.ZERO);
    cluster.await(() -> database.hasEventSaying("db-2 is not Ready"));
    assertThat(database.eventReasons()).containsOnlyOnce("DeletingClaim");

    cluster.setReady("db-2", true);
    cluster.await(() -> database.hasEventSaying("The old data is on volume " + second));
    awaitReadyPods(3);
    assertThat(database.volumeName("db-1")).isNotEqualTo(second);
  }

  @Test
  void theCommandsOfTheGuideFindRestoreAndDeleteAnOldVolume() throws Exception {
    String old = database.volumeName("db-1");
    setMinAvailable(1);
    database.failDisk("db-1", Duration.ZERO);
    startRemediator("--settle-time=0s");
    cluster.await(() -> database.hasEventSaying("The old data is on volume " + old));
    awaitReadyPods(3);

    assertThat(runGuide("### Find", old)).contains(old, "Released", "shop/data-db-1");
    String abandoned = database.volumeName("db-1");

    // Going back changes nothing if the old PV is too small.
    var oldVolume = admin.persistentVolumes().withName(old);
    String capacity = "{\"spec\": {\"capacity\": {\"storage\": \"%s\"}}}";
    oldVolume.patch(capacity.formatted("900Mi"));
    assertThatThrownBy(() -> runGuide("### Go back", old))
        .hasMessageContaining("the next PVC needs 1Gi");
    assertThat(isRunningOn("db-1", abandoned)).isTrue();
    assertThat(oldVolume.get().getSpec().getClaimRef().getUid())
        .as("the UID that reserving the old PV would have removed")
        .isNotNull();
    oldVolume.patch(capacity.formatted("2G")); // It fits, in another unit than the PVC's 1Gi.

    runGuide("### Go back", old);
    cluster.await(() ->
        Optional.ofNullable(database.claim("db-1"))
            .filter(claim -> old.equals(claim.getSpec().getVolumeName()))
            .isPresent());
    awaitReadyPods(3);
    assertThat(database.reclaimPolicy(abandoned)).isEqualTo("Retain");
    assertThat(runGuide("### Find", old)).contains(abandoned).doesNotContain(old);

    runGuide("### Delete", abandoned);
    assertThat(database.reclaimPolicy(abandoned)).isEqualTo("Delete");
  }

  /** Runs the first commands after a heading, with this PV in place of the example's. */
  private String runGuide(String heading, String volume) throws Exception {
    String guide = Files.readString(Path.of("../../docs/acting-on-health.md"));
    int start = guide.indexOf("```sh\n", guide.indexOf(heading)) + "```sh\n".length();
    String script =
        guide.substring(start, guide.indexOf("```", start)).replaceAll("pvc-\\d+", volume);
    List<String> arguments = List.of("-euc", "cd ../..\n" + script);
    Shell.Result result =
        Shell.DASH.run(cluster, cluster.kubeconfig(), folder, NO_INTERRUPT, arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }

  private boolean isRunningOn(String name, String volume) {
    var claim = database.claim(name);
    var pod = admin.pods().inNamespace("shop").withName(name);
    return claim != null
        && !claim.isMarkedForDeletion()
        && claim.getStatus().getPhase().equals("Bound")
        && claim.getSpec().getVolumeName().equals(volume)
        && pod.isReady();
  }

  private void publishExpiredHeartbeat(String name) {
    String driver = database.volume(database.volumeName(name)).getSpec().getCsi().getDriver();
    new Monitor(admin, driver, "default", HOUR).poll(Monitor.FAILED, database.volumeHandle(name));
  }
}

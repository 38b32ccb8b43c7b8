package io.github.csihealth.examples.remediator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.support.NeedsTools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The remediator with its own ClusterRole, beside the real StatefulSet and disruption controllers.
 */
@NeedsTools({"etcd", "kube-apiserver", "kube-controller-manager", "kubectl"})
@Timeout(600)
class RemediatorRealTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private ControlPlane cluster;
  private KubernetesClient admin;
  private Database database;
  private String kubeconfig;
  private RunningRemediator operator;

  @BeforeEach
  void start() throws Exception {
    cluster = new ControlPlane();
    kubeconfig = cluster.kubeconfig("csi-health-remediator", Path.of("rbac.yaml"));
    admin = client(cluster.kubeconfig());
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

  private static KubernetesClient client(String kubeconfig) {
    return new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(kubeconfig)).build();
  }

  private void startRemediator(String settleTime) {
    operator =
        RunningRemediator.start(
            client(kubeconfig), Duration.ofMillis(200), "--act", "--settle-time=" + settleTime);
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
    startRemediator("10m");
    cluster.await(() -> database.hasEvent("backend outage"));
    database.repairDisk("db-0");
    database.repairDisk("db-1");
    cluster.await(() -> database.hasEvent("recovered recently"));
    operator.stop();
    startRemediator("10m");
    cluster.await(() -> database.hasEvent("not watched"));
    assertThat(database.events()).doesNotContain("ReplacingVolume", "DeletingClaim");
  }

  @Test
  void replicasAreReplacedWithinTheBudgetAndOneAfterTheOther(@TempDir Path folder)
      throws Exception {
    String failed = database.claim("db-2").getSpec().getVolumeName();
    database.failDisk("db-2", Duration.ZERO);
    startRemediator("0s");
    cluster.await(() -> database.hasEvent("PodDisruptionBudget db"));
    assertThat(database.volume(failed).getSpec().getPersistentVolumeReclaimPolicy())
        .isEqualTo("Delete");

    // No disruption is allowed now either, but evicting a pod that is not Ready is none.
    cluster.setReady("db-2", false);
    awaitReadyPods(2);
    new Monitor(admin, "default", HOUR).poll(Monitor.FAILED, database.volumeHandle("db-2"));
    setMinAvailable(2);
    cluster.await(() -> database.hasEvent("health is stale"));
    admin.leases().inNamespace("default").withLabel(Heartbeat.LABEL).delete();
    cluster.await(() -> database.events().contains("VolumeReplaced") && database.isRunning("db-2"));
    assertThat(database.events())
        .containsSubsequence("ReplacingVolume", "DeletingClaim", "DeletingPod", "VolumeReplaced");
    assertThat(database.claim("db-2").getSpec().getVolumeName()).isNotEqualTo(failed);
    assertThat(database.volume(failed).getSpec().getPersistentVolumeReclaimPolicy())
        .isEqualTo("Retain");

    setMinAvailable(1);
    String second = database.claim("db-1").getSpec().getVolumeName();
    database.failDisk("db-1", Duration.ZERO);
    cluster.await(() -> database.hasEvent("db-2 is not Ready"));
    assertThat(database.events()).containsOnlyOnce("DeletingClaim");

    cluster.setReady("db-2", true);
    cluster.await(() -> database.hasEvent("The old data is on volume " + second));
    awaitReadyPods(3);
    assertThat(database.claim("db-1").getSpec().getVolumeName()).isNotEqualTo(second);

    goBackAsTheGuideSays(second, folder);
  }

  private boolean isRunningOn(String volume) {
    var claim = database.claim("db-1");
    var pod = admin.pods().inNamespace("shop").withName("db-1");
    return claim != null
        && !claim.isMarkedForDeletion()
        && claim.getStatus().getPhase().equals("Bound")
        && claim.getSpec().getVolumeName().equals(volume)
        && pod.isReady();
  }

  private void goBackAsTheGuideSays(String old, Path folder) throws Exception {
    String guide = Files.readString(Path.of("../../docs/acting-on-health.md"));
    assertThat(run(guide, "### Find", old, folder)).contains(old, "Released", "shop/data-db-1");
    String abandoned = database.claim("db-1").getSpec().getVolumeName();

    var oldVolume = admin.persistentVolumes().withName(old);
    String capacity = "{\"spec\": {\"capacity\": {\"storage\": \"%s\"}}}";
    oldVolume.patch(capacity.formatted("900Mi"));
    assertThatThrownBy(() -> run(guide, "### Go back", old, folder))
        .hasMessageContaining("the next PVC needs 1Gi");
    assertThat(isRunningOn(abandoned)).isTrue();
    assertThat(oldVolume.get().getSpec().getClaimRef().getUid()).isNotNull();
    oldVolume.patch(capacity.formatted("2G"));

    run(guide, "### Go back", old, folder);
    cluster.await(
        () ->
            Optional.ofNullable(database.claim("db-1"))
                .filter(claim -> old.equals(claim.getSpec().getVolumeName()))
                .isPresent());
    awaitReadyPods(3);
    assertThat(database.volume(abandoned).getSpec().getPersistentVolumeReclaimPolicy())
        .isEqualTo("Retain");
    assertThat(run(guide, "### Find", old, folder)).contains(abandoned).doesNotContain(old);

    run(guide, "### Delete", abandoned, folder);
    assertThat(database.volume(abandoned).getSpec().getPersistentVolumeReclaimPolicy())
        .isEqualTo("Delete");
  }

  /** Runs the first commands after a heading, with this PV in place of the example's. */
  private String run(String guide, String heading, String volume, Path folder) throws Exception {
    int start = guide.indexOf("```sh\n", guide.indexOf(heading)) + "```sh\n".length();
    String script =
        guide.substring(start, guide.indexOf("```", start)).replaceAll("pvc-\\d+", volume);
    List<String> arguments = List.of("-euc", "cd ../..\n" + script);
    Shell.Result result = Shell.DASH.run(cluster, cluster.kubeconfig(), folder, "", arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }
}

package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.Replica.NO_METADATA;
import static io.github.csihealth.examples.remediator.Replica.ONE_GI;
import static io.github.csihealth.examples.remediator.Replica.claimSpec;
import static io.github.csihealth.examples.remediator.Shell.ANY_WRITE;
import static io.github.csihealth.examples.remediator.Shell.NO_INTERRUPT;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.authorization.v1.SelfSubjectAccessReviewBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.remediator.Shell.Result;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.support.NeedsTools;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The script {@code go-back} on one real control plane. Each test's name selects dash or BusyBox,
 * unless {@code -Dcsihealth.shell} names a {@link Shell} for all.
 */
@NeedsTools({"etcd", "kube-apiserver", "kube-controller-manager", "kubectl"})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(600)
class GoBackRealTest {
  private static final String REPLACED_LABEL = "csihealth.github.io/replaced";

  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_USAGE = 2;
  private static final int EXIT_SIGKILL = 137;

  /** The script makes at least this many writes in each scenario that kills it after each one. */
  private static final int MIN_WRITES = 9;

  private static final Decision SAFE = new Decision(Reason.SAFE, "", Optional.empty());
  private static final Decision NOT_FAILED = new Decision(Reason.NOT_FAILED, "", Optional.empty());

  private Path folder;
  private ControlPlane cluster;
  private KubernetesClient admin;
  private HealthWatcher health;
  private VolumeReplacer replacer;
  private Shell shell;
  private int replicaCount;

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    Shell.installed("dash");
    Shell.installed("busybox");
    this.folder = folder;
    cluster = new ControlPlane();
    admin = Clients.of(cluster.kubeconfig());
    // The clock stands still, so that no replacement waits to see that Retain lasts.
    Instant now = Instant.now();
    health = HealthWatcher.builder(Fabric8.api(admin)).withoutPods().clock(() -> now).start();
    replacer = VolumeReplacer.on(health).recreatingClaims();
  }

  @BeforeEach
  void chooseShell(TestInfo test) {
    Shell byName = test.getDisplayName().hashCode() % 2 == 0 ? Shell.DASH : Shell.BUSYBOX;
    shell = Shell.valueOf(System.getProperty("csihealth.shell", byName.name()));
    cluster.setProvisioning(true);
  }

  /** Each pod that stayed would slow down the simulated kubelet. */
  @AfterEach
  void removeWorkloads() {
    admin.apps().statefulSets().inAnyNamespace().delete();
  }

  @AfterEach
  void resetKubectl() throws Exception {
    Files.deleteIfExists(folder.resolve(".kube/kuberc"));
    Files.deleteIfExists(folder.resolve("wrapper"));
  }

  @AfterAll
  void stop() throws Exception {
    if (cluster != null) {
      health.close();
      admin.close();
      cluster.stop();
    }
  }

  @ParameterizedTest
  @CsvSource({
    // the replacer's last step, and the phase of the PVC then (none: do not wait for a PVC)
    "RETAINING_VOLUME, Bound",
    "DELETING_CLAIM,",
    "EVICTING_POD, Pending",
    "REPLACED, Pending",
    "REPLACED, Bound"
  })
  @Tag("nightly")
  void goesBackFromEveryStageWhileTheReplacerRuns(Kind step, String phase) throws Exception {
    Replica db = startReplica("data");
    String old = db.pvNames("data").get(0);
    // Without a provisioner, a new PVC stays Pending.
    cluster.setProvisioning("Bound".equals(phase));
    cluster.await(() -> takeReplacerStep(db, SAFE) == step);
    cluster.await(() -> phase == null || db.hasClaimInPhase("data", phase));

    // The script sees this stage, because the replacer continues only after its first change.
    assertThat(runUntilKilledAfterOneWrite(List.of(old))).isTrue();
    var operator = Executors.newSingleThreadScheduledExecutor();
    Future<?> running =
        operator.scheduleWithFixedDelay(
            () -> takeReplacerStep(db, NOT_FAILED), 0, 200, TimeUnit.MILLISECONDS);
    try {
      assertSucceeds("--act", old);
      assertThat(running).isNotDone();
    } finally {
      operator.shutdown();
    }

    awaitRunningOn(db, List.of(old), "data");
    cluster.await(() -> takeReplacerStep(db, NOT_FAILED) == Kind.WAITING);
    assertThat(db.pvNames("data")).containsExactly(old);
  }

  @Test
  void printsItsPlanThenActsThenHasNothingToDo() throws Exception {
    Replica db = startReplica("data");
    String present = db.pvNames("data").get(0);
    String old = db.createOldVolume("data");

    Result plan = assertSucceeds(old);
    assertThat(plan.writes()).isEmpty();
    assertThat(plan.output())
        .containsSubsequence("keep PV " + present, "delete PVC", "reserve", "delete pod", "--act");

    assertSucceeds("--act", old);
    awaitRunningOn(db, List.of(old), "data");
    assertIsKept(db.pv(present));

    assertThat(assertSucceeds("--act", old).writes()).isEmpty();
    assertThat(assertSucceeds(old).output()).contains("nothing to change", "is bound to PV " + old);
    assertThat(assertSucceeds(present).output()).contains("keep PV " + old);
  }

  @Test
  void aPodDoesNotRestartBetweenTheDeletionsOfItsPvcs() throws Exception {
    Replica db = startReplica("data", "wal");
    List<String> old = List.of(db.createOldVolume("data"), db.createOldVolume("wal"));
    String firstDeletion = "delete --raw";
    assertThat(goBack(cluster.kubeconfig(), firstDeletion, withAct(old)).exitCode())
        .isEqualTo(EXIT_SIGKILL);
    assertThat(db.claim("data").get().getFinalizers()).contains("csihealth.github.io/going-back");

    db.pod().withGracePeriod(0).delete();
    cluster.await(
        () -> !db.claim("data").get().getFinalizers().contains("kubernetes.io/pvc-protection"));
    assertThat(db.isRunning("data", "wal")).isFalse();

    assertSucceeds("--act", old.get(0), old.get(1));
    awaitRunningOn(db, old, "data", "wal");
  }

  @Test
  void aVolumeInUseOnlyLosesItsLabel() throws Exception {
    Replica db = startReplica("data");
    String volume = db.pvNames("data").get(0);
    patchVolume(
        volume, "{\"metadata\": {\"labels\": {\"%s\": \"true\"}}}".formatted(REPLACED_LABEL));
    assertThat(assertSucceeds("--act", volume).writes())
        .hasLineCount(1)
        .contains("patch pv " + volume);
    assertThat(db.pv(volume).getMetadata().getLabels()).doesNotContainKey(REPLACED_LABEL);
  }

  @Test
  @Tag("nightly")
  void saysWhatItWaitsForIfThePodDoesNotEnd() throws Exception {
    Replica db = startReplica("data");
    String old = db.createOldVolume("data");
    // The simulated kubelet removes each pod, so a finalizer stands in for a lost node.
    db.claim("data").patch("{\"metadata\": {\"finalizers\": [\"example.com/hold\"]}}");
    Result result = goBack(cluster.kubeconfig(), NO_INTERRUPT, withAct(List.of(old)));
    assertThat(result.exitCode()).isEqualTo(EXIT_FAILURE);
    assertThat(result.output())
        .contains("is not yet bound", "Run this again: go-back --act " + old);
  }

  /** After each change, the script is killed and the pod restarts if it can. */
  @Test
  @Tag("nightly")
  void anInterruptionNeverMixesVolumes() throws Exception {
    Replica db = startReplica("data", "wal");
    List<String> present = db.pvNames("data", "wal");
    List<String> old = List.of(db.createOldVolume("data"), db.createOldVolume("wal"));

    int interruptions = 0;
    var restartedOn = new HashSet<List<String>>();
    while (runUntilKilledAfterOneWrite(old)) {
      interruptions++;
      db.pod().withGracePeriod(0).delete();
      cluster.await(() ->
          db.isRunning("data", "wal") || isHeldByScript(db, "data") || isHeldByScript(db, "wal"));
      if (db.isRunning("data", "wal")) {
        List<String> volumes = db.pvNames("data", "wal");
        assertThat(volumes).isIn(present, old);
        restartedOn.add(volumes);
      }
    }

    assertThat(restartedOn).containsExactlyInAnyOrder(present, old);
    assertThat(interruptions).isGreaterThanOrEqualTo(MIN_WRITES);
    awaitRunningOn(db, old, "data", "wal");
    present.forEach(name -> assertIsKept(db.pv(name)));
    assertThat(admin.persistentVolumes().list().getItems())
        .as("no third volume had to be kept")
        .filteredOn(volume -> volume.getSpec().getClaimRef().getNamespace().equals(db.name()))
        .filteredOn(volume -> volume.getMetadata().getLabels().containsKey(REPLACED_LABEL))
        .hasSize(2);
  }

  /** Whether the script's finalizer keeps this PVC Terminating, so that its pod cannot start. */
  private static boolean isHeldByScript(Replica db, String volume) {
    var claim = db.claim(volume).get();
    return claim != null
        && claim.isMarkedForDeletion()
        && claim.hasFinalizer("csihealth.github.io/going-back");
  }

  @Test
  void createsAPvcWithoutAnOwnerAgain() throws Exception {
    assertGoesBackWithoutAnOwner(old -> assertSucceeds("--act", old));
  }

  @Test
  @Tag("nightly")
  void createsAPvcWithoutAnOwnerAgainDespiteInterruptions() throws Exception {
    assertGoesBackWithoutAnOwner(old -> {
      int interruptions = 0;
      while (runUntilKilledAfterOneWrite(List.of(old))) {
        interruptions++;
      }
      assertThat(interruptions).isGreaterThanOrEqualTo(MIN_WRITES);
    });
  }

  /** The pod also has a generic ephemeral volume, which must survive. */
  private void assertGoesBackWithoutAnOwner(ThrowingConsumer<String> goBack) throws Exception {
    Replica db = newReplica();
    db.createClaim(db.claimName("data"), "labels: {a: b}, annotations: {c: 'd \"$e\"'}", ONE_GI);
    db.createStatefulSetWith(
        "%s, {name: tmp, ephemeral: {volumeClaimTemplate: {spec: {%s}}}}"
            .formatted(db.podVolume("data"), ONE_GI));
    cluster.await(() -> db.isRunning("data"));
    db.createEphemeralClaim(db.name() + "-0-tmp");
    var ephemeral =
        admin.persistentVolumeClaims().inNamespace(db.name()).withName(db.name() + "-0-tmp");
    cluster.await(() -> ephemeral.get().getStatus().getPhase().equals("Bound"));
    String scratch = ephemeral.get().getSpec().getVolumeName();
    List<String> old = List.of(db.createOldVolume("data"));

    goBack.accept(old.get(0));

    awaitRunningOn(db, old, "data");
    assertThat(db.claim("data").get().getMetadata().getLabels()).containsEntry("a", "b");
    assertThat(db.claim("data").get().getMetadata().getAnnotations())
        .containsEntry("c", "d \"$e\"");
    assertIsKept(db.pv(scratch));
  }

  @Test
  @Tag("nightly")
  void createsAMissingPvcFromTheRecordOfItsReplacement() throws Exception {
    Replica db = newReplica();
    db.createClaim(db.claimName("data"), "labels: {a: b}", ONE_GI);
    cluster.await(() -> db.hasClaimInPhase("data", "Bound"));
    String old = db.pvNames("data").get(0);
    cluster.await(() -> takeReplacerStep(db, SAFE) == Kind.DELETING_CLAIM);
    cluster.await(() -> db.claim("data").get() == null);

    assertSucceeds("--act", old);
    assertThat(db.pvNames("data")).containsExactly(old);
    assertThat(db.claim("data").get().getMetadata().getLabels()).containsEntry("a", "b");
  }

  /**
   * Before 1.34, {@code kubectl --raw} drops the path of the server's URL, so its request may reach
   * another server at the root. Each parameter imitates a response of that server.
   */
  @ParameterizedTest
  @ValueSource(strings = {"echo '(NotFound)'; exit 1", "echo '<html>'; exit 0"})
  void changesNothingIfRawRequestsMissTheCluster(String response) throws Exception {
    wrapKubectl("case $* in *--raw*) %s ;; esac".formatted(response));
    String old = startReplica("data").createOldVolume("data");
    assertSucceeds(old);
    assertRefuses("use kubectl 1.34 or later", old);

    Replica withoutPvc = newReplica();
    withoutPvc.createClaim(withoutPvc.claimName("data"), NO_METADATA, ONE_GI);
    cluster.await(() -> withoutPvc.hasClaimInPhase("data", "Bound"));
    old = withoutPvc.pvNames("data").get(0);
    cluster.await(() -> takeReplacerStep(withoutPvc, SAFE) == Kind.DELETING_CLAIM);
    assertRefuses("use kubectl 1.34 or later", old);

    // A stopped StatefulSet needs no such request.
    assertSucceeds(
        "--act", newReplica().withStoppedStatefulSet(ONE_GI, "data").createOldVolume("data"));
  }

  @Test
  void changesNothingIfKubectlGetsNoStandardInput() throws Exception {
    Replica db = startReplica("data");
    String old = db.createOldVolume("data");
    wrapKubectl("exec </dev/null");
    assertSucceeds(old);
    assertRefuses("pass standard input on", old);
    assertThat(db.isRunning("data")).isTrue();
  }

  @Test
  @Tag("nightly")
  void worksWithInteractiveDeletionsAndWithAKubectlThatLacksThem() throws Exception {
    preferInKubectl("{command: delete, options: [{name: interactive, default: 'true'}]}");
    String withoutInteractiveFlag = "export KUBERC=off; case $* in *--interactive*) exit 1 ;; esac";
    for (String wrapper : List.of("", withoutInteractiveFlag)) {
      wrapKubectl(wrapper);
      Replica db = startReplica("data");
      String old = db.createOldVolume("data");
      assertSucceeds("--act", old);
      awaitRunningOn(db, List.of(old), "data");
    }
  }

  @Test
  void worksWithDefaultOutputFormats() throws Exception {
    preferInKubectl(
        "{command: get, options: [{name: output, default: wide}, {name: show-labels, default: 'true'}]}",
        "{command: create, options: [{name: output, default: yaml}]}",
        "{command: patch, options: [{name: output, default: yaml}]}",
        "{command: delete, options: [{name: output, default: name}]}");
    Replica db = newReplica();
    db.createClaim(db.claimName("data"), NO_METADATA, ONE_GI);
    cluster.await(() -> db.hasClaimInPhase("data", "Bound"));
    String old = db.createOldVolume("data");
    assertSucceeds("--act", old);
    assertThat(db.pvNames("data")).containsExactly(old);
  }

  @Test
  @Tag("nightly")
  void warnsOfThePvcsThatStay() throws Exception {
    Replica db = newReplica().withStoppedStatefulSet(ONE_GI, "data", "wal");
    String data = db.createOldVolume("data");
    assertThat(assertSucceeds(data).output()).contains("newer data: " + db.claimName("wal") + "\n");
    assertThat(assertSucceeds(data, db.createOldVolume("wal")).output()).doesNotContain("Warning");

    db.createClaim(db.claimName("unused"), NO_METADATA, ONE_GI);
    assertThat(assertSucceeds(db.createOldVolume("unused")).output())
        .contains("other PVCs are unknown");
  }

  @Test
  @Tag("nightly")
  void stopsDeletingPodsThatKeepReturning() throws Exception {
    Replica db = newReplica();
    // This finalizer keeps the PVC in the gap between one pod and the next.
    db.createClaim(db.claimName("data"), "finalizers: [example.com/hold]", ONE_GI);
    db.createStatefulSetWith(db.podVolume("data"));
    var workload = admin.apps().statefulSets().inNamespace(db.name()).withName(db.name());
    // A pod with a nodeName bypasses the scheduler, and so holds even a Terminating PVC.
    workload.patch("{\"spec\": {\"template\": {\"spec\": {\"nodeName\": \"node-1\"}}}}");
    cluster.await(() -> db.isRunning("data"));
    String old = db.createOldVolume("data");

    Result result = goBack(cluster.kubeconfig(), NO_INTERRUPT, List.of("--act", old));
    assertThat(result.exitCode()).isEqualTo(EXIT_FAILURE);
    assertThat(result.output()).contains("nodeName", "to zero", "Run this again");
    assertThat(result.writes().lines())
        .filteredOn(line -> line.contains("/pods/"))
        .as("the script's limit of pod deletions")
        .hasSize(3);

    workload.scale(0);
    db.claim("data")
        .patch("{\"metadata\": {\"$deleteFromPrimitiveList/finalizers\": [\"example.com/hold\"]}}");
    assertSucceeds("--act", old);
    assertThat(db.pvNames("data")).containsExactly(old);
  }

  /**
   * Starts from the data in format 8 that the script leaves if it is killed after it has deleted
   * the PVC.
   */
  @Test
  void finishesAStoredRunAndKeepsTheLastAppliedConfiguration() throws Exception {
    var db = new Replica(admin, "stored");
    db.createClaim(db.claimName("data"), "finalizers: [csihealth.github.io/going-back]", ONE_GI);
    cluster.await(() -> db.hasClaimInPhase("data", "Bound"));
    String present = db.pvNames("data").get(0);
    String old = db.createOldVolume("data");
    String copy = Files.readString(Path.of("src/test/resources/format-8-next-claim.json"));
    String kept =
        """
        {"spec": {"persistentVolumeReclaimPolicy": "Retain"},
         "metadata": {"labels": {"csihealth.github.io/replaced": "true"}, "annotations": {
           "csihealth.github.io/replaced-since": "2026-12-31T10:00:00Z",
           "csihealth.github.io/next-claim": %s}}}
        """;
    patchVolume(present, kept.formatted("null")); // Only the old PV has next-claim.
    patchVolume(old, kept.formatted(admin.getKubernetesSerialization().asJson(copy)));
    db.claim("data").delete();

    assertSucceeds("--act", old);

    assertThat(db.pvNames("data")).containsExactly(old);
    assertThat(db.claim("data").get().getMetadata().getAnnotations())
        .containsKey("kubectl.kubernetes.io/last-applied-configuration")
        .containsAllEntriesOf(admin.resource(copy).item().getMetadata().getAnnotations());
    assertThat(db.pv(old).getMetadata().getAnnotations())
        .doesNotContainKey("csihealth.github.io/next-claim");
    assertIsKept(db.pv(present));
  }

  @Test
  void reservesTheVolumeOfAStoppedStatefulSet() throws Exception {
    Replica db = newReplica().withStoppedStatefulSet(ONE_GI, "data");
    String old = db.createOldVolume("data");
    String other = db.createOldVolume("data", "older", "1Gi");
    assertThat(assertSucceeds("--act", old).output()).contains("when StatefulSet");
    assertRefuses("PV " + old + " is reserved", other);

    admin.apps().statefulSets().inNamespace(db.name()).withName(db.name()).scale(1);
    awaitRunningOn(db, List.of(old), "data");
  }

  @Test
  void refusesTheWrongVolumes() throws Exception {
    Replica db = startReplica("data", "wal");
    String data = db.createOldVolume("data");
    assertRefuses("PV pvc-1234 does not exist", data, "pvc-1234");
    assertRefuses("is not the old volume of a replacement", db.pvNames("data").get(0));
    assertRefuses("Two of the PVs", data, db.createOldVolume("data", "older", "1Gi"));
    assertRefuses("different namespaces", data, newReplica().createOldVolume("data"));
    assertRefuses("Go back for one pod at a time", data, db.createOldVolume("other"));

    db.claim("wal").delete();
    assertRefuses("of the same pod is being deleted", data);
    String wal = db.createOldVolume("wal");
    assertRefuses("Also name one of its old PVs (%s)".formatted(wal), data);

    patchVolume(wal, "{\"spec\": {\"persistentVolumeReclaimPolicy\": \"Delete\"}}");
    assertRefuses("has the reclaim policy Delete", data, wal);
    patchVolume(wal, "{\"metadata\": {\"finalizers\": [\"example.com/hold\"]}}");
    admin.persistentVolumes().withName(wal).delete();
    assertRefuses("PV %s is being deleted".formatted(wal), data, wal);
  }

  @Test
  void refusesHalfOfAStoppedReplica() throws Exception {
    Replica db = newReplica().withStoppedStatefulSet(ONE_GI, "data", "wal");
    String omitted = db.createOldVolume("wal");
    // The message names the PV that is missing from the arguments.
    assertRefuses(/* message= */ omitted, db.createOldVolume("data"));
  }

  @Test
  void refusesWhatNothingWouldCreateAgain() throws Exception {
    Replica db = newReplica();
    String data = db.createOldVolume("data");
    assertRefuses("Create it first", data);
    db.createClaim(db.claimName("data"), NO_METADATA, claimSpec("2Gi"));
    assertRefuses("the next PVC needs 2Gi", data);
    db.createBarePod(db.podVolume("data"));
    assertRefuses("no controller would create it again", data);
    db.createEphemeralClaim(db.claimName("tmp"));
    assertRefuses("is a generic ephemeral volume", db.createOldVolume("tmp"));
  }

  @ParameterizedTest
  @CsvSource({
    // request of the PVC, capacity of the old PV, fits
    "1Gi, 1G, false",
    "1.5Gi, 1536Mi, true",
    "1e9, 999999999, false",
    "500M, 1e9, true",
    "1.1Gi, 1181116007, true",
    "2Ei, 2E, false"
  })
  @Tag("nightly")
  void comparesSizes(String request, String capacity, boolean fits) throws Exception {
    Replica db = newReplica().withStoppedStatefulSet(claimSpec(request), "data");
    String old = db.createOldVolume("data", "old", capacity);
    if (fits) {
      assertSucceeds(old);
    } else {
      assertRefuses("does not fit", old);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # spec of the claim template                                  | what the next PVC needs
          accessModes: [ReadWriteOnce], volumeMode: Block               | the volume mode Block
          accessModes: [ReadWriteOnce, ReadOnlyMany]                    | the access mode ReadOnlyMany
          accessModes: [ReadWriteOnce], volumeAttributesClassName: gold | the VolumeAttributesClass "gold"
          """)
  void refusesATemplateThatDoesNotFit(String spec, String need) throws Exception {
    Replica db =
        newReplica()
            .withStoppedStatefulSet(spec + ", resources: {requests: {storage: 1Gi}}", "data");
    assertRefuses("the next PVC needs " + need, db.createOldVolume("data"));
  }

  @Test
  void changesNothingIfKubectlFails() throws Exception {
    String old = startReplica("data").createOldVolume("data");
    String volumes = "{apiGroups: [''], resources: [persistentvolumes], verbs: ['*']}";
    String allButDeletingPods =
        volumes
            + ", {apiGroups: [''], resources: [persistentvolumeclaims], verbs: ['*']}"
            + ", {apiGroups: ['', apps], resources: [pods, statefulsets], verbs: [list]}";
    assertRefusesAs(
        createUser("volumes", volumes), "cannot list the StatefulSets, pods and PVCs", old);
    assertRefusesAs(
        createUser("claims", allButDeletingPods), "Cannot delete pod", "persistentvolume/" + old);
    try (var closedPort = new Socket()) {
      closedPort.bind(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0));
      String url = "https://127.0.0.1:" + closedPort.getLocalPort();
      assertRefusesAs(KubeApiServer.kubeconfig(url, "none"), "cannot list the PVs", old);
    }
  }

  @Test
  void takesOnlyNamesAndItsOptions() throws Exception {
    assertThat(assertSucceeds("--act", "--help").output()).startsWith("Usage: go-back");
    for (String argument : List.of("--act", "--force", "-n", "", "a b", "pvc/a", "*")) {
      Result result = goBack(cluster.kubeconfig(), NO_INTERRUPT, List.of("--act", argument));
      assertThat(result.exitCode()).as(argument).isEqualTo(EXIT_USAGE);
      assertThat(result.output()).contains("Usage: go-back");
    }
  }

  /**
   * Writes a kuberc to the default path, because some versions of kubectl ignore a path in KUBERC.
   */
  private void preferInKubectl(String... defaults) throws Exception {
    Files.writeString(
        Files.createDirectories(folder.resolve(".kube")).resolve("kuberc"),
        """
        apiVersion: kubectl.config.k8s.io/v1beta1
        kind: Preference
        aliases: [{name: fromkuberc, command: version}]
        defaults: [%s]
        """
            .formatted(String.join(", ", defaults)));
    Result alias =
        shell.run(
            cluster,
            cluster.kubeconfig(),
            folder,
            NO_INTERRUPT,
            List.of("-c", "kubectl fromkuberc"));
    assertThat(alias.output()).as("kubectl loads the file").contains("Client Version");
  }

  /** Runs this line of shell before each call of kubectl, until the test ends. */
  private void wrapKubectl(String line) throws Exception {
    Files.writeString(folder.resolve("wrapper"), line);
  }

  private Replica newReplica() {
    return new Replica(admin, "db" + replicaCount++);
  }

  private Replica startReplica(String... volumes) throws InterruptedException {
    Replica db = newReplica().withStatefulSet(/* replicas= */ 1, ONE_GI, volumes);
    cluster.await(() -> db.isRunning(volumes));
    return db;
  }

  private Kind takeReplacerStep(Replica db, Decision decision) {
    return replacer.reconcile(db.name(), db.claimName("data"), () -> decision).kind();
  }

  private void patchVolume(String volume, String patch) {
    admin.persistentVolumes().withName(volume).patch(patch);
  }

  /** Returns a kubeconfig with only these RBAC rules. */
  private String createUser(String name, String rules) throws Exception {
    String role = "metadata: {name: %s}\nrules: [%s]".formatted(name, rules);
    String kubeconfig = cluster.kubeconfig(name, Files.writeString(folder.resolve(name), role));
    try (var client = Clients.of(kubeconfig)) {
      var review =
          new SelfSubjectAccessReviewBuilder()
              .withNewSpec()
              .withNewResourceAttributes()
              .withVerb("list")
              .withResource("persistentvolumes")
              .endResourceAttributes()
              .endSpec()
              .build();
      var reviews = client.authorization().v1().selfSubjectAccessReview();
      cluster.await(() -> reviews.create(review).getStatus().getAllowed());
    }
    return kubeconfig;
  }

  /** Waits until the pod runs on the old PVs, and asserts that the script has cleaned them up. */
  private void awaitRunningOn(Replica db, List<String> old, String... volumes) throws Exception {
    cluster.await(() -> db.isRunning(volumes));
    assertThat(db.pvNames(volumes)).isEqualTo(old);
    for (String name : old) {
      assertThat(db.pv(name).getMetadata().getLabels()).doesNotContainKey(REPLACED_LABEL);
      assertThat(db.pv(name).getMetadata().getAnnotations().keySet())
          .filteredOn(key -> key.startsWith("csihealth"))
          .containsExactly("csihealth.github.io/replaced-since");
    }
  }

  private static void assertIsKept(PersistentVolume volume) {
    assertThat(volume.getSpec().getPersistentVolumeReclaimPolicy()).isEqualTo("Retain");
    assertThat(volume.getMetadata().getLabels()).containsEntry(REPLACED_LABEL, "true");
  }

  /** Returns true if the script was killed, and false if it finished without another write. */
  private boolean runUntilKilledAfterOneWrite(List<String> volumes) throws Exception {
    Result result = goBack(cluster.kubeconfig(), ANY_WRITE, withAct(volumes));
    assertThat(result.exitCode()).as("%s: %s", shell, result).isIn(0, EXIT_SIGKILL);
    return result.exitCode() == EXIT_SIGKILL;
  }

  /** Runs the script with these arguments. */
  private Result assertSucceeds(String... arguments) throws Exception {
    Result result = goBack(cluster.kubeconfig(), NO_INTERRUPT, List.of(arguments));
    assertThat(result.exitCode()).as("%s: %s", shell, result).isZero();
    return result;
  }

  /** Runs the script with --act on these PVs. It must print this message and change nothing. */
  private void assertRefuses(String message, String... volumes) throws Exception {
    assertRefusesAs(cluster.kubeconfig(), message, volumes);
  }

  private void assertRefusesAs(String kubeconfig, String message, String... volumes)
      throws Exception {
    Result result = goBack(kubeconfig, NO_INTERRUPT, withAct(List.of(volumes)));
    assertThat(result.output()).as(shell.name()).contains(message, "Nothing was changed.");
    assertThat(result.writes()).isEmpty();
    assertThat(result.exitCode()).isEqualTo(EXIT_FAILURE);
  }

  private static List<String> withAct(List<String> volumes) {
    var arguments = new ArrayList<>(volumes);
    arguments.add("--act");
    return arguments;
  }

  /** Runs the script, and kills it after the first write that matches {@code killAfter}. */
  private Result goBack(String kubeconfig, String killAfter, List<String> arguments)
      throws Exception {
    var command = new ArrayList<>(List.of("go-back"));
    command.addAll(arguments);
    return shell.run(cluster, kubeconfig, folder, killAfter, command);
  }
}

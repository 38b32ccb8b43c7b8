package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What is checked before a PVC is deleted: whether it can go, and a usable one can come.
 *
 * <p>Without an obstacle, the first step is {@code RETAINING_VOLUME}. Some tests add an obstacle
 * only later, and decline each step so that nothing is written before. In those tests, {@code
 * DECLINED} means that all checks have passed.
 */
class ReplacementObstaclesTest {
  private static final String OTHER_VOLUME_MODE = "{'volumeMode': 'Other'}";

  private static final String ON_ONE_NODE =
      "{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['a']}";

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  private Sender reviewingAccessWith(int code, String body) {
    return fixture.rejectingPostTo(
        "/selfsubjectaccessreviews", new ApiAnswer(code, Map.of(), body));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          201 | {"status": {"allowed": false}} | WAITING          | CANNOT_FINISH
          201 | {"status": {"allowed": true}}  | RETAINING_VOLUME | SAFE
          201 | {}                             | RETAINING_VOLUME | SAFE
          403 | {"kind": "Status"}             | RETAINING_VOLUME | SAFE
          404 | <html>Not Found</html>         | RETAINING_VOLUME | SAFE
          503 | {"kind": "Status"}             | FAILED           | INCOMPLETE_VIEW
          """)
  void aPvcThatTheReplacerMayNotRecreateIsLeftAlone(
      int code, String review, Kind kind, Reason reason) {
    shop.putPod("db-0", Shop.DATABASE, DATA);
    assertThat(fixture.stepThrough(reviewingAccessWith(code, review), kind).reason())
        .isEqualTo(reason);
  }

  @Test
  void thePermissionToCreateIsReviewedAgainBeforeTheDeletion() {
    shop.putPod("db-0", Shop.DATABASE, DATA);
    fixture.step(Kind.RETAINING_VOLUME);
    Sender denying = reviewingAccessWith(201, "{\"status\": {\"allowed\": false}}");
    var reviews = new ArrayList<String>();
    fixture.stepThrough(
        request -> {
          if (request.path().equals("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews")) {
            reviews.add(request.body());
          }
          return denying.send(request);
        },
        Kind.ABANDONED);
    assertThat(reviews)
        .singleElement()
        .asString()
        .contains(
            "\"resourceAttributes\":{\"namespace\":\"shop\",\"verb\":\"create\",\"resource\":\"persistentvolumeclaims\"}");
  }

  @Test
  void aPvcThatItsStatefulSetCreatesNeedsNoPermissionToCreate() {
    fixture.stepThrough(
        reviewingAccessWith(201, "{\"status\": {\"allowed\": false}}"), Kind.RETAINING_VOLUME);
  }

  /** The shop's volumes look provisioned. This removes those marks, so each test sets its own. */
  @BeforeEach
  void forgetOriginOfVolume() {
    fixture.forgetOriginOfVolume();
  }

  private void assertCannotFinish(String message) {
    fixture.step(DATA, Kind.WAITING, Reason.CANNOT_FINISH, message);
    assertThat(fixture.step(DATA, Kind.WAITING).needsAttention()).isTrue();
    assertThat(api.writes()).isEmpty();
  }

  private void assertDeclinedWithoutObstacle() {
    fixture.step(Kind.DECLINED);
  }

  private void setTemplates(String logSpec, String dataSpec) {
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'log'}, 'spec': %s}, {'metadata': {'name': 'data'}, 'spec': %s}]}",
        logSpec,
        dataSpec);
  }

  /**
   * Also gives log a template that fits no PVC. It is listed first, so a test fails if the engine
   * checks the wrong template.
   */
  private void setTemplateOfData(String spec) {
    setTemplates(/* logSpec= */ OTHER_VOLUME_MODE, /* dataSpec= */ spec);
  }

  private void giveLogAnObstacle() {
    setTemplates(/* logSpec= */ OTHER_VOLUME_MODE, /* dataSpec= */ "{}");
  }

  private static String specWithSize(String size) {
    return "{'resources': {'requests': {'storage': '%s'}}}".formatted(size);
  }

  /** Gives db-0 an owner of this kind, whose template has this spec of a pod. */
  private void runInDeployment(String kind, String podSpec) {
    shop.putPod("db-0", Shop.owner("apps/v1", kind), DATA);
    api.serve(
        kind.toLowerCase(Locale.ROOT) + "s/db",
        Shop.json("{'metadata': {}, 'spec': {'template': {'spec': %s}}}", podSpec));
  }

  /** Makes the PVC one of a Deployment that names its static PV. */
  private void useStaticVolumeInDeployment(String storageClass) {
    runInDeployment("ReplicaSet", "{}");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': '%s'}", storageClass);
    markClaimAsHavingNamedItsVolume();
    markVolumeAsBoundByKubernetes();
  }

  /** The PVC is bound without bound-by-controller, so a user has set its volumeName. */
  private void markClaimAsHavingNamedItsVolume() {
    shop.annotate(CLAIMS, DATA, "pv.kubernetes.io/bind-completed", "yes");
  }

  private void markClaimAsBoundByKubernetes() {
    shop.annotate(CLAIMS, DATA, "pv.kubernetes.io/bound-by-controller", "yes");
  }

  private void markVolumeAsBoundByKubernetes() {
    shop.annotate(VOLUMES, fixture.volume, "pv.kubernetes.io/bound-by-controller", "yes");
  }

  /** The PV has no bound-by-controller, so a user has set its claimRef. */
  private void markVolumeAsReservedByHand() {
    shop.set(VOLUMES, fixture.volume, "/metadata", "{'annotations': {}}");
  }

  private void bindToCopyOfVolumeNamed(String name) {
    ObjectNode copy = shop.get(VOLUMES, fixture.volume).deepCopy();
    copy.withObject("/metadata").put("name", name);
    shop.put(VOLUMES, copy);
    shop.set(CLAIMS, DATA, "/spec", "{'volumeName': '%s'}", name);
  }

  private void addStorageClass(String name, String provisioner) {
    api.serve(
        "storageclasses/" + name, Shop.json("{'metadata': {}, 'provisioner': '%s'}", provisioner));
  }

  private void failLocalVolume(String claim, VolumeHealthStatusType status) {
    shop.pinToNode(claim);
    shop.storeHealthAndPoll(claim, status);
  }

  private void addVolumeWithClaimRef(String claimRef) {
    shop.put(
        VOLUMES, Shop.json("{'metadata': {'name': 'next'}, 'spec': {'claimRef': %s}}", claimRef));
  }

  private void addDefaultClass(String name, String provisioner, String annotationPrefix) {
    api.serve(
        "storageclasses/" + name,
        Shop.json(
            "{'metadata': {'name': '%s', 'creationTimestamp': '%s', 'annotations': {'%s/is-default-class': 'true'}}, 'provisioner': '%s'}",
            name, shop.now(), annotationPrefix, provisioner));
  }

  /** Gives the PVC and its template this spec, and lets a user have set the PVC's volumeName. */
  private void useNamedVolumeInStatefulSet(String spec) {
    setTemplateOfData(spec);
    shop.set(CLAIMS, DATA, "/spec", spec);
    markClaimAsHavingNamedItsVolume();
  }

  /** Adds the unbound PV named free, or replaces it. */
  private void addFreeVolume(String storageClass) {
    shop.put(
        VOLUMES,
        Shop.json(
            "{'metadata': {'name': 'free'}, 'spec': {'storageClassName': '%s'}}", storageClass));
  }

  // The PVC and its pods

  @ParameterizedTest
  @CsvSource({
    "snapshot.storage.kubernetes.io/pvc-as-source-protection, VolumeSnapshot",
    "provisioner.storage.kubernetes.io/cloning-protection, clone"
  })
  void aPvcThatAnUnfinishedCopyHoldsIsLeftAlone(String finalizer, String copy) {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup', '%s']}", finalizer);
    assertCannotFinish("An unfinished " + copy);

    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    fixture.step(Kind.RETAINING_VOLUME);
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['%s']}", finalizer);
    fixture.step(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, copy);
  }

  @Test
  void anUnfinishedSnapshotIsAnObstacleForAnEphemeralVolumeToo() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [%s], 'finalizers': ['snapshot.storage.kubernetes.io/pvc-as-source-protection']}",
        Shop.owner("v1", "Pod"));
    assertCannotFinish("An unfinished VolumeSnapshot");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicaSet", "ReplicationController"})
  void aPodWhoseSuccessorWouldHaveANodeNameIsLeftAlone(String kind) {
    runInDeployment(kind, "{'nodeName': 'node-1'}");
    assertCannotFinish(kind + " db creates its pods with a nodeName");

    runInDeployment(kind, "{'nodeSelector': {'kubernetes.io/hostname': 'node-1'}}");
    fixture.runUntilReplaced();
  }

  @Test
  void aNodeNameIsAnObstacleForEachOwnerEvenIfTheNextPvcIsUnknown() {
    fixture.letTheOwnerRecreateClaims();
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.putPod("app", Shop.DATABASE, DATA);
    assertCannotFinish("ReplicaSet db creates its pods with a nodeName");
  }

  @Test
  void aCustomOwnerIsNotTakenForTheReplicaSetOfItsName() {
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.putPod("db-0", Shop.owner("example.com/v1", "ReplicaSet"), DATA);
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({
    // the pod whose eviction is rejected, whether it is Terminating, reason
    "db-0, false, DISRUPTION_BUDGET",
    "twin, false, DISRUPTION_BUDGET",
    "twin, true, SAFE"
  })
  void eachPodThatIsNotYetTerminatingMustBeEvictable(
      String rejected, boolean isTerminating, Reason reason) {
    api.holdTerminatingPods();
    shop.putPod("twin", Shop.STATEFUL_SET, DATA);
    if (isTerminating) {
      shop.terminate(PODS, rejected);
    }
    Sender sender =
        request ->
            request.path().contains(rejected + "/eviction")
                ? FakeShopApiServer.status(429)
                : api.send(request);
    assertThat(fixture.reconcile(sender).reason()).isEqualTo(reason);
  }

  @Test
  void thePodOfAnEphemeralVolumeMustBeEvictableToo() {
    shop.makeEphemeral(DATA);
    api.failEvictionsWith(429);
    fixture.step(DATA, Kind.WAITING, Reason.DISRUPTION_BUDGET, "would reject the eviction");
  }

  @Test
  void aNodeNameIsNoObstacleForAnEphemeralVolume() {
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.makeEphemeral(DATA);
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aCheckWithoutItsPermissionIsSkippedAndNamedOnce() {
    // Two obstacles, each of which only a forbidden read would show.
    useStaticVolumeInDeployment("manual");
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    api.forbid("replicasets", "storageclasses");

    fixture.step(
        DATA,
        Kind.RETAINING_VOLUME,
        Reason.SAFE,
        "allow get on replicasets and get on storageclasses");
    assertThat(fixture.step(DATA, Kind.DELETING_CLAIM).message()).doesNotContain("skipped");
  }

  @Test
  void aCheckThatFailsForAnotherReasonIsNotSkipped() {
    // Pods, PVCs and PVs are under /api/, and what only the checks read is under /apis/.
    Sender failingForChecks =
        request ->
            request.path().startsWith("/apis/") ? FakeShopApiServer.status(500) : api.send(request);
    fixture.stepThrough(failingForChecks, Kind.FAILED);
  }

  // Other failed volumes of the pod
  //
  // An inaccessible local volume would pin the next pod to the broken node, so it must be replaced
  // too. An obstacle to its replacement therefore also blocks that of data-db-0.

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, CANNOT_FINISH", "DATA_LOSS, SAFE", "DEGRADED, SAFE", "UNKNOWN, SAFE"})
  void anotherLocalVolumeWithAnObstacleCountsOnlyIfItIsInaccessible(
      VolumeHealthStatusType status, Reason reason) {
    giveLogAnObstacle();
    failLocalVolume(LOG, status);
    assertThat(fixture.reconcile(api).reason()).isEqualTo(reason);
  }

  @Test
  void anotherInaccessibleVolumeIsAnObstacleOnlyIfItIsLocalAndHasOne() {
    fixture.declineEachStep();
    failLocalVolume(LOG, INACCESSIBLE);
    assertDeclinedWithoutObstacle();
    giveLogAnObstacle();
    assertCannotFinish("PVC log-db-0 of the same pod has failed too");
    shop.unpin(LOG);
    assertDeclinedWithoutObstacle();
  }

  @ParameterizedTest
  @CsvSource({
    "failed, WAITING",
    "healthy, RETAINING_VOLUME",
    "degraded, RETAINING_VOLUME",
    "not local, RETAINING_VOLUME"
  })
  void aFailedLocalVolumeThatCannotBeReplacedBlocksTheOthersOfItsPod(String stateOfLog, Kind kind) {
    fixture.failLocalVolumes(DATA, LOG);
    // An unfinished snapshot keeps log-db-0 from being replaced.
    shop.set(
        CLAIMS,
        LOG,
        "/metadata",
        "{'finalizers': ['snapshot.storage.kubernetes.io/pvc-as-source-protection']}");
    switch (stateOfLog) {
      case "healthy" -> shop.recoverAndPoll(LOG);
      case "degraded" -> shop.storeHealthAndPoll(LOG, DEGRADED);
      case "not local" -> shop.unpin(LOG);
      case "failed" -> {}
      default -> throw new AssertionError(stateOfLog);
    }
    assertThat(fixture.step(DATA, kind).message().contains(LOG))
        .as("the message names log-db-0")
        .isEqualTo(kind == Kind.WAITING);
  }

  @Test
  void allOtherVolumesAreCheckedAgainBeforeTheDeletion() {
    // The pod has three PVCs that are no obstacle, and log-db-0 comes after them.
    shop.addReplica("db-0", Shop.STATEFUL_SET, "healthy", "remote", "replaceable");
    shop.putPod(
        "db-0", Shop.STATEFUL_SET, DATA, "healthy-db-0", "remote-db-0", "replaceable-db-0", LOG);
    shop.storeHealthAndPoll("remote-db-0", INACCESSIBLE);
    failLocalVolume("replaceable-db-0", INACCESSIBLE);
    giveLogAnObstacle();
    fixture.step(Kind.RETAINING_VOLUME);
    failLocalVolume(LOG, INACCESSIBLE);
    fixture.step(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, "PVC log-db-0 of the same pod");
  }

  @Test
  void anotherVolumeWhosePvcItsReplacementHasDeletedIsNoObstacle() {
    failLocalVolume(LOG, INACCESSIBLE);
    fixture.step(LOG, Kind.RETAINING_VOLUME);
    shop.passSeconds(30); // The longest wait for Retain to last.
    fixture.step(LOG, Kind.DELETING_CLAIM);
    giveLogAnObstacle();
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aSkippedCheckOfAnotherVolumeIsNamed() {
    failLocalVolume(LOG, INACCESSIBLE);
    // So that the check of log-db-0 has a StorageClass to read.
    shop.set(CLAIMS, LOG, "/spec", "{'storageClassName': 'local'}");
    api.forbid("storageclasses");
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow get on storageclasses");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # node selector terms of the failed log-db-0 | reason, which is CANNOT_FINISH if it is local
          {'matchFields': [{'key': 'metadata.name', 'operator': 'In', 'values': ['a']}]} | CANNOT_FINISH
          {'matchExpressions': [{'key': 'zone', 'operator': 'Exists'}, ON_ONE_NODE]} | CANNOT_FINISH
          {'matchExpressions': [ON_ONE_NODE]}, {'matchExpressions': [{'key': 'zone', 'operator': 'Exists'}]} | SAFE
          {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['a', 'b']}]} | SAFE
          {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'NotIn', 'values': ['a']}]} | SAFE
          """)
  void aVolumeIsLocalIfItsAffinityAllowsOnlyOneNode(String terms, Reason reason) {
    giveLogAnObstacle();
    shop.storeHealthAndPoll(LOG, INACCESSIBLE);
    shop.pin(LOG, terms.replace("ON_ONE_NODE", ON_ONE_NODE));
    assertThat(fixture.reconcile(api).reason()).isEqualTo(reason);
  }

  // The spec of the next PVC. A volumeMode of Block is an obstacle, because the old PVC has none.

  @Test
  void theTemplateOfAnotherStatefulSetIsNoObstacle() {
    shop.put(
        STATEFUL_SETS,
        Shop.json(
            "{'metadata': {'namespace': 'shop', 'name': 'cache'}, 'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}, 'spec': {'volumeMode': 'Block'}}]}}"));
    shop.set(STATEFUL_SETS, "db", "/spec", "{'volumeClaimTemplates': []}");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void theNextPvcOfAnEphemeralVolumeIsNotChecked() {
    setTemplateOfData("{'volumeMode': 'Block'}");
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [{'kind': 'Backup'}, %s]}",
        Shop.owner("v1", "Pod"));
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aTemplateWhoseNameOnlyBeginsThePvcsNameIsNoObstacle() {
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'data-db'}, 'spec': {'volumeMode': 'Block'}}]}");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aTemplateThatMayNotBeReadIsNotChecked() {
    setTemplateOfData("{'volumeMode': 'Block'}");
    api.forbid("statefulsets");
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow list on statefulsets");
  }

  @ParameterizedTest
  @CsvSource({
    // old, template, isSmaller
    "500Gi, 1Gi, true",
    "1Gi, 1G, true",
    "1T, 999G, true",
    "1025Mi, 1Gi, true",
    "2e9, 1.5Gi, true",
    "1Ei, 1E, true",
    "1001, 1k, true",
    "1, 999m, true",
    "1Gi, 1024Mi, false",
    "1G, 1Gi, false",
    "1k, 1000, false",
    "1Gi, 500Gi, false",
    "1Gi, many, false"
  })
  void aStatefulSetMustNotCreateASmallerPvc(String old, String template, boolean isSmaller) {
    shop.set(CLAIMS, DATA, "/spec", specWithSize(old));
    setTemplateOfData(specWithSize(template));
    if (isSmaller) {
      assertCannotFinish(
          "StatefulSet db would create the PVC with %s instead of %s".formatted(template, old));
    } else {
      fixture.step(Kind.RETAINING_VOLUME);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # template | difference
          {'volumeMode': 'Block'} | the volumeMode Block instead of Filesystem
          {'accessModes': ['ReadWriteOnce']} | the accessModes [ReadWriteOnce] instead of [ReadWriteMany]
          """)
  void aStatefulSetMustNotCreateAnotherKindOfPvc(String template, String difference) {
    shop.set(
        CLAIMS, DATA, "/spec", "{'storageClassName': 'fast', 'accessModes': ['ReadWriteMany']}");
    setTemplateOfData(template);
    assertCannotFinish(difference);

    setTemplateOfData("{'accessModes': ['ReadWriteOnce', 'ReadWriteMany']}");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({"Block, CANNOT_FINISH", "Filesystem, SAFE"})
  void aTemplateWithoutAVolumeModeCreatesAFilesystem(String old, Reason reason) {
    shop.set(CLAIMS, DATA, "/spec", "{'volumeMode': '%s'}", old);
    setTemplateOfData("{}");
    assertThat(fixture.reconcile(api).reason()).isEqualTo(reason);
  }

  @Test
  void aLargerPvcIsOnlyMentioned() {
    shop.set(CLAIMS, DATA, "/spec", specWithSize("1Gi"));
    setTemplateOfData(specWithSize("2Gi"));
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "The new PVC has 2Gi instead of 1Gi");
  }

  @Test
  void theNextPvcMustNotNameTheOldPvEvenIfThatWasProvisioned() {
    fixture.declineEachStep();
    fixture.markVolumeAsProvisioned();
    setTemplateOfData("{'volumeName': 'another'}");
    assertDeclinedWithoutObstacle();
    setTemplateOfData("{'volumeName': '%s'}".formatted(fixture.volume));
    assertCannotFinish("must drop the volumeName");
  }

  /**
   * If the old PVC could be written, or used from several nodes, the next PVC must allow that too.
   */
  @ParameterizedTest
  @CsvSource({
    // old, next, reason
    "ReadWriteOnce, ReadOnlyMany, CANNOT_FINISH",
    "ReadWriteOncePod, ReadOnlyMany, CANNOT_FINISH",
    "ReadOnlyMany, ReadWriteOnce, CANNOT_FINISH",
    "ReadWriteMany, ReadOnlyMany, CANNOT_FINISH",
    "ReadWriteMany, ReadWriteOncePod, CANNOT_FINISH",
    "ReadOnlyMany, ReadOnlyMany, SAFE",
    "ReadWriteOnce, ReadWriteMany, SAFE",
    "ReadOnlyMany, ReadWriteMany, SAFE",
    "ReadWriteOncePod, ReadWriteOnce, SAFE"
  })
  void theNextPvcMustStayWritableAndShared(String old, String next, Reason reason) {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['%s']}", old);
    setTemplateOfData("{'accessModes': ['%s']}".formatted(next));
    assertThat(fixture.reconcile(api).reason()).isEqualTo(reason);
  }

  @Test
  void theNextPvcMustStayWritableFromSeveralNodes() {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['ReadWriteMany']}");
    setTemplateOfData("{'accessModes': ['ReadWriteOnce', 'ReadOnlyMany']}");
    assertCannotFinish("instead of [ReadWriteMany]");
  }

  @Test
  void theNextPvcIsCheckedAgainBeforeTheDeletion() {
    shop.set(CLAIMS, DATA, "/spec", specWithSize("2Gi"));
    setTemplateOfData(specWithSize("2Gi"));
    fixture.step(Kind.RETAINING_VOLUME);
    setTemplateOfData(specWithSize("1Gi"));
    fixture.step(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, "1Gi instead of 2Gi");
  }

  @Test
  void theNextPvcIsTheTemplateOrElseTheCopyOrElseTheManifest() {
    shop.set(CLAIMS, DATA, "/spec", specWithSize("3Gi"));
    shop.annotate(
        CLAIMS,
        DATA,
        "kubectl.kubernetes.io/last-applied-configuration",
        "{'spec': {'volumeMode': 'Block'}}");
    setTemplateOfData(specWithSize("1Gi"));
    assertCannotFinish("StatefulSet db would create the PVC with 1Gi");

    runInDeployment("ReplicaSet", "{}"); // Now there is no template.
    fixture.letTheOwnerRecreateClaims();
    assertCannotFinish("The last applied manifest would create the PVC with the volumeMode Block");
    fixture.useEngine(fixture.engine().recreatingClaims()); // The engine's copy has no obstacle.
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void anotherStorageClassIsOnlyMentioned() {
    addStorageClass("gp3", "disk");
    String next =
        "{'storageClassName': 'gp3', 'accessModes': ['ReadWriteOncePod'], 'volumeAttributesClassName': null}";
    String[] changes = {
      "\"gp3\" instead of \"gp2\"",
      "volumeAttributesClassName \"\" instead of \"gold\"",
      "[ReadWriteOncePod]"
    };
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'storageClassName': 'gp2', 'accessModes': ['ReadWriteOnce'], 'volumeAttributesClassName': 'gold'}");
    setTemplateOfData(next);

    assertThat(fixture.step(DATA, Kind.RETAINING_VOLUME).message()).contains(changes);
    fixture.step(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    assertThat(shop.get(CLAIMS, DATA).at("/spec/storageClassName").asText()).isEqualTo("gp3");
    // The engine's copy takes only the class from the template. A StatefulSet would take it all.
    shop.set(CLAIMS, DATA, "/spec", next);
    assertThat(fixture.step(DATA, Kind.REPLACED).message()).contains(changes);
  }

  @ParameterizedTest
  @CsvSource({"dataSource, VolumeSnapshot", "dataSourceRef, PersistentVolumeClaim"})
  void aTemplateNeedsItsDataSource(String field, String kind) {
    setTemplateOfData("{'%s': {'kind': '%s', 'name': 'expired'}}".formatted(field, kind));
    assertCannotFinish("the data source " + kind + " expired, which would not exist");
    // Create both kinds of source.
    api.serve("volumesnapshots/expired", Shop.json("{'metadata': {}}"));
    shop.addClaim("shop", "expired");
    fixture.runUntilReplaced();
  }

  @Test
  void aTemplateCannotCloneATerminatingPvc() {
    shop.terminate(CLAIMS, "data-db-1");
    setTemplateOfData("{'dataSource': {'kind': 'PersistentVolumeClaim', 'name': 'data-db-1'}}");
    assertCannotFinish("data-db-1, which would not exist");
  }

  @Test
  void aTemplateCannotCloneThePvcThatIsReplaced() {
    setTemplateOfData(
        "{'dataSource': {'kind': 'PersistentVolumeClaim', 'name': '%s'}}".formatted(DATA));
    assertCannotFinish("the data source PersistentVolumeClaim " + DATA);
  }

  @Test
  void aTemplateMayCloneAPvcOfTheSameNameInAnotherNamespace() {
    setTemplateOfData(
        "{'dataSourceRef': {'kind': 'PersistentVolumeClaim', 'namespace': 'bank', 'name': '%s'}}"
            .formatted(DATA));
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aDataSourceThatMayNotBeReadIsNotChecked() {
    setTemplateOfData("{'dataSource': {'kind': 'VolumeSnapshot', 'name': 'expired'}}");
    api.forbid("volumesnapshots");
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow get on volumesnapshots");
  }

  // The supply of the next volume
  //
  // The StorageClass "" means no class, and the free PVs of a class are its pool. A static PV is
  // "chosen by hand" if a user has set the PVC's volumeName or the PV's claimRef. The next PVC
  // then needs a provisioner, a reserved PV, or a pool whose PVs can be assumed to hold no data.
  // The engine assumes that for any class other than the old PVC's, but never for "". For the old
  // class, it assumes that only if the old PV is local, and its PVC did not name it.

  @ParameterizedTest
  @ValueSource(strings = {"", "missing", "manual"})
  void aPvcThatNamesItsStaticVolumeIsNotCopied(String storageClass) {
    addStorageClass("manual", "kubernetes.io/no-provisioner");
    useStaticVolumeInDeployment(storageClass);
    assertCannotFinish("PV %s was chosen by hand".formatted(fixture.volume));
  }

  @Test
  void aPvcWithoutAClassWhoseVolumeNamedItIsNotCopied() {
    useStaticVolumeInDeployment("");
    markClaimAsBoundByKubernetes(); // The PV has named the PVC, and not the other way round.
    markVolumeAsReservedByHand();
    assertCannotFinish("chosen by hand");
  }

  @Test
  void aStaticVolumeIsReplacedOnceTheNextIsReserved() {
    useStaticVolumeInDeployment("");
    String next =
        "{'metadata': {'name': 'next'}, 'spec': {'claimRef': {'namespace': 'shop', 'name': '%s'}}}";
    shop.put(VOLUMES, Shop.json(next, "other"));
    assertCannotFinish("claimRef");

    shop.put(VOLUMES, Shop.json(next, DATA));
    fixture.runUntilReplaced();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'namespace': 'bank', 'name': 'data-db-0'}",
        "{'namespace': 'shop', 'name': 'data-db-0', 'uid': 'earlier'}"
      })
  void aClaimRefWithAnotherNamespaceOrAUidReservesNothing(String claimRef) {
    useStaticVolumeInDeployment("");
    addVolumeWithClaimRef(claimRef);
    assertCannotFinish("chosen by hand");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # template | obstacle | withReservedPv
          {'storageClassName': 'local'} | neither a provisioner nor a pool | SAFE
          {'dataSource': {'kind': 'VolumeSnapshot', 'name': 'expired'}} | would not exist | SAFE
          {'volumeMode': 'Block'} | the volumeMode Block | CANNOT_FINISH
          """)
  void aReservedPvRemovesOnlyTheObstaclesToGettingAVolume(
      String template, String obstacle, Reason withReservedPv) {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplateOfData(template);
    assertCannotFinish(obstacle);
    addVolumeWithClaimRef("{'namespace': 'shop', 'name': 'data-db-0'}");
    assertThat(fixture.reconcile(api).reason()).isEqualTo(withReservedPv);
  }

  @Test
  void aStaticVolumeIsReplacedIfItsClassHasAProvisioner() {
    addStorageClass("fast", "disk");
    useStaticVolumeInDeployment("fast");
    fixture.runUntilReplaced();
  }

  @Test
  void aRestoredPvcThatNamesAProvisionedVolumeIsReplaced() {
    useStaticVolumeInDeployment("");
    fixture.markVolumeAsProvisioned();
    fixture.runUntilReplaced();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "local"})
  void aStaticVolumeThatKubernetesChoseIsReplacedWithTheSameSelector(String storageClass) {
    addStorageClass("local", "kubernetes.io/no-provisioner");
    useStaticVolumeInDeployment(storageClass);
    markClaimAsBoundByKubernetes(); // So no user has named the PV after all.
    shop.set(CLAIMS, DATA, "/spec", "{'selector': {'matchLabels': {'pool': 'ssd'}}}");
    fixture.runUntilReplaced();
    assertThat(shop.get(CLAIMS, DATA).at("/spec/selector/matchLabels/pool").asText())
        .isEqualTo("ssd");
  }

  @Test
  void anOwnerMaySupplyTheNextVolumeUnlessItsManifestNamesTheOldOne() {
    fixture.letTheOwnerRecreateClaims();
    fixture.declineEachStep();
    useStaticVolumeInDeployment("");
    assertDeclinedWithoutObstacle();

    shop.annotate(
        CLAIMS,
        DATA,
        "kubectl.kubernetes.io/last-applied-configuration",
        "{'spec': {'volumeName': '%s'}}".formatted(fixture.volume));
    assertCannotFinish("chosen by hand");
  }

  @Test
  void aNewStorageClassNeedsAProvisionerOrAFreePv() {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplateOfData("{'storageClassName': 'local'}");
    // A free PV of another class does not help.
    addFreeVolume("other");
    assertCannotFinish("neither a provisioner nor a pool");
    addFreeVolume("local");
    fixture.runUntilReplaced();
  }

  @ParameterizedTest
  @CsvSource({
    // oldProvisioner, nextClass, reason
    "disk, local, CANNOT_FINISH",
    "disk, '', CANNOT_FINISH",
    "kubernetes.io/no-provisioner, local, SAFE",
    "kubernetes.io/no-provisioner, deleted, SAFE"
  })
  void aClassWithoutVolumesIsAnObstacleOnlyIfTheOldClassHasAProvisioner(
      String oldProvisioner, String nextClass, Reason reason) {
    addStorageClass("old", oldProvisioner);
    addStorageClass("local", "kubernetes.io/no-provisioner");
    addFreeVolume(""); // The free PVs without a class are no pool.
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'old'}");
    setTemplateOfData("{'storageClassName': '%s'}".formatted(nextClass));
    assertThat(fixture.reconcile(api).reason()).isEqualTo(reason);
  }

  @Test
  void theBetaAnnotationOfATemplateOverridesItsStorageClassName() {
    fixture.markVolumeAsProvisioned();
    addStorageClass("gp3", "disk");
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'data', 'annotations': {'volume.beta.kubernetes.io/storage-class': 'gp2'}}, 'spec': {'storageClassName': 'gp3'}}]}");
    assertCannotFinish("StorageClass \"gp2\", which does not exist");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # pointer | change
          /metadata | {'deletionTimestamp': '2026-03-01T00:00:00Z'}
          /spec | {'claimRef': {'namespace': 'bank', 'name': 'deleted', 'uid': 'earlier'}}
          /spec | {'claimRef': {'namespace': 'bank', 'name': 'next'}}
          """)
  void aPvThatIsTerminatingReleasedOrReservedIsNotFree(String pointer, String change) {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplateOfData("{'storageClassName': 'local'}");
    addFreeVolume("local");
    shop.set(VOLUMES, "free", pointer, change);
    assertCannotFinish("neither a provisioner nor a pool");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "manual"})
  void aStatefulSetGetsNoUnrelatedVolumeForAStaticOne(String storageClass) {
    useNamedVolumeInStatefulSet("{'storageClassName': '%s'}".formatted(storageClass));
    addFreeVolume(storageClass);
    assertCannotFinish("chosen by hand");
  }

  @Test
  void aTemplateWithoutAClassNeedsADefaultToFollowAStaticVolume() {
    useNamedVolumeInStatefulSet("{}");
    assertCannotFinish("chosen by hand");
    api.serve(
        "storageclasses/gp3",
        Shop.json(
            "{'metadata': {'name': 'gp3', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}}, 'provisioner': 'disk'}"));
    // The old PVC got no default class, so the engine assumes none while it may not look.
    api.forbid("storageclasses");
    assertCannotFinish("chosen by hand");
    api.allowAllResources();
    fixture.runUntilReplaced();
  }

  @Test
  void theNewestDefaultClassMustSupplyTheVolumeAfterAStaticOne() {
    useNamedVolumeInStatefulSet("{}");
    addDefaultClass("gp2", "disk", "storageclass.kubernetes.io");
    shop.passSeconds(1);
    addDefaultClass("local", "kubernetes.io/no-provisioner", "storageclass.kubernetes.io");
    assertCannotFinish("chosen by hand");
    shop.passSeconds(1);
    addDefaultClass("gp3", "disk", "storageclass.beta.kubernetes.io");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aDefaultClassThatMayNotBeReadIsAssumedToExistIfTheOldPvcHasAClass() {
    useNamedVolumeInStatefulSet("{'storageClassName': 'manual'}");
    setTemplateOfData("{}");
    assertCannotFinish("chosen by hand");
    api.forbid("storageclasses");
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow list on storageclasses");
  }

  @Test
  void aLocalPvThatItsPvcNamedIsNotFollowedByAFreeOne() {
    useNamedVolumeInStatefulSet("{'storageClassName': 'local'}");
    addFreeVolume("local");
    shop.pinToNode(DATA);
    assertCannotFinish("chosen by hand");
  }

  @Test
  void aPvThatIsNamedAfterAnEarlierPvcCountsAsProvisioned() {
    String uidOfEarlierPvc = "0f8fad5b-d9cb-469f-a165-70867728950e";
    bindToCopyOfVolumeNamed("pvc-" + uidOfEarlierPvc);
    useNamedVolumeInStatefulSet("{'storageClassName': ''}");
    fixture.step(Kind.RETAINING_VOLUME);
  }

  @Test
  void aReservedPvIsFollowedByAFreeOneOnlyIfItIsLocal() {
    useNamedVolumeInStatefulSet("{'storageClassName': 'local'}");
    markClaimAsBoundByKubernetes(); // The PV has named the PVC, and not the other way round.
    markVolumeAsReservedByHand();
    addFreeVolume("local");
    assertCannotFinish("chosen by hand");
    shop.pin(
        DATA,
        "{'matchExpressions': [{'key': 'topology.kubernetes.io/zone', 'operator': 'In', 'values': ['a']}]}");
    assertCannotFinish("chosen by hand");
    shop.pinToNode(DATA);
    fixture.runUntilReplaced();
  }

  @ParameterizedTest
  @ValueSource(strings = {"class", "free PV", "reserved PV", "no permission"})
  void aDeletedStorageClassIsAnObstacleUntilVolumesCanCome(String remedy) {
    fixture.markVolumeAsProvisioned();
    useNamedVolumeInStatefulSet("{'storageClassName': 'gp2'}");
    assertCannotFinish("StorageClass \"gp2\", which does not exist");
    switch (remedy) {
      case "class" -> addStorageClass("gp2", "disk");
      case "free PV" -> addFreeVolume("gp2");
      case "reserved PV" -> addVolumeWithClaimRef("{'namespace': 'shop', 'name': 'data-db-0'}");
      case "no permission" -> api.forbid("storageclasses"); // The check is skipped.
      default -> throw new AssertionError(remedy);
    }
    fixture.runUntilReplaced();
  }

  @Test
  void aMissingStorageClassIsNoObstacleWhereNothingShowsThatClassesAreUsed() {
    fixture.declineEachStep();
    String name = "pvc-" + shop.get(CLAIMS, DATA).at("/metadata/uid").asText();
    bindToCopyOfVolumeNamed(name); // As a provisioner names it, but without its annotation.
    useNamedVolumeInStatefulSet("{'storageClassName': 'gp2'}");
    assertDeclinedWithoutObstacle();
    addStorageClass("gp3", "disk"); // Any class shows that the cluster uses them.
    assertCannotFinish("does not exist");
  }
}

package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.RequestSender;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What is checked before a PVC is deleted: whether it can go, and a usable one can come. */
class ReplacementObstaclesTest extends ReplacementEngineFixture {
  private static final String LOG = "log-db-0";
  private static final String ON_ONE_NODE =
      "{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['a']}";
  private static final String BOUND = "'pv.kubernetes.io/bind-completed': 'yes'";
  private static final String BY_CONTROLLER = "'pv.kubernetes.io/bound-by-controller': 'yes'";

  /** These tests say themselves who has created the volume, and who has chosen it. */
  @BeforeEach
  void forgetTheOriginOfTheVolume() {
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {'c': 'd'}}");
    shop.set(VOLUMES, volume, "/metadata", "{'annotations': {'c': 'd'}}");
  }

  private void expectRefusal(String message) {
    expect(DATA, Kind.WAITING, Reason.CANNOT_FINISH, message);
    assertThat(expect(DATA, Kind.WAITING).needsAttention()).isTrue();
    assertThat(api.writes).isEmpty();
  }

  /** Also adds a template that is an obstacle for the PVC log-db-0, by its volume mode. */
  private void setTemplate(String spec) {
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'log'}, 'spec': {'volumeMode': 'Other'}}, {'metadata': {'name': 'data'}, 'spec': %s}]}",
        spec);
  }

  private static String size(String size) {
    return "{'resources': {'requests': {'storage': '%s'}}}".formatted(size);
  }

  private void runInDeployment(String kind, String podSpec) {
    shop.pod("db-0", Shop.owner("apps/v1", kind), DATA);
    api.others.put(
        kind.toLowerCase(Locale.ROOT) + "s/db",
        Shop.json("{'metadata': {}, 'spec': {'template': {'spec': %s}}}", podSpec));
  }

  /** Makes the PVC one of a Deployment that names its static PV. */
  private void nameTheVolume(String storageClass) {
    runInDeployment("ReplicaSet", "{}");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': '%s'}", storageClass);
    shop.set(CLAIMS, DATA, "/metadata/annotations", "{%s}", BOUND);
    shop.set(VOLUMES, volume, "/metadata/annotations", "{%s}", BY_CONTROLLER);
  }

  private void addStorageClass(String name, String provisioner) {
    api.others.put(
        "storageclasses/" + name, Shop.json("{'metadata': {}, 'provisioner': '%s'}", provisioner));
  }

  private void markProvisioned() {
    shop.set(
        VOLUMES, volume, "/metadata/annotations", "{'pv.kubernetes.io/provisioned-by': 'disk'}");
  }

  /** Runs the replacement until the copy is created, and returns the message of that step. */
  private String createCopy() {
    expect(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    return expect(DATA, Kind.CREATING_CLAIM).message();
  }

  @ParameterizedTest
  @CsvSource({
    "snapshot.storage.kubernetes.io/pvc-as-source-protection, VolumeSnapshot",
    "provisioner.storage.kubernetes.io/cloning-protection, clone"
  })
  void aPvcThatAnUnfinishedCopyHoldsIsLeftAlone(String finalizer, String copy) {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup', '%s']}", finalizer);
    expectRefusal("An unfinished " + copy);

    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    expect(Kind.RETAINING_VOLUME);
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['%s']}", finalizer);
    expect(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, copy);
  }

  @Test
  void anUnfinishedSnapshotIsAnObstacleForAnEphemeralVolumeToo() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [%s], 'finalizers': ['snapshot.storage.kubernetes.io/pvc-as-source-protection']}",
        Shop.owner("v1", "Pod"));
    expectRefusal("An unfinished VolumeSnapshot");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicaSet", "ReplicationController"})
  void aPodWhoseSuccessorWouldHaveANodeNameIsLeftAlone(String kind) {
    runInDeployment(kind, "{'nodeName': 'node-1'}");
    expectRefusal(kind + " db creates its pods with a nodeName");

    runInDeployment(kind, "{'nodeSelector': {'kubernetes.io/hostname': 'node-1'}}");
    replace();
  }

  @Test
  void aNodeNameIsAnObstacleForEachOwnerEvenIfTheNextPvcIsUnknown() {
    engine = ReplacementEngine.on(shop.view);
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.pod("app", Shop.DATABASE, DATA);
    expectRefusal("ReplicaSet db creates its pods with a nodeName");
  }

  @Test
  void aCustomOwnerIsNotTakenForTheReplicaSetOfItsName() {
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.pod("db-0", Shop.owner("example.com/v1", "ReplicaSet"), DATA);
    expect(Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({
    "db-0, false, DISRUPTION_BUDGET",
    "twin, false, DISRUPTION_BUDGET",
    "twin, true, SAFE"
  })
  void eachPodThatIsNotYetTerminatingMustBeEvictable(
      String rejected, boolean isTerminating, Reason reason) {
    api.podsEnd = false;
    shop.pod("twin", Shop.STATEFUL_SET, DATA);
    if (isTerminating) {
      shop.terminate(PODS, rejected);
    }
    RequestSender sender =
        request ->
            request.path().contains(rejected + "/eviction")
                ? ShopApi.status(429)
                : api.send(request);
    assertThat(reconcile(DATA, sender).reason()).isEqualTo(reason);
  }

  @Test
  void thePodOfAnEphemeralVolumeMustBeEvictableToo() {
    shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
    api.evictionStatus = 429;
    expect(DATA, Kind.WAITING, Reason.DISRUPTION_BUDGET, "would reject the eviction");
  }

  @ParameterizedTest
  @CsvSource({"INACCESSIBLE, CANNOT_FINISH", "DATA_LOSS, SAFE", "DEGRADED, SAFE", "UNKNOWN, SAFE"})
  void anotherLocalVolumeWithAnObstacleCountsOnlyIfItIsInaccessible(
      VolumeHealthStatusType status, Reason reason) {
    setTemplate("{}");
    failLocalVolume(LOG, status);
    assertThat(reconcile(DATA, api).reason()).isEqualTo(reason);
  }

  @Test
  void anotherInaccessibleVolumeIsAnObstacleOnlyIfItIsLocalAndHasOne() {
    engine = engine.beforeEachStep(step -> false);
    failLocalVolume(LOG, INACCESSIBLE);
    expect(Kind.DECLINED);
    setTemplate("{}");
    expectRefusal("PVC log-db-0 of the same pod has failed too");
    shop.set(VOLUMES, shop.volumeOf(LOG), "/spec", "{'nodeAffinity': null}");
    expect(Kind.DECLINED);
  }

  @Test
  void allOtherVolumesAreCheckedAgainBeforeTheDeletion() {
    shop.replica("db-0", Shop.STATEFUL_SET, "healthy", "remote", "replaceable");
    shop.pod(
        "db-0", Shop.STATEFUL_SET, DATA, "healthy-db-0", "remote-db-0", "replaceable-db-0", LOG);
    shop.health("remote-db-0", INACCESSIBLE);
    failLocalVolume("replaceable-db-0", INACCESSIBLE);
    setTemplate("{}");
    expect(Kind.RETAINING_VOLUME);
    failLocalVolume(LOG, INACCESSIBLE);
    expect(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, "PVC log-db-0 of the same pod");
  }

  @Test
  void anotherVolumeWhosePvcItsReplacementHasDeletedIsNoObstacle() {
    failLocalVolume(LOG, INACCESSIBLE);
    expect(LOG, Kind.RETAINING_VOLUME);
    pass(30);
    expect(LOG, Kind.DELETING_CLAIM);
    setTemplate("{}");
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aSkippedCheckOfAnotherVolumeIsNamed() {
    failLocalVolume(LOG, INACCESSIBLE);
    shop.set(CLAIMS, LOG, "/spec", "{'storageClassName': 'local'}");
    api.forbidden.add("storageclasses");
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow get on storageclasses");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'matchFields': [{'key': 'metadata.name', 'operator': 'In', 'values': ['a']}]} | CANNOT_FINISH
          {'matchExpressions': [{'key': 'zone', 'operator': 'Exists'}, ON_ONE_NODE]} | CANNOT_FINISH
          {'matchExpressions': [ON_ONE_NODE]}, {'matchExpressions': [{'key': 'zone', 'operator': 'Exists'}]} | SAFE
          {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['a', 'b']}]} | SAFE
          {'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'NotIn', 'values': ['a']}]} | SAFE
          """)
  void aVolumeIsLocalIfItsAffinityAllowsOnlyOneNode(String terms, Reason reason) {
    setTemplate("{}");
    shop.health(LOG, INACCESSIBLE);
    shop.pin(LOG, terms.replace("ON_ONE_NODE", ON_ONE_NODE));
    assertThat(reconcile(DATA, api).reason()).isEqualTo(reason);
  }

  private void failLocalVolume(String claim, VolumeHealthStatusType status) {
    shop.pin(claim, "{'matchExpressions': [%s]}".formatted(ON_ONE_NODE));
    shop.health(claim, status);
  }

  @Test
  void theTemplateOfAnotherStatefulSetIsNoObstacle() {
    shop.put(
        STATEFUL_SETS,
        Shop.json(
            "{'metadata': {'namespace': 'shop', 'name': 'cache'}, 'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}, 'spec': {'volumeMode': 'Block'}}]}}"));
    shop.set(STATEFUL_SETS, "db", "/spec", "{'volumeClaimTemplates': []}");
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aNodeNameIsNoObstacleForAnEphemeralVolume() {
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", Shop.owner("v1", "Pod"));
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void theNextPvcOfAnEphemeralVolumeIsNotChecked() {
    setTemplate("{'volumeMode': 'Block'}");
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [{'kind': 'Backup'}, %s]}",
        Shop.owner("v1", "Pod"));
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aTemplateWhoseNameOnlyBeginsThePvcsNameIsNoObstacle() {
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'data-db'}, 'spec': {'volumeMode': 'Block'}}]}");
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aTemplateThatMayNotBeReadIsNotChecked() {
    setTemplate("{'volumeMode': 'Block'}");
    api.forbidden.add("statefulsets");
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow list on statefulsets");
  }

  @Test
  void aCheckWithoutItsPermissionIsSkippedAndNamedOnce() {
    nameTheVolume("manual");
    runInDeployment("ReplicaSet", "{'nodeName': 'node-1'}");
    api.forbidden.addAll(List.of("replicasets", "storageclasses"));

    expect(
        DATA,
        Kind.RETAINING_VOLUME,
        Reason.SAFE,
        "allow get on replicasets and get on storageclasses");
    assertThat(expect(DATA, Kind.DELETING_CLAIM).message()).doesNotContain("skipped");
  }

  @Test
  void aCheckThatFailsForAnotherReasonIsNotSkipped() {
    RequestSender failing =
        request -> request.path().startsWith("/apis/") ? ShopApi.status(500) : api.send(request);
    assertThat(reconcile(DATA, failing).kind()).isEqualTo(Kind.FAILED);
  }

  @ParameterizedTest
  @CsvSource({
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
    shop.set(CLAIMS, DATA, "/spec", size(old));
    setTemplate(size(template));
    if (isSmaller) {
      expectRefusal(
          "StatefulSet db would create the PVC with %s instead of %s".formatted(template, old));
    } else {
      expect(Kind.RETAINING_VOLUME);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'volumeMode': 'Block'} | the volumeMode Block instead of Filesystem
          {'accessModes': ['ReadWriteOnce']} | the accessModes [ReadWriteOnce] instead of [ReadWriteMany]
          """)
  void aStatefulSetMustNotCreateAnotherKindOfPvc(String template, String difference) {
    shop.set(
        CLAIMS, DATA, "/spec", "{'storageClassName': 'fast', 'accessModes': ['ReadWriteMany']}");
    setTemplate(template);
    expectRefusal(difference);

    setTemplate("{'accessModes': ['ReadWriteOnce', 'ReadWriteMany']}");
    expect(Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @CsvSource({"Block, CANNOT_FINISH", "Filesystem, SAFE"})
  void aTemplateWithoutAVolumeModeCreatesAFilesystem(String old, Reason reason) {
    shop.set(CLAIMS, DATA, "/spec", "{'volumeMode': '%s'}", old);
    setTemplate("{}");
    assertThat(reconcile(DATA, api).reason()).isEqualTo(reason);
  }

  @Test
  void aLargerPvcIsOnlyMentioned() {
    shop.set(CLAIMS, DATA, "/spec", size("1Gi"));
    setTemplate(size("2Gi"));
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "The new PVC has 2Gi instead of 1Gi");
  }

  @Test
  void theNextPvcMustNotNameTheOldPvEvenIfThatWasProvisioned() {
    engine = engine.beforeEachStep(step -> false);
    markProvisioned();
    setTemplate("{'volumeName': 'another'}");
    expect(Kind.DECLINED);
    setTemplate("{'volumeName': '%s'}".formatted(volume));
    expectRefusal("must drop the volumeName");
  }

  @ParameterizedTest
  @CsvSource({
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
    setTemplate("{'accessModes': ['%s']}".formatted(next));
    assertThat(reconcile(DATA, api).reason()).isEqualTo(reason);
  }

  @Test
  void theNextPvcMustStayWritableFromSeveralNodes() {
    shop.set(CLAIMS, DATA, "/spec", "{'accessModes': ['ReadWriteMany']}");
    setTemplate("{'accessModes': ['ReadWriteOnce', 'ReadOnlyMany']}");
    expectRefusal("instead of [ReadWriteMany]");
  }

  @Test
  void theNextPvcIsCheckedAgainBeforeTheDeletion() {
    shop.set(CLAIMS, DATA, "/spec", size("2Gi"));
    setTemplate(size("2Gi"));
    expect(Kind.RETAINING_VOLUME);
    setTemplate(size("1Gi"));
    expect(DATA, Kind.ABANDONED, Reason.CANNOT_FINISH, "1Gi instead of 2Gi");
  }

  @Test
  void theNextPvcIsTheTemplateOrElseTheCopyOrElseTheManifest() {
    shop.set(CLAIMS, DATA, "/spec", size("3Gi"));
    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'kubectl.kubernetes.io/last-applied-configuration': '{\\'spec\\': {\\'volumeMode\\': \\'Block\\'}}'}");
    setTemplate(size("1Gi"));
    expectRefusal("StatefulSet db would create the PVC with 1Gi");

    runInDeployment("ReplicaSet", "{}");
    engine = ReplacementEngine.on(shop.view);
    expectRefusal("The last applied manifest would create the PVC with the volumeMode Block");
    engine = engine.recreatingClaims();
    expect(Kind.RETAINING_VOLUME);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "missing", "manual"})
  void aPvcThatNamesItsStaticVolumeIsNotCopied(String storageClass) {
    addStorageClass("manual", "kubernetes.io/no-provisioner");
    nameTheVolume(storageClass);
    expectRefusal("PV %s was chosen by hand".formatted(volume));
  }

  @Test
  void aPvcWithoutAClassWhoseVolumeNamedItIsNotCopied() {
    nameTheVolume("");
    shop.set(CLAIMS, DATA, "/metadata/annotations", "{%s}", BY_CONTROLLER);
    shop.set(VOLUMES, volume, "/metadata", "{'annotations': {}}");
    expectRefusal("chosen by hand");
  }

  @Test
  void aStaticVolumeIsReplacedOnceTheNextIsReserved() {
    nameTheVolume("");
    String next =
        "{'metadata': {'name': 'next'}, 'spec': {'claimRef': {'namespace': 'shop', 'name': '%s'}}}";
    shop.put(VOLUMES, Shop.json(next, "other"));
    expectRefusal("claimRef");

    shop.put(VOLUMES, Shop.json(next, DATA));
    replace();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'namespace': 'bank', 'name': 'data-db-0'}",
        "{'namespace': 'shop', 'name': 'data-db-0', 'uid': 'earlier'}"
      })
  void aClaimRefWithAnotherNamespaceOrAUidReservesNothing(String claimRef) {
    nameTheVolume("");
    addVolumeFor(claimRef);
    expectRefusal("chosen by hand");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'storageClassName': 'local'} | neither a provisioner nor a pool | SAFE
          {'dataSource': {'kind': 'VolumeSnapshot', 'name': 'expired'}} | would not exist | SAFE
          {'volumeMode': 'Block'} | the volumeMode Block | CANNOT_FINISH
          """)
  void aReservedPvRemovesOnlyTheObstaclesToGettingAVolume(
      String template, String obstacle, Reason withReservedPv) {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplate(template);
    expectRefusal(obstacle);
    addVolumeFor("{'namespace': 'shop', 'name': 'data-db-0'}");
    assertThat(reconcile(DATA, api).reason()).isEqualTo(withReservedPv);
  }

  private void addVolumeFor(String claimRef) {
    shop.put(
        VOLUMES, Shop.json("{'metadata': {'name': 'next'}, 'spec': {'claimRef': %s}}", claimRef));
  }

  @Test
  void aStaticVolumeIsReplacedIfItsClassHasAProvisioner() {
    addStorageClass("fast", "disk");
    nameTheVolume("fast");
    replace();
  }

  @Test
  void aRestoredPvcThatNamesAProvisionedVolumeIsReplaced() {
    nameTheVolume("");
    markProvisioned();
    replace();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "local"})
  void aVolumeFromAPoolIsReplaced(String storageClass) {
    addStorageClass("local", "kubernetes.io/no-provisioner");
    nameTheVolume(storageClass);
    shop.set(CLAIMS, DATA, "/metadata/annotations", "{%s}", BY_CONTROLLER);
    shop.set(CLAIMS, DATA, "/spec", "{'selector': {'matchLabels': {'pool': 'ssd'}}}");
    replace();
    assertThat(shop.get(CLAIMS, DATA).at("/spec/selector/matchLabels/pool").asText())
        .isEqualTo("ssd");
  }

  @Test
  void anOwnerMaySupplyTheNextVolumeUnlessItsManifestNamesTheOldOne() {
    engine = ReplacementEngine.on(shop.view).beforeEachStep(step -> false);
    nameTheVolume("");
    expect(Kind.DECLINED);

    shop.set(
        CLAIMS,
        DATA,
        "/metadata/annotations",
        "{'kubectl.kubernetes.io/last-applied-configuration': '{\\'spec\\': {\\'volumeName\\': \\'%s\\'}}'}",
        volume);
    expectRefusal("chosen by hand");
  }

  @ParameterizedTest
  @CsvSource({"velero.io/dynamic-pv-restore, false", "restore, true"})
  void theCopyLeavesOutTheSelectorOfARestore(String label, boolean isProvisioned) {
    if (isProvisioned) {
      markProvisioned();
    }
    shop.set(CLAIMS, DATA, "/spec", "{'selector': {'matchLabels': {'%s': 'a'}}}", label);
    assertThat(createCopy()).contains("selector is left out");
    assertThat(shop.get(CLAIMS, DATA).path("spec").has("selector")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "VolumeSnapshot, golden, true",
    "VolumeSnapshot, expired, false",
    "VolumeSnapshot, expiring, false",
    "PersistentVolumeClaim, data-db-1, true",
    "PersistentVolumeClaim, deleted, false",
    "Populator, unknown, true"
  })
  void theCopyKeepsADataSourceUnlessItIsGone(String kind, String name, boolean isKept) {
    api.others.put("volumesnapshots/golden", Shop.json("{'metadata': {}}"));
    api.others.put(
        "volumesnapshots/expiring", Shop.json("{'metadata': {'deletionTimestamp': 'x'}}"));
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSource': %1$s, 'dataSourceRef': %1$s}",
        Shop.json("{'kind': '%s', 'name': '%s'}", kind, name));

    assertThat(createCopy()).contains(isKept ? "starts with the data of" : "starts empty", name);
    JsonNode spec = shop.get(CLAIMS, DATA).path("spec");
    assertThat(List.of(spec.has("dataSource"), spec.has("dataSourceRef"))).containsOnly(isKept);
  }

  @Test
  void theCopyLeavesOutTheDataSourceOfAVeleroRestore() {
    shop.set(CLAIMS, DATA, "/metadata/labels", "{'velero.io/restore-name': 'last-year'}");
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSource': %1$s, 'dataSourceRef': %1$s}",
        "{'kind': 'PersistentVolumeClaim', 'name': 'data-db-1'}");
    assertThat(createCopy()).contains("starts empty");
    assertThat(api.created.path("spec").fieldNames())
        .toIterable()
        .doesNotContain("dataSource", "dataSourceRef");
  }

  @Test
  void theCopyKeepsADataSourceInAnotherNamespace() {
    shop.set(
        CLAIMS,
        DATA,
        "/spec",
        "{'dataSourceRef': {'kind': 'VolumeSnapshot', 'namespace': 'bank', 'name': 'golden'}}");
    assertThat(createCopy()).contains("starts with the data of");
    assertThat(api.created.at("/spec/dataSourceRef"))
        .isEqualTo(Shop.json("{'kind': 'VolumeSnapshot', 'namespace': 'bank', 'name': 'golden'}"));
  }

  @Test
  void theCopyKeepsADataSourceThatItMayNotRead() {
    api.forbidden.add("volumesnapshots");
    shop.set(CLAIMS, DATA, "/spec", "{'dataSource': {'kind': 'VolumeSnapshot', 'name': 'golden'}}");
    assertThat(createCopy()).contains("starts with the data of", "allow get on volumesnapshots");
    assertThat(api.created.at("/spec/dataSource"))
        .isEqualTo(Shop.json("{'kind': 'VolumeSnapshot', 'name': 'golden'}"));
  }

  @Test
  void theCopyIsOfTheVersionThatWasDeleted() {
    expect(Kind.RETAINING_VOLUME);
    shop.set(CLAIMS, DATA, "/spec", size("500Gi"));
    expect(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    assertThat(shop.get(CLAIMS, DATA).toString()).contains("500Gi");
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
    setTemplate(next);

    assertThat(expect(DATA, Kind.RETAINING_VOLUME).message()).contains(changes);
    expect(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM);
    assertThat(shop.get(CLAIMS, DATA).at("/spec/storageClassName").asText()).isEqualTo("gp3");
    shop.set(CLAIMS, DATA, "/spec", next);
    assertThat(expect(DATA, Kind.REPLACED).message()).contains(changes);
  }

  @Test
  void aNewStorageClassNeedsAProvisionerOrAFreePv() {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplate("{'storageClassName': 'local'}");
    addFreeVolume("other");
    expectRefusal("neither a provisioner nor a pool");
    addFreeVolume("local");
    replace();
  }

  @ParameterizedTest
  @CsvSource({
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
    setTemplate("{'storageClassName': '%s'}".formatted(nextClass));
    assertThat(reconcile(DATA, api).reason()).isEqualTo(reason);
  }

  @Test
  void theBetaAnnotationOfATemplateOverridesItsStorageClassName() {
    markProvisioned();
    addStorageClass("gp3", "disk");
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'data', 'annotations': {'volume.beta.kubernetes.io/storage-class': 'gp2'}}, 'spec': {'storageClassName': 'gp3'}}]}");
    expectRefusal("StorageClass \"gp2\", which does not exist");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          /metadata | {'deletionTimestamp': '2026-03-01T00:00:00Z'}
          /spec | {'claimRef': {'namespace': 'bank', 'name': 'deleted', 'uid': 'earlier'}}
          /spec | {'claimRef': {'namespace': 'bank', 'name': 'next'}}
          """)
  void aPvThatIsTerminatingReleasedOrReservedIsNotFree(String pointer, String change) {
    addStorageClass("gp2", "disk");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'gp2'}");
    setTemplate("{'storageClassName': 'local'}");
    addFreeVolume("local");
    shop.set(VOLUMES, "free", pointer, change);
    expectRefusal("neither a provisioner nor a pool");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "manual"})
  void aStatefulSetGetsNoUnrelatedVolumeForAStaticOne(String storageClass) {
    bindInStatefulSet("{'storageClassName': '%s'}".formatted(storageClass));
    addFreeVolume(storageClass);
    expectRefusal("chosen by hand");
  }

  @Test
  void aTemplateWithoutAClassNeedsADefaultToFollowAStaticVolume() {
    bindInStatefulSet("{}");
    expectRefusal("chosen by hand");
    api.others.put(
        "storageclasses/gp3",
        Shop.json(
            "{'metadata': {'name': 'gp3', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}}, 'provisioner': 'disk'}"));
    api.forbidden.add("storageclasses");
    expectRefusal("chosen by hand");
    api.forbidden.clear();
    replace();
  }

  @Test
  void theNewestDefaultClassMustSupplyTheVolumeAfterAStaticOne() {
    bindInStatefulSet("{}");
    addDefaultClass("gp2", "disk", "storageclass.kubernetes.io");
    pass(1);
    addDefaultClass("local", "kubernetes.io/no-provisioner", "storageclass.kubernetes.io");
    expectRefusal("chosen by hand");
    pass(1);
    addDefaultClass("gp3", "disk", "storageclass.beta.kubernetes.io");
    expect(Kind.RETAINING_VOLUME);
  }

  private void addDefaultClass(String name, String provisioner, String annotationPrefix) {
    api.others.put(
        "storageclasses/" + name,
        Shop.json(
            "{'metadata': {'name': '%s', 'creationTimestamp': '%s', 'annotations': {'%s/is-default-class': 'true'}}, 'provisioner': '%s'}",
            name, shop.now, annotationPrefix, provisioner));
  }

  @Test
  void aDefaultClassThatMayNotBeReadIsAssumedToExistIfTheOldPvcHasAClass() {
    bindInStatefulSet("{'storageClassName': 'manual'}");
    setTemplate("{}");
    expectRefusal("chosen by hand");
    api.forbidden.add("storageclasses");
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow list on storageclasses");
  }

  @Test
  void aLocalPvThatItsPvcNamedIsNotFollowedByAFreeOne() {
    bindInStatefulSet("{'storageClassName': 'local'}");
    addFreeVolume("local");
    pinVolumeBy("kubernetes.io/hostname");
    expectRefusal("chosen by hand");
  }

  @Test
  void aPvThatIsNamedAfterAnEarlierPvcCountsAsProvisioned() {
    String name = "pvc-0f8fad5b-d9cb-469f-a165-70867728950e";
    ObjectNode provisioned = shop.get(VOLUMES, volume).deepCopy();
    provisioned.withObject("/metadata").put("name", name);
    shop.put(VOLUMES, provisioned);
    shop.set(CLAIMS, DATA, "/spec", "{'volumeName': '%s'}", name);
    bindInStatefulSet("{'storageClassName': ''}");
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aReservedPvIsFollowedByAFreeOneOnlyIfItIsLocal() {
    bindInStatefulSet("{'storageClassName': 'local'}");
    shop.set(CLAIMS, DATA, "/metadata/annotations", "{%s}", BY_CONTROLLER);
    addFreeVolume("local");
    expectRefusal("chosen by hand");
    pinVolumeBy("topology.kubernetes.io/zone");
    expectRefusal("chosen by hand");
    pinVolumeBy("kubernetes.io/hostname");
    replace();
  }

  private void pinVolumeBy(String key) {
    shop.pin(
        DATA,
        "{'matchExpressions': [{'key': '%s', 'operator': 'In', 'values': ['a']}]}".formatted(key));
  }

  @ParameterizedTest
  @ValueSource(strings = {"class", "free PV", "reserved PV", "no permission"})
  void aDeletedStorageClassIsAnObstacleUntilVolumesCanCome(String remedy) {
    markProvisioned();
    bindInStatefulSet("{'storageClassName': 'gp2'}");
    expectRefusal("StorageClass \"gp2\", which does not exist");
    switch (remedy) {
      case "class" -> addStorageClass("gp2", "disk");
      case "free PV" -> addFreeVolume("gp2");
      case "reserved PV" -> addVolumeFor("{'namespace': 'shop', 'name': 'data-db-0'}");
      default -> api.forbidden.add("storageclasses");
    }
    replace();
  }

  @Test
  void aMissingStorageClassIsNoObstacleWhereNothingShowsThatClassesAreUsed() {
    engine = engine.beforeEachStep(step -> false);
    String name = "pvc-" + shop.get(CLAIMS, DATA).at("/metadata/uid").asText();
    ObjectNode provisioned = shop.get(VOLUMES, volume).deepCopy();
    provisioned.withObject("/metadata").put("name", name);
    shop.put(VOLUMES, provisioned);
    shop.set(CLAIMS, DATA, "/spec", "{'volumeName': '%s'}", name);
    bindInStatefulSet("{'storageClassName': 'gp2'}");
    expect(Kind.DECLINED);
    addStorageClass("gp3", "disk");
    expectRefusal("does not exist");
  }

  @ParameterizedTest
  @CsvSource({"dataSource, VolumeSnapshot", "dataSourceRef, PersistentVolumeClaim"})
  void aTemplateNeedsItsDataSource(String field, String kind) {
    setTemplate("{'%s': {'kind': '%s', 'name': 'expired'}}".formatted(field, kind));
    expectRefusal("the data source " + kind + " expired, which would not exist");
    api.others.put("volumesnapshots/expired", Shop.json("{'metadata': {}}"));
    shop.claim("shop", "expired");
    replace();
  }

  @Test
  void aTemplateCannotCloneATerminatingPvc() {
    shop.terminate(CLAIMS, "data-db-1");
    setTemplate("{'dataSource': {'kind': 'PersistentVolumeClaim', 'name': 'data-db-1'}}");
    expectRefusal("data-db-1, which would not exist");
  }

  @Test
  void aTemplateCannotCloneThePvcThatIsReplaced() {
    setTemplate("{'dataSource': {'kind': 'PersistentVolumeClaim', 'name': '%s'}}".formatted(DATA));
    expectRefusal("the data source PersistentVolumeClaim " + DATA);
  }

  @Test
  void aTemplateMayCloneAPvcOfTheSameNameInAnotherNamespace() {
    setTemplate(
        "{'dataSourceRef': {'kind': 'PersistentVolumeClaim', 'namespace': 'bank', 'name': '%s'}}"
            .formatted(DATA));
    expect(Kind.RETAINING_VOLUME);
  }

  @Test
  void aDataSourceThatMayNotBeReadIsNotChecked() {
    setTemplate("{'dataSource': {'kind': 'VolumeSnapshot', 'name': 'expired'}}");
    api.forbidden.add("volumesnapshots");
    expect(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "allow get on volumesnapshots");
  }

  private void bindInStatefulSet(String spec) {
    setTemplate(spec);
    shop.set(CLAIMS, DATA, "/spec", spec);
    shop.set(CLAIMS, DATA, "/metadata/annotations", "{%s}", BOUND);
  }

  private void addFreeVolume(String storageClass) {
    shop.put(
        VOLUMES,
        Shop.json(
            "{'metadata': {'name': 'free'}, 'spec': {'storageClassName': '%s'}}", storageClass));
  }
}

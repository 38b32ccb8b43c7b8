package io.github.csihealth.testkit.apiserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A {@link FakeCluster} destroys a volume in each way in which Kubernetes does, and in no other.
 */
@ExtendWith(CsiHealthExtension.class)
class DestroyedVolumesTest {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String SET = "/apis/apps/v1/namespaces/shop/statefulsets/db";
  private static final String CLAIM_SPEC =
      "'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}";

  private InMemoryApiServer server;
  private FakeCluster cluster;
  private Rest rest;

  @BeforeEach
  void start(InMemoryApiServer server, FakeCluster cluster) {
    this.server = server;
    this.cluster = cluster.bindNewClaims().readyNewPods();
    rest = new Rest(server);
  }

  private static String json(String text, Object... values) {
    return text.formatted(values).replace('\'', '"');
  }

  /** Returns the names of the PVCs whose volumes are destroyed. */
  private List<String> destroyed() {
    return cluster.destroyedVolumes().stream().map(text -> text.replaceAll(".*/", "")).toList();
  }

  private void createConfigMap(String name) {
    server.create(
        json(
            "{'kind': 'ConfigMap', 'metadata': {'namespace': 'shop', 'name': '%1$s', 'uid': '%1$s'}}",
            name));
  }

  /** Makes ConfigMaps, whose UIDs are their names, the controllers of an object. */
  private void setOwners(String resource, String name, String... owners) {
    var references =
        List.of(owners).stream()
            .map(owner ->
                json(
                    "{'apiVersion': 'v1', 'kind': 'ConfigMap', 'name': '%1$s', 'uid': '%1$s', 'controller': %2$s}",
                    owner, owners.length == 1))
            .toList();
    server.patch(resource, "shop", name, json("{'metadata': {'ownerReferences': %s}}", references));
  }

  private void createStatefulSet(String whenScaled, String whenDeleted) {
    server.create(
        json(
            """
            {'kind': 'StatefulSet', 'metadata': {'namespace': 'shop', 'name': 'db'},
             'spec': {'replicas': 2, 'selector': {'matchLabels': {'app': 'db'}},
               'template': {'metadata': {'labels': {'app': 'db'}}},
               'persistentVolumeClaimRetentionPolicy': {'whenScaled': '%s', 'whenDeleted': '%s'},
               'volumeClaimTemplates': [{'metadata': {'name': 'data'}, 'spec': {%s}}]}}
            """,
            whenScaled, whenDeleted, CLAIM_SPEC));
    cluster.sync();
  }

  private void scaleTo(int replicas) {
    server.patch("statefulsets", "shop", "db", json("{'spec': {'replicas': %s}}", replicas));
  }

  @Test
  void theVolumeOfBoundClaimIsDestroyedOnceNoPodUsesItsDeletedPvc() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.runPod("shop", "web", "node-1", "data");

    server.delete(CLAIMS, "shop", "data");
    assertThat(server.get(CLAIMS, "shop", "data").orElseThrow()).contains("deletionTimestamp");
    assertThat(destroyed()).isEmpty();

    server.delete("pods", "shop", "web");
    assertThat(destroyed()).containsExactly("data");
  }

  @Test
  void aTestThatChecksVolumesMustNotEndWithOneThatIsAboutToBeDestroyed() {
    String volume = server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1").volumeName();
    server.runPod("shop", "web", "node-1", "data");
    rest.delete(Rest.CLAIMS + "/data");
    assertThatCode(FakeCluster.on(server)::close)
        .as("it has checked nothing")
        .doesNotThrowAnyException();

    assertThat(destroyed()).isEmpty();
    assertThatThrownBy(cluster::close).hasMessageContainingAll("of PVC shop/data", "Retain");

    server.patch(
        "persistentvolumes",
        "",
        volume,
        json("{'spec': {'persistentVolumeReclaimPolicy': 'Retain'}}"));
    assertThatCode(cluster::close).doesNotThrowAnyException();
  }

  @Test
  void theDeletionOfAPvcWhosePvNeverExistedIsAnError() {
    String lost = server.boundClaim("shop", "lost", FakeCluster.DRIVER, "vol-1").volumeName();
    server.delete("persistentvolumes", "", lost);
    server.delete(CLAIMS, "shop", "lost");
    server.create(
        new VolumeObjects("shop", "data", "uid-1")
            .claim("pv-1", "Bound", VolumeHealthStatus.ABSENT)
            .toString());
    assertThat(destroyed()).containsExactly("lost");

    rest.delete(Rest.CLAIMS + "/data");

    assertThatThrownBy(this::destroyed).hasMessageContainingAll("shop/data", "pv-1", "boundClaim");
  }

  @Test
  void aVolumeThatIsDestroyedRightAfterTheCheckFailsTheTest() {
    var other = FakeCluster.on(server).bindNewClaims();
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.runPod("shop", "web", "node-1", "data");
    rest.delete(Rest.CLAIMS + "/data");
    assertThat(other.destroyedVolumes()).isEmpty();

    rest.delete("/api/v1/namespaces/shop/pods/web");

    assertThatThrownBy(other::close).hasMessageContaining("of PVC shop/data");
  }

  @Test
  void aTestMayItselfDeleteAPvcThatIsInUse() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.runPod("shop", "web", "node-1", "data");
    server.delete(CLAIMS, "shop", "data");

    assertThat(destroyed()).isEmpty();
    assertThatCode(cluster::close).doesNotThrowAnyException();
  }

  @Test
  void aStatefulSetThatIsCreatedAgainAdoptsOnlyMatchingPods() {
    cluster.runStatefulSets();
    createStatefulSet("Delete", "Retain");
    rest.send("DELETE", SET + "?propagationPolicy=Orphan", "application/json", "");
    server.patch("pods", "shop", "db-0", json("{'metadata': {'labels': {'app': 'other'}}}"));
    createStatefulSet("Delete", "Retain");

    scaleTo(0);

    assertThat(destroyed()).containsExactly("data-db-1");
  }

  @Test
  void aTestNeedNotWaitForTheFinalizer() {
    server.exclusively(() -> { // The lock keeps the background thread out.
      String created =
          server.create(
              json(
                  "{'kind': 'PersistentVolumeClaim', 'metadata': {'name': 'data'}, 'spec': {%s}}",
                  CLAIM_SPEC));
      assertThat(created).contains("kubernetes.io/pvc-protection");

      server.delete(CLAIMS, "default", "data");
      assertThat(server.list(CLAIMS)).isEmpty();
    });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          Bound   | Delete | null                                    | 1
          Bound   | Delete | {'namespace': 'shop', 'name': 'data'}   | 1
          Bound   | Delete | {'namespace': 'shop', 'name': 'other'}  | 0
          Bound   | Retain | null                                    | 0
          Pending | Delete | {'namespace': 'shop', 'name': 'data'}   | 1
          Pending | Delete | null                                    | 0
          """)
  void aHandWrittenVolumeNeedsNoCompleteBinding(
      String phase, String policy, String claimRef, int count) {
    server.create(
        json(
            """
            {'kind': 'PersistentVolume', 'metadata': {'name': 'pv'},
             'spec': {'accessModes': ['ReadWriteOnce'], 'capacity': {'storage': '1Gi'}, 'claimRef': %s,
               'persistentVolumeReclaimPolicy': '%s', 'csi': {'driver': 'a.b', 'volumeHandle': 'c'}}}
            """,
            claimRef, policy));
    server.create(
        json(
            """
            {'kind': 'PersistentVolumeClaim', 'metadata': {'namespace': 'shop', 'name': 'data'},
             'spec': {'volumeName': 'pv', %s}, 'status': {'phase': '%s'}}
            """,
            CLAIM_SPEC, phase));

    rest.delete(Rest.CLAIMS + "/data");

    assertThat(destroyed()).hasSize(count);
  }

  @ParameterizedTest
  @CsvSource({
    "Retain, Retain, [], []",
    "Delete, Retain, [data-db-1], [data-db-1]",
    "Retain, Delete, [], '[data-db-0, data-db-1]'",
    "Delete, Delete, [data-db-1], '[data-db-0, data-db-1]'"
  })
  void aStatefulSetFollowsItsRetentionPolicy(
      String whenScaled, String whenDeleted, String afterScaling, String afterDeletion) {
    cluster.runStatefulSets();
    createStatefulSet(whenScaled, whenDeleted);
    server.delete("pods", "shop", "db-0");
    assertThat(destroyed()).as("a restart destroys nothing").isEmpty();

    scaleTo(1);
    assertThat(destroyed()).hasToString(afterScaling);

    rest.delete(SET);
    assertThat(destroyed().stream().sorted().toList()).hasToString(afterDeletion);
    assertThat(server.list("pods")).isEmpty();
  }

  @Test
  void aPolicyThatIsChangedInTimeKeepsTheVolumes() {
    cluster.runStatefulSets();
    createStatefulSet("Delete", "Delete");

    server.patch(
        "statefulsets",
        "shop",
        "db",
        json("{'spec': {'persistentVolumeClaimRetentionPolicy': null}}"));
    rest.delete(SET);

    assertThat(destroyed()).isEmpty();
  }

  @Test
  void aPvcWithAnotherControllerIsNotSubjectToThePolicy() {
    server.boundClaim("shop", "data-db-1", FakeCluster.DRIVER, "vol-1");
    setOwners(CLAIMS, "data-db-1", "other");
    cluster.runStatefulSets();
    createStatefulSet("Delete", "Delete");

    assertThat(
            Json.parse(server.get(CLAIMS, "shop", "data-db-1").orElseThrow())
                .at("/metadata/ownerReferences"))
        .hasSize(1);
  }

  @Test
  void aTerminatingStatefulSetCreatesNoPods() {
    cluster.runStatefulSets();
    createStatefulSet("Retain", "Retain");
    server.patch("statefulsets", "shop", "db", json("{'metadata': {'finalizers': ['a.b/c']}}"));
    rest.delete(SET);

    rest.delete("/api/v1/namespaces/shop/pods/db-0");

    assertThat(server.list("pods")).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPolicyThatNoControllerFollowsIsAnError(boolean isScaled) {
    createStatefulSet("Delete", "Delete");
    scaleTo(3);
    assertThat(destroyed()).isEmpty();

    if (isScaled) {
      scaleTo(2);
    } else {
      rest.delete(SET);
    }

    assertThatThrownBy(this::destroyed).hasMessageContainingAll("shop/db", "runStatefulSets()");
  }

  @Test
  void garbageCollectionFollowsAChainOfOwners() {
    cluster.runStatefulSets();
    createConfigMap("owner");
    createStatefulSet("Retain", "Delete");
    setOwners("statefulsets", "db", "owner");

    rest.delete("/api/v1/namespaces/shop/configmaps/owner");

    assertThat(server.list("persistentvolumes")).as("gone before the next request").isEmpty();
    assertThat(destroyed()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ""                        | {'propagationPolicy': 'Orphan'}                    | 0
          ""                        | {'orphanDependents': true}                         | 0
          ?propagationPolicy=Orphan | ""                                                 | 0
          ?orphanDependents=true    | ""                                                 | 0
          ""                        | {'propagationPolicy': 'Foreground'}                | 2
          ""                        | {'propagationPolicy': 'Orphan', 'dryRun': ['All']} | 2
          """)
  void orphansOutliveTheirOwner(String query, String options, int count) {
    cluster.runStatefulSets();
    createStatefulSet("Delete", "Delete");

    rest.send("DELETE", SET + query, "application/json", json(options));
    rest.delete(SET);

    assertThat(destroyed()).hasSize(count);
    assertThat(server.list("pods")).hasSize(2 - count);
  }

  @Test
  void aPvcIsCollectedOnlyAfterTheDeletionOfAllItsOwners() {
    createConfigMap("a");
    createConfigMap("b");
    for (String name : List.of("shared", "of-nobody", "late")) {
      server.boundClaim("shop", name, FakeCluster.DRIVER, name);
    }
    setOwners(CLAIMS, "shared", "a", "b");
    setOwners(CLAIMS, "of-nobody", "never-existed");

    server.delete("configmaps", "shop", "a");
    assertThat(destroyed()).isEmpty();
    server.delete("configmaps", "shop", "b");
    assertThat(destroyed()).containsExactly("shared");
    setOwners(CLAIMS, "late", "a");
    assertThat(destroyed()).containsExactly("shared", "late");
  }

  @Test
  void anOwnerThatIsCreatedAgainWithItsUidCounts() {
    createConfigMap("a");
    server.delete("configmaps", "shop", "a");
    createConfigMap("a");
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    setOwners(CLAIMS, "data", "a");

    assertThat(destroyed()).isEmpty();
  }

  @Test
  void aNamespacedOwnerDoesNotTakeAPvWithIt() {
    createConfigMap("a");
    setOwners(
        "persistentvolumes",
        server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1").volumeName(),
        "a");

    server.delete("configmaps", "shop", "a");

    assertThat(destroyed()).isEmpty();
  }

  @Test
  void aNamespaceTakesItsContentsWithIt() {
    server.create(json("{'kind': 'Namespace', 'metadata': {'name': 'shop'}}"));
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.runPod("shop", "web", "node-1", "data");
    server.boundClaim("bank", "accounts", FakeCluster.DRIVER, "vol-2");

    server.exclusively(() -> {
      server.delete("namespaces", "", "shop");
      server.boundClaim("shop", "newer", FakeCluster.DRIVER, "vol-3");
    });

    assertThat(destroyed()).containsExactly("data");
  }

  /** The PVC shop/data refers to the ConfigMap "a", whose UID is "a" too. */
  @ParameterizedTest
  @CsvSource({
    // the object with the UID "a": kind, namespace, name; destroyed volumes
    "ConfigMap, shop, a, 0",
    "ConfigMap, operators, a, 1",
    "ConfigMap, shop, other, 1",
    "Secret, operators, a, 0"
  })
  void anOwnerMustHaveItsNameInTheNamespaceOfThePvc(
      String kind, String namespace, String name, int count) {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.create(
        json(
            "{'kind': '%s', 'metadata': {'namespace': '%s', 'name': '%s', 'uid': 'a'}}",
            kind, namespace, name));

    setOwners(CLAIMS, "data", "a");

    assertThat(destroyed()).hasSize(count);
  }

  @Test
  void anOwnerInAnotherNamespaceIsIgnoredBesideAValidOne() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.boundClaim("shop", "shared", FakeCluster.DRIVER, "vol-2");
    createConfigMap("local");
    setOwners(CLAIMS, "data", "foreign");
    setOwners(CLAIMS, "shared", "foreign", "local");

    server.create(
        json(
            "{'kind': 'ConfigMap', 'metadata': {'namespace': 'operators', 'name': 'foreign', 'uid': 'foreign'}}"));
    assertThat(destroyed()).containsExactly("data");

    server.delete("configmaps", "shop", "local");
    assertThat(destroyed()).containsExactly("data", "shared");
  }

  @Test
  void aPvMayHaveAnOwnerInAnyNamespace() {
    createConfigMap("a");
    String volume = server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1").volumeName();

    setOwners("persistentvolumes", volume, "a");

    assertThat(destroyed()).isEmpty();
  }

  @Test
  void aClusterScopedOwnerIsValidInEachNamespace() {
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.create(json("{'kind': 'Node', 'metadata': {'name': 'a', 'uid': 'a'}}"));
    server.patch(
        CLAIMS,
        "shop",
        "data",
        json(
            "{'metadata': {'ownerReferences': [{'apiVersion': 'v1', 'kind': 'Node', 'name': 'a', 'uid': 'a'}]}}"));
    assertThat(destroyed()).isEmpty();

    server.delete("nodes", "", "a");
    assertThat(destroyed()).containsExactly("data");
  }

  /** Returns a PV without a phase, whose {@code claimRef} names the PVC shop/data. */
  private static ObjectNode volumeFor(String claimUid, String policy) {
    ObjectNode volume =
        new VolumeObjects("shop", "data", claimUid)
            .volume("copy", FakeCluster.DRIVER, "vol-1", "Bound");
    volume.withObject("/spec").put("persistentVolumeReclaimPolicy", policy);
    volume.remove("status");
    return volume;
  }

  @ParameterizedTest
  @CsvSource({
    // created by a client, policy, the claimRef keeps its UID; destroyed volumes
    "true, Delete, true, 1",
    "false, Delete, true, 1",
    "true, Retain, true, 0",
    "true, Delete, false, 0"
  })
  void aCopyOfAPvIsReclaimedIfItHasTheUidOfADeletedPvc(
      boolean isFromClient, String policy, boolean keepsUid, int count) {
    BoundClaim original = server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
    server.patch(
        "persistentvolumes",
        "",
        original.volumeName(),
        json("{'spec': {'persistentVolumeReclaimPolicy': 'Retain'}}"));
    rest.delete(Rest.CLAIMS + "/data");
    ObjectNode copy = volumeFor(original.claimUid(), policy);
    if (!keepsUid) {
      copy.withObject("/spec/claimRef").remove("uid");
    }

    if (isFromClient) {
      assertThat(rest.post("/api/v1/persistentvolumes", copy.toString()).code()).isEqualTo(201);
    } else {
      server.create(copy.toString());
    }

    assertThat(destroyed()).hasSize(count);
  }

  @Test
  void aPvThatAClientRestoresWithAnUnknownUidIsReclaimed() {
    rest.post("/api/v1/persistentvolumes", volumeFor("from-a-backup", "Delete").toString());

    assertThat(destroyed()).containsExactly("data");
  }

  @Test
  void aFixtureMayCreateAPvWithoutAPhaseBeforeItsPvc() {
    server.create(volumeFor("uid-1", "Delete").toString());

    assertThat(destroyed()).isEmpty();
  }
}

package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.reconcile.fixtures.Shop.DATABASE;
import static io.github.csihealth.reconcile.fixtures.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.fixtures.Shop;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The pods, replicas and copies of the data that a replacement needs. */
class ReplacementWorkloadTest extends ReplacementFixture {
  private static final ReplacementPolicy OF_DATABASE = POLICY.withReplicaOwners("Database"::equals);

  @BeforeEach
  void start() {
    shop.tenants(5);
  }

  private static String owner(String kind) {
    return switch (kind) {
      case "" -> "";
      case "StatefulSet" -> STATEFUL_SET;
      case "Database" -> DATABASE;
      default ->
          kind.startsWith("kruise/")
              ? Shop.owner("apps.kruise.io/v1", kind.substring(7))
              : Shop.owner("apps/v1", kind);
    };
  }

  private void failDatabase(String kind, int replicas) {
    policy = OF_DATABASE;
    shop.database(owner(kind), replicas, "data");
    fail();
  }

  @ParameterizedTest
  @CsvSource({
    "StatefulSet, SAFE, SAFE",
    "ReplicaSet, ONLY_COPY, SAFE",
    "ReplicationController, ONLY_COPY, SAFE",
    "DaemonSet, ONLY_COPY, SAFE",
    "Job, ONLY_COPY, UNKNOWN_WORKLOAD",
    "'', ONLY_COPY, UNKNOWN_WORKLOAD",
    "Database, UNKNOWN_WORKLOAD, SAFE",
    "kruise/StatefulSet, UNKNOWN_WORKLOAD, SAFE",
    "kruise/DaemonSet, UNKNOWN_WORKLOAD, SAFE",
    "kruise/Job, UNKNOWN_WORKLOAD, SAFE"
  })
  void onlyKnownOwnersHaveReplicas(String kind, Reason byDefault, Reason ifNamed) {
    failDatabase(kind, 2);
    policy = POLICY;
    expect(byDefault);
    policy = POLICY.withReplicaOwners("Other"::equals);
    assertThat(shop.decide(DATA, policy).isSafe()).isEqualTo(byDefault == Reason.SAFE);
    policy = POLICY.withReplicaOwners(any -> true);
    expect(ifNamed);
  }

  @Test
  void aReplicaHasTheSameOwnerAndItsOwnPvcInTheSameVolume() {
    failDatabase("Database", 1);
    shop.now = shop.now.minusSeconds(3600);
    shop.replica("foreign", Shop.owner("example.com/v1", "Other"), "data");
    shop.replica("namesake", DATABASE.replace("'uid': '", "'uid': 'another-"), "data");
    shop.replica("cache", DATABASE, "scratch");
    shop.pod("twin", DATABASE, DATA);
    shop.pass(60);
    expect(Reason.ONLY_COPY, "allowingOnlyCopy");
    policy = policy.allowingOnlyCopy();
    expect(Reason.SAFE);
  }

  @Test
  void aStatefulSetMustWantThePodAndHaveAllOthers() {
    failDatabase("StatefulSet", 2);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 3}");
    expect(Reason.REPLICA_UNAVAILABLE, "lacks the pod");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    expect(Reason.ONLY_COPY);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 0}");
    expect(Reason.WORKLOAD_STOPPED);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1, 'ordinals': {'start': 1}}");
    expect(Reason.WORKLOAD_STOPPED);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 2, 'ordinals': null}");
    expect(Reason.SAFE);
    shop.pod("db-1", DATABASE, "data-db-1");
    expect(Reason.REPLICA_UNAVAILABLE, "lacks the pod");
    shop.terminate(STATEFUL_SETS, "db");
    expect(Reason.WORKLOAD_STOPPED);
    shop.remove(STATEFUL_SETS, "db");
    policy = POLICY.withReplicaOwners(any -> true).allowingOnlyCopy();
    expect(Reason.WORKLOAD_STOPPED, "being deleted");
  }

  @Test
  void aStatefulSetMustWantEachPodThatSharesThePvc() {
    failDatabase("StatefulSet", 2);
    policy = POLICY.allowingOnlyCopy();
    shop.pod("db-1", STATEFUL_SET, DATA);
    expect(Reason.SAFE);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    expect(Reason.WORKLOAD_STOPPED);
  }

  @Test
  void aPodsStatefulSetIsFoundByItsUid() {
    failDatabase("StatefulSet", 2);
    shop.put(STATEFUL_SETS, Shop.json("{'metadata': {'name': 'cache'}}"));
    expect(Reason.SAFE);
    shop.set(STATEFUL_SETS, "db", "/metadata", "{'uid': 'recreated'}");
    expect(Reason.UNKNOWN_WORKLOAD);
  }

  @Test
  void aWorkloadRunsUntilAllPodsOfThePvcAreBeingDeleted() {
    failDatabase("ReplicaSet", 1);
    policy = POLICY.allowingOnlyCopy();
    shop.pod("next", owner("ReplicaSet"), DATA);
    shop.terminate(PODS, "db-0");
    expect(Reason.SAFE);
    shop.terminate(PODS, "next");
    expect(Reason.WORKLOAD_STOPPED);
  }

  @Test
  void newReplicasThatWaitForTheFailedPodAreNotWaitedFor() {
    failDatabase("StatefulSet", 2);
    shop.podStatus("db-0", "Running");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 4}");
    shop.claim("shop", "data-db-4"); // Left over from more replicas.
    policy = policy.withCopies(pod -> true);
    expect(Reason.SAFE);

    shop.set(STATEFUL_SETS, "db", "/spec", "{'podManagementPolicy': 'Parallel'}");
    expect(Reason.REPLICA_UNAVAILABLE, "Waiting for all its pods");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 9})
  void aScaleUpIsRecognizedWhereverTheOrdinalsStart(int start) {
    shop.database(STATEFUL_SET, 0);
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'replicas': 4, 'ordinals': {'start': %s}, 'podManagementPolicy': 'OrderedReady'}",
        start);
    shop.replica("db-" + start, STATEFUL_SET, "data");
    shop.replica("db-" + (start + 1), STATEFUL_SET, "data");
    String failed = "data-db-" + (start + 1);
    shop.pass(1);
    shop.health(failed, INACCESSIBLE);
    shop.podStatus("db-" + (start + 1), "Running");
    shop.pass(10);
    assertDecision(shop.decide(failed, policy), Reason.SAFE);

    shop.claim("shop", "data-db-" + (start + 3));
    assertDecision(shop.decide(failed, policy), Reason.REPLICA_UNAVAILABLE, "keep 2 replicas");
  }

  @ParameterizedTest
  @CsvSource({
    "shop, log-db-2, REPLICA_UNAVAILABLE",
    "bank, log-db-2, SAFE",
    "shop, log-web-2, SAFE",
    "shop, log-db-2-backup, SAFE"
  })
  void aPvcOfAnyTemplateShowsThatAMissingReplicaHasRun(
      String namespace, String claim, Reason reason) {
    failDatabase("StatefulSet", 2);
    shop.podStatus("db-0", "Running");
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'replicas': 3, 'volumeClaimTemplates': [{'metadata': {'name': 'data'}}, {'metadata': {'name': 'log'}}]}");
    shop.claim(namespace, claim);
    expect(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"has a PVC", "is before another"})
  void aMissingReplicaThatHasRunBeforeBlocksAnOrderedSet(String how) {
    failDatabase("StatefulSet", 4);
    shop.podStatus("db-0", "Running");
    if (how.equals("has a PVC")) {
      shop.remove(PODS, "db-3");
    } else {
      shop.remove(PODS, "db-2");
      shop.remove(CLAIMS, "data-db-2");
      shop.remove(CLAIMS, "data-db-3");
    }
    expect(
        Reason.REPLICA_UNAVAILABLE,
        "OrderedReady",
        "scale it down",
        how.equals("has a PVC") ? "keep 3 replicas" : "keep 2 replicas");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void scalingDownIsNotAdvisedIfNoReadyReplicaWouldRemain(int replicas) {
    failDatabase("StatefulSet", replicas);
    shop.podStatus("db-0", "Running");
    shop.remove(PODS, "db-1");
    expect(Reason.REPLICA_UNAVAILABLE, "OrderedReady", "podManagementPolicy: Parallel");
  }

  @Test
  void aPodThatHasLostItsStatefulSetBlocks() {
    failDatabase("", 2);
    policy = POLICY.allowingOnlyCopy();
    expect(Reason.SAFE);
    shop.set(PODS, "db-0", "/metadata/labels", "{'statefulset.kubernetes.io/pod-name': 'db-0'}");
    expect(Reason.UNKNOWN_WORKLOAD, "has lost its StatefulSet");
    shop.set(PODS, "db-0", "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    policy = OF_DATABASE.allowingOnlyCopy();
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicaSet", "Job", ""})
  void aStrayPodBlocks(String kind) {
    failDatabase("StatefulSet", 2);
    policy = POLICY.allowingOnlyCopy();
    shop.pod("rescue", owner(kind), DATA);
    expect(Reason.UNKNOWN_WORKLOAD, "different owners");
    shop.remove(PODS, "db-0");
    expect(Reason.UNKNOWN_WORKLOAD, "belongs to StatefulSet db");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 0}");
    expect(Reason.UNKNOWN_WORKLOAD, "belongs to StatefulSet db");
    shop.remove(PODS, "rescue");
    expect(Reason.WORKLOAD_STOPPED, "No pod");
  }

  @ParameterizedTest
  @CsvSource({
    "Pending, false, UNKNOWN_WORKLOAD",
    "Running, true, UNKNOWN_WORKLOAD",
    "Succeeded, false, SAFE",
    "Failed, false, SAFE"
  })
  void aStrayPodBlocksUntilItHasEnded(String phase, boolean isTerminating, Reason reason) {
    failDatabase("StatefulSet", 2);
    shop.claim("shop", "target");
    shop.pod("rescue", "", "target", DATA);
    shop.podStatus("rescue", phase);
    if (isTerminating) {
      shop.terminate(PODS, "rescue");
    }
    expect(reason);
  }

  @Test
  void aPodOfAnotherOwnerOfTheSameKindIsAStrayPod() {
    failDatabase("Database", 2);
    shop.pod("rescue", DATABASE.replace("'uid': '", "'uid': 'another-"), DATA);
    expect(Reason.UNKNOWN_WORKLOAD, "different owners");
  }

  @ParameterizedTest
  @CsvSource({"0, SAFE", "1, UNKNOWN_WORKLOAD"})
  void aOneOffPodMayBeRescuingFromOneSecondAfterTheFailure(int seconds, Reason reason) {
    policy = POLICY.allowingOnlyCopy();
    shop.pass(1);
    shop.claim("shop", DATA);
    shop.health(DATA, INACCESSIBLE);
    shop.now = shop.now.plusSeconds(seconds);
    shop.pod("db-0", "", DATA);
    shop.pass(10);
    expect(reason);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Job"})
  void aOneOffPodMayBeRescuingIfThePolicyNamesAnotherKindOfOwner(String kind) {
    failDatabase(kind, 1);
    policy = OF_DATABASE.allowingOnlyCopy();
    expect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Job"})
  void aOneOffPodMayBeRescuingIfItCameAfterTheFailureOrDoesNotOwnThePvc(String kind) {
    failDatabase(kind, 1);
    policy = POLICY.allowingOnlyCopy();
    expect(Reason.SAFE);
    shop.pod("rescue", owner(kind), DATA);
    expect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
    shop.remove(PODS, "rescue");
    shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    expect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Pod", "Job"})
  void aOneOffPodIsTheWorkloadIfItOrItsJobOwnsThePvc(String kind) {
    failDatabase("Job", 1);
    policy = POLICY.allowingOnlyCopy();
    String pointer = kind.equals("Pod") ? "/metadata/uid" : "/metadata/ownerReferences/0/uid";
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [{'kind': '%s', 'uid': '%s'}]}",
        kind,
        shop.get(PODS, "db-0").at(pointer).asText());
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    "Database, Running, true, DisruptionTarget, SAFE",
    "Database, Running, true, PodScheduled, WORKLOAD_STOPPED",
    "Database, Failed, false, PodScheduled, SAFE",
    "Database, Succeeded, false, PodScheduled, WORKLOAD_STOPPED",
    "StatefulSet, Running, true, PodScheduled, SAFE",
    "StatefulSet, Running, true, DisruptionTarget, SAFE",
    "StatefulSet, Failed, false, PodScheduled, SAFE",
    "ReplicaSet, Running, true, DisruptionTarget, WORKLOAD_STOPPED",
    "ReplicaSet, Failed, false, DisruptionTarget, WORKLOAD_STOPPED"
  })
  void aDisruptedPodDoesNotCountAsAStoppedWorkload(
      String kind, String phase, boolean isTerminating, String condition, Reason reason) {
    failDatabase(kind, 2);
    policy = policy.allowingOnlyCopy();
    shop.podStatus("db-0", phase, condition);
    if (isTerminating) {
      shop.terminate(PODS, "db-0");
    }
    expect(reason);
  }

  @ParameterizedTest
  @CsvSource({"Running, PodScheduled", "Failed, Ready", "Succeeded, DisruptionTarget"})
  void aReplicaIsDownUntilANewPodHasItsPvc(String phase, String condition) {
    failDatabase("Database", 3);
    shop.podStatus("db-2", phase, condition);
    expect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.pod("stray", "", "data-db-2");
    expect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.pod("next", DATABASE, "data-db-2");
    expect(phase.equals("Running") ? Reason.REPLICA_UNAVAILABLE : Reason.SAFE);
    shop.terminate(PODS, "db-1");
    expect(Reason.REPLICA_UNAVAILABLE, "db-1 is not Ready");
  }

  @Test
  void anEvictedReplicaIsDownUntilANewPodHasAllItsPvcs() {
    shop.database(DATABASE, 3, "data", "log");
    policy = OF_DATABASE;
    fail();
    shop.podStatus("db-2", "Failed");
    shop.pod("next", DATABASE, "log-db-2");
    expect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.pod("next", DATABASE, "data-db-2", "log-db-2");
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"True, SAFE", "False, REPLICA_UNAVAILABLE", "Unknown, REPLICA_UNAVAILABLE"})
  void aReplicaIsReadyOnlyIfItsReadyConditionIsTrue(String status, Reason reason) {
    failDatabase("StatefulSet", 3);
    shop.set(
        PODS,
        "db-2",
        "/status",
        "{'conditions': [{'type': 'ContainersReady', 'status': 'True'}, {'type': 'Ready', 'status': '%s'}]}",
        status);
    expect(reason);
  }

  @Test
  void oneCopyOnWorkingStorageIsEnough() {
    failDatabase("Database", 3);
    shop.terminate(CLAIMS, "data-db-1");
    shop.replica("db-3", DATABASE, "data");
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    "INACCESSIBLE, REPLICA_UNAVAILABLE",
    "DATA_LOSS, REPLICA_UNAVAILABLE",
    "UNKNOWN, REPLICA_UNAVAILABLE",
    "DEGRADED, SAFE"
  })
  void noPvcOfAReplicaMayHaveFailedWhateverItsDriver(VolumeHealthStatusType status, Reason reason) {
    shop.database(STATEFUL_SET, 2, "data", "log");
    shop.claim("shop", "log-db-1", "nfs");
    shop.health("data-db-1", DEGRADED);
    shop.health("log-db-1", status);
    fail();
    expect(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"pod", "node", "terminating", "missing", "stale", "unmonitored", "staleLog"})
  void aReplicaNeedsWorkingStorage(String fault) {
    shop.database(STATEFUL_SET, 2, "data", "log");
    policy = POLICY.allowingOnlyCopy();
    shop.put(CSI_NODES, Shop.json("{'metadata': {'name': 'another'}}"));
    switch (fault) {
      case "pod" ->
          shop.set(
              PODS,
              "db-1",
              "/status",
              "{'volumeHealth': [{'name': 'data', 'healthConditions': [{'status': 'Inaccessible', 'reason': 'X'}]}]}");
      case "node" ->
          shop.put(
              CSI_NODES,
              Shop.json(
                  "{'metadata': {'name': 'node-of-db-1'}, 'spec': {'drivers': [{'name': 'disk'}]}, 'status': {'storageHealth': [{'name': 'disk', 'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'X'}]}]}}"));
      case "terminating" -> shop.terminate(CLAIMS, "log-db-1");
      case "missing" -> shop.remove(CLAIMS, "data-db-1");
      case "stale" -> shop.unselected.add("data-db-1");
      case "unmonitored" -> shop.claim("shop", "data-db-1", "nfs");
      default -> shop.unselected.add("log-db-1");
    }
    fail();
    expect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
    policy = policy.withCopies(pod -> true);
    expect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
  }

  @ParameterizedTest
  @CsvSource({
    "Inaccessible, REPLICA_UNAVAILABLE",
    "DataLoss, REPLICA_UNAVAILABLE",
    "Degraded, SAFE"
  })
  void aReplicaNeedsItsOtherVolumesToWorkToo(String status, Reason reason) {
    shop.database(STATEFUL_SET, 2, "data", "log");
    shop.set(
        PODS,
        "db-1",
        "/status",
        "{'volumeHealth': [{'name': 'log', 'healthConditions': [{'status': '%s', 'reason': 'X'}]}]}",
        status);
    fail();
    expect(reason);
  }

  @Test
  void aReplicaWithAnUnboundPvcIsNoCopyEvenIfHeartbeatsAreWaived() {
    shop.database(STATEFUL_SET, 2, "data", "log");
    shop.isMonitoring = false;
    policy = POLICY.allowingMissingHeartbeat();
    fail();
    expect(Reason.SAFE);
    shop.set(CLAIMS, "log-db-1", "/status", "{'phase': 'Pending'}");
    expect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
  }

  @Test
  void noOptionWaivesAnUnreadyReplicaOrABudget() {
    failDatabase("StatefulSet", 3);
    policy =
        POLICY
            .allowingOnlyCopy()
            .allowingMissingHeartbeat()
            .allowingForbiddenCsiNodes()
            .withCopies(pod -> pod.name().equals("db-1"));
    expect(Reason.SAFE);
    shop.podStatus("db-2", "Running");
    expect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.podStatus("db-2", "Running", "Ready");
    budget("db", "'selector': {}", "'observedGeneration': 2");
    expect(Reason.DISRUPTION_BUDGET);
  }

  @Test
  void noOtherOptionAllowsTheOnlyCopyOrForbiddenCsiNodes() {
    failDatabase("StatefulSet", 2);
    policy = POLICY.allowingMissingHeartbeat().allowingForbiddenCsiNodes().withCopies(pod -> false);
    expect(Reason.ONLY_COPY);
    policy = POLICY.allowingMissingHeartbeat().allowingOnlyCopy().withCopies(pod -> true);
    shop.forbidden.add(CSI_NODES);
    expect(Reason.INCOMPLETE_VIEW, "allowingForbiddenCsiNodes");
  }

  @Test
  void aDegradedReplicaCountsAsWorkingUnlessThePolicyActsOnDegraded() {
    shop.database(STATEFUL_SET, 2, "data");
    shop.set(
        PODS,
        "db-1",
        "/status",
        "{'volumeHealth': [{'name': 'data', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}");
    fail();
    expect(Reason.SAFE);
    policy = ReplacementPolicy.after(Duration.ZERO, Set.of(INACCESSIBLE, DEGRADED));
    expect(Reason.REPLICA_UNAVAILABLE, "Degraded");
  }

  @ParameterizedTest
  @CsvSource({
    "nothing, SAFE",
    "degraded, ONLY_COPY",
    "dataLoss, ONLY_COPY",
    "briefRecovery, ONLY_COPY",
    "longRecovery, SAFE",
    "unready, ONLY_COPY",
    "podHealth, ONLY_COPY",
    "podAnnotation, ONLY_COPY"
  })
  void aReplicaMustBeOlderThanTheFirstSignOfTrouble(String sign, Reason reason) {
    shop.database(DATABASE, 1, "data");
    policy = OF_DATABASE.allowingOnlyCopy();
    switch (sign) {
      case "degraded" -> shop.health(DATA, DEGRADED);
      case "dataLoss" -> shop.health(DATA, DATA_LOSS);
      case "briefRecovery", "longRecovery" -> shop.health(DATA, INACCESSIBLE);
      case "unready" ->
          shop.set(
              PODS,
              "db-0",
              "/status",
              "{'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
              shop.now);
      case "podHealth" ->
          shop.set(
              PODS,
              "db-0",
              "/status",
              "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}",
              shop.now);
      case "podAnnotation" -> annotatePodAsDegraded("db-0");
      default -> {}
    }
    shop.pass(1);
    shop.replica("db-1", DATABASE, "data");
    if (sign.endsWith("Recovery")) {
      shop.health(DATA);
      shop.pass(sign.equals("briefRecovery") ? 8 : 9);
    }
    fail();
    expect(reason);
    policy = policy.withCopies(pod -> true);
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"0, SAFE", "1, ONLY_COPY"})
  void aReplicaIsTooNewOneSecondAfterAnyPodOfThePvcTurnedUnready(int seconds, Reason reason) {
    Instant unreadySince = shop.now.minusSeconds(seconds);
    failDatabase("Database", 2);
    shop.pod("twin", DATABASE, DATA);
    shop.set(
        PODS,
        "twin",
        "/status",
        "{'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
        unreadySince);
    expect(reason);
  }

  private void annotatePodAsDegraded(String name) {
    ObjectNode pod = shop.get(PODS, name).deepCopy();
    ObjectNode health =
        Shop.json(
            "{'podUid': '%s', 'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}",
            pod.at("/metadata/uid").asText(), shop.now);
    pod.withObject("/metadata/annotations")
        .put("csihealth.github.io/volume-health", health.toString());
    shop.put(PODS, pod);
  }

  @Test
  void anOldReplicaThatIsBrokenDoesNotMakeANewOneCount() {
    failDatabase("Database", 2);
    shop.terminate(CLAIMS, "data-db-1");
    shop.replica("db-2", DATABASE, "data");
    expect(Reason.ONLY_COPY, "withCopies");
  }

  @Test
  void withCopiesDecidesWhichReplicasHaveTheData() {
    failDatabase("Database", 3);
    shop.terminate(CLAIMS, "data-db-2");
    policy = OF_DATABASE.withCopies(pod -> pod.name().equals("db-1"));
    expect(Reason.SAFE);
    policy = OF_DATABASE.withCopies(pod -> pod.name().equals("db-2")).allowingOnlyCopy();
    expect(Reason.REPLICA_UNAVAILABLE, "in pod db-2");
    policy = POLICY.withCopies(pod -> false).withReplicaOwners("Database"::equals);
    expect(Reason.ONLY_COPY);
    policy =
        POLICY.withCopies(pod -> false).allowingOnlyCopy().withReplicaOwners("Database"::equals);
    expect(Reason.SAFE);
  }

  @Test
  void theCopiesPredicateIsCalledOnceAndWithoutTheLockOfTheView() {
    failDatabase("Database", 2);
    var heldLock = new ArrayList<Boolean>();
    policy = OF_DATABASE.withCopies(pod -> heldLock.add(Thread.holdsLock(shop.view)));
    expect(Reason.SAFE);
    assertThat(heldLock).containsExactly(false);
  }

  private void budget(String name, String spec, String status) {
    shop.put(
        DISRUPTION_BUDGETS,
        Shop.json(
            "{'metadata': {'name': '%s', 'generation': 2}, 'spec': {%s}, 'status': {%s}}",
            name, spec, status));
  }

  /** {@code EvictionRuleRealTest} has a real API server confirm these rules. */
  @ParameterizedTest
  @CsvSource({
    "Running, Ready, '', 2, 3, 2, 1, true",
    "Running, Ready, '', 1, 3, 2, 1, false",
    "Running, Ready, AlwaysAllow, 2, 2, 2, 0, false",
    "Running, Other, '', 1, 2, 2, 0, true",
    "Running, Other, '', 2, 1, 2, 0, false",
    "Running, Other, '', 2, 0, 0, 0, false",
    "Running, Other, '', 2, 1, 0, 1, true",
    "Running, Other, AlwaysAllow, 1, 0, 2, 0, true",
    "Pending, Other, '', 1, 0, 2, 0, true",
    "Failed, Other, '', 1, 0, 2, 0, true"
  })
  void aBudgetIsReadAsTheApiServerDoes(
      String phase,
      String condition,
      String unhealthyPolicy,
      int generation,
      int healthy,
      int desired,
      int allowed,
      boolean isEvicted) {
    failDatabase("StatefulSet", 2);
    shop.podStatus("db-0", phase, condition);
    budget(
        "db",
        "'selector': {}, 'unhealthyPodEvictionPolicy': '%s'".formatted(unhealthyPolicy),
        "'observedGeneration': %s, 'currentHealthy': %s, 'desiredHealthy': %s, 'disruptionsAllowed': %s"
            .formatted(generation, healthy, desired, allowed));
    expect(isEvicted ? Reason.SAFE : Reason.DISRUPTION_BUDGET);
  }

  @Test
  void evictionsNeedOneBudgetThatCoversThemAll() {
    failDatabase("Database", 2);
    String allowsOne = "'observedGeneration': 2, 'disruptionsAllowed': 1";
    budget("db", "'selector': {}", allowsOne);
    shop.pod("twin", DATABASE, DATA);
    expect(Reason.DISRUPTION_BUDGET, "does not allow");
    shop.terminate(PODS, "twin");
    expect(Reason.SAFE);
    List<String> unconfirmed =
        IntStream.rangeClosed(0, 2000).mapToObj("'p%s': ''"::formatted).toList();
    budget(
        "db",
        "'selector': {}",
        allowsOne + ", 'disruptedPods': {" + String.join(",", unconfirmed) + "}");
    expect(Reason.DISRUPTION_BUDGET, "no current status");
    budget("all", "'selector': {}", allowsOne);
    expect(Reason.DISRUPTION_BUDGET, "[all, db]", "Keep only one");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "null | false",
        "{'matchLabels': {'app': 'db'}} | true",
        "{'matchLabels': {'app': 'web'}} | false",
        "{'matchExpressions': [{'key': 'app', 'operator': 'In', 'values': ['x', 'db']}]} | true",
        "{'matchExpressions': [{'key': 'app', 'operator': 'In', 'values': ['x']}]} | false",
        "{'matchExpressions': [{'key': 'app', 'operator': 'NotIn', 'values': ['x']}]} | true",
        "{'matchExpressions': [{'key': 'app', 'operator': 'NotIn', 'values': ['db']}]} | false",
        "{'matchExpressions': [{'key': 'app', 'operator': 'Exists'}]} | true",
        "{'matchExpressions': [{'key': 'x', 'operator': 'Exists'}]} | false",
        "{'matchExpressions': [{'key': 'x', 'operator': 'DoesNotExist'}]} | true",
        "{'matchExpressions': [{'key': 'app', 'operator': 'DoesNotExist'}]} | false",
        "{'matchExpressions': [{'key': 'app', 'operator': 'Future'}]} | true"
      })
  void aBudgetAppliesIfItSelectsThePod(String selector, boolean applies) {
    failDatabase("StatefulSet", 2);
    budget("db", "'selector': " + selector, "'observedGeneration': 2");
    expect(applies ? Reason.DISRUPTION_BUDGET : Reason.SAFE);
  }

  @Test
  void aFailedPodOfAnotherOwnerIsIgnored() {
    shop.database(STATEFUL_SET, 2, "data");
    shop.pod("backup", Shop.owner("example.com/v1", "Workflow"), DATA);
    shop.set(
        PODS,
        "backup",
        "/status",
        "{'phase': 'Failed', 'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
        shop.now.minusSeconds(60));
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void onlyTheVolumeOfTheSameNameIsACopy() {
    shop.database(DATABASE, 1, "data", "log");
    shop.replica("db-1", DATABASE, "log");
    policy = OF_DATABASE;
    fail();
    expect(Reason.ONLY_COPY);
  }

  @Test
  void theCopyMayBeAnyVolumeOfItsPodAndHaveAnyPvcName() {
    shop.database(DATABASE, 1, "log", "data");
    shop.replica("other", DATABASE, "log", "scratch", "data");
    policy = OF_DATABASE;
    fail();
    expect(Reason.SAFE);
  }

  @Test
  void theOtherVolumesOfAReplicaMayBeNewAndUnmonitored() {
    shop.database(STATEFUL_SET, 2, "data", "log");
    fail();
    shop.claim("shop", "log-db-1", "nfs");
    expect(Reason.SAFE);
  }

  @Test
  void backdatedHealthDoesNotMakeEveryPodARescuer() {
    shop.database("", 1, "data");
    shop.now = shop.now.minusSeconds(3600);
    shop.health(DATA, INACCESSIBLE);
    shop.pass(80);
    policy = POLICY.allowingOnlyCopy();
    expect(Reason.SAFE);
  }

  @Test
  void theControllerOfAPodIsItsOwnerWhereverItIsListed() {
    String other = owner("Job").replace("'controller': true", "'controller': false");
    shop.database(other + ", " + DATABASE, 2, "data");
    fail();
    expect(Reason.UNKNOWN_WORKLOAD, "Database");
    policy = OF_DATABASE;
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"disk, REPLICA_UNAVAILABLE", "nfs, SAFE"})
  void aFaultOfAReplicasNodeCountsForTheDriverOfItsVolume(String driver, Reason reason) {
    failDatabase("StatefulSet", 2);
    shop.put(
        CSI_NODES,
        Shop.json(
            "{'metadata': {'name': 'node-of-db-1'}, 'spec': {'drivers': [{'name': '%s'}]}, 'status': {'storageHealth': [{'name': '%1$s', 'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'X'}]}]}}",
            driver));
    expect(reason);
  }

  @Test
  void anInlineVolumeOfTheSameNameIsNoCopy() {
    failDatabase("Database", 2);
    shop.set(PODS, "db-1", "/spec", "{'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}");
    expect(Reason.ONLY_COPY);
  }

  @Test
  void aCompletedPodDoesNotCountAsAnUnavailableReplica() {
    failDatabase("Database", 3);
    shop.podStatus("db-2", "Succeeded");
    expect(Reason.SAFE);
  }

  @Test
  void aBudgetMayHaveAsManyUnconfirmedEvictionsAsTheApiServerAllows() {
    failDatabase("StatefulSet", 2);
    budget("db", "'selector': {}", "'observedGeneration': 2, 'disruptionsAllowed': 1");
    ObjectNode unconfirmed = shop.get(DISRUPTION_BUDGETS, "db").withObject("/status/disruptedPods");
    IntStream.range(0, 2000).forEach(i -> unconfirmed.put("p" + i, ""));
    expect(Reason.SAFE);
  }

  @Test
  void aStatefulSetOfAnotherWorkloadDoesNotOwnThePvc() {
    failDatabase("Database", 2);
    shop.put(
        STATEFUL_SETS,
        Shop.json(
            "{'metadata': {'name': 'web'}, 'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}}]}}"));
    expect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'conditions': [{'type': 'Ready', 'status': 'True', 'lastTransitionTime': '%s'}]}",
        "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s'}]}",
        "{'volumeHealth': [{'name': 'data', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}"
      })
  void aRecoveryOrAFaultWithoutATimeIsNoEarlierSignOfTrouble(String status) {
    failDatabase("Database", 2);
    shop.set(PODS, "db-0", "/status", status, shop.now.minusSeconds(3600));
    expect(Reason.SAFE);
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ReplacementDecisionFixture.DATA;
import static io.github.csihealth.operator.ReplacementDecisionFixture.POLICY;
import static io.github.csihealth.operator.ReplacementDecisionFixture.assertDecision;
import static io.github.csihealth.operator.Shop.DATABASE;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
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

/**
 * The pods, replicas and copies of the data that a replacement needs. The volume that fails is
 * data-db-0, of the pod db-0. Database is a custom kind of owner, and a <em>one-off</em> pod has a
 * Job or no owner.
 */
class ReplacementDecisionWorkloadTest {
  /** Says that the pods of a Database are replicas of each other. */
  private static final ReplacementPolicy OF_DATABASE = POLICY.withReplicaOwners("Database"::equals);

  /** An owner of the same kind and name as {@link Shop#DATABASE}, with another UID. */
  private static final String ANOTHER_DATABASE = DATABASE.replace("'uid': '", "'uid': 'another-");

  /** The API server evicts nothing if a budget has more unconfirmed evictions than this. */
  private static final int MAX_DISRUPTED_PODS = 2000;

  private final Shop shop = new Shop();
  private final ReplacementDecisionFixture fixture = new ReplacementDecisionFixture(shop);

  @BeforeEach
  void start() {
    fixture.addWorkingMajority();
  }

  /** The empty kind is no owner, and "kruise/" marks a custom kind with a built-in name. */
  private static String owner(String kind) {
    return switch (kind) {
      case "" -> Shop.NO_OWNER;
      case "StatefulSet" -> STATEFUL_SET;
      case "Database" -> DATABASE;
      default ->
          kind.startsWith("kruise/")
              ? Shop.owner("apps.kruise.io/v1", kind.replace("kruise/", ""))
              : Shop.owner("apps/v1", kind);
    };
  }

  /**
   * Creates the database, fails data-db-0 for ten minutes, and sets the policy {@link
   * #OF_DATABASE}. The empty kind means no owner.
   */
  private void createAndFailDatabase(String ownerKind, int replicas) {
    fixture.usePolicy(OF_DATABASE);
    shop.withDatabase(owner(ownerKind), replicas, "data");
    fixture.failVolumeForTenMinutes();
  }

  private void annotatePodAsDegraded(String name) {
    ObjectNode pod = shop.get(PODS, name).deepCopy();
    ObjectNode health =
        Shop.json(
            "{'podUid': '%s', 'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}",
            pod.at("/metadata/uid").asText(), shop.now());
    pod.withObject("/metadata/annotations")
        .put("csihealth.github.io/volume-health", health.toString());
    shop.put(PODS, pod);
  }

  /** The budget has generation 2, so its status is current if it has observed that one. */
  private void putBudget(String name, String spec, String status) {
    shop.put(
        DISRUPTION_BUDGETS,
        Shop.json(
            "{'metadata': {'name': '%s', 'generation': 2}, 'spec': {%s}, 'status': {%s}}",
            name, spec, status));
  }

  // The owner of the PVC's pods

  /**
   * By default, only a StatefulSet has replicas. A pod with another built-in owner, or with none,
   * has the only copy, and a custom owner is unknown. The policy can name more kinds that have
   * replicas. A one-off pod then blocks, because it may have been started to rescue the data.
   */
  @ParameterizedTest
  @CsvSource({
    // kind, byDefault, ifThePolicyNamesIt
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
  void onlyKnownOwnersHaveReplicas(String kind, Reason byDefault, Reason ifThePolicyNamesIt) {
    createAndFailDatabase(kind, /* replicas= */ 2);
    fixture.usePolicy(POLICY);
    fixture.pollAndExpect(byDefault);
    fixture.usePolicy(POLICY.withReplicaOwners("Other"::equals));
    assertThat(fixture.pollAndDecide(DATA, fixture.policy()).isSafe())
        .as("is safe if the policy names only another kind")
        .isEqualTo(byDefault == Reason.SAFE);
    fixture.usePolicy(POLICY.withReplicaOwners(any -> true));
    fixture.pollAndExpect(ifThePolicyNamesIt);
  }

  @Test
  void aStatefulSetMustWantThePodAndHaveAllOthers() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 3}");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "lacks the pod");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    fixture.pollAndExpect(Reason.ONLY_COPY);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 0}");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED);
    // The only replica is now db-1.
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1, 'ordinals': {'start': 1}}");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 2, 'ordinals': null}");
    fixture.pollAndExpect(Reason.SAFE);
    shop.putPod("db-1", DATABASE, "data-db-1"); // No longer the StatefulSet's pod.
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "lacks the pod");
    shop.terminate(STATEFUL_SETS, "db");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED);
    shop.remove(STATEFUL_SETS, "db");
    fixture.usePolicy(POLICY.withReplicaOwners(any -> true).allowingOnlyCopy());
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED, "being deleted");
  }

  @Test
  void aStatefulSetMustWantEachPodThatSharesThePvc() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    shop.putPod("db-1", STATEFUL_SET, DATA);
    fixture.pollAndExpect(Reason.SAFE);
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 1}");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED);
  }

  @Test
  void aPodsStatefulSetIsFoundByItsUid() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.put(STATEFUL_SETS, Shop.json("{'metadata': {'name': 'cache'}}"));
    fixture.pollAndExpect(Reason.SAFE);
    shop.set(STATEFUL_SETS, "db", "/metadata", "{'uid': 'recreated'}");
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD);
  }

  @Test
  void aWorkloadRunsUntilAllPodsOfThePvcAreBeingDeleted() {
    createAndFailDatabase("ReplicaSet", /* replicas= */ 1);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    shop.putPod("next", owner("ReplicaSet"), DATA);
    shop.terminate(PODS, "db-0");
    fixture.pollAndExpect(Reason.SAFE);
    shop.terminate(PODS, "next");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED);
  }

  @Test
  void aPodThatHasLostItsStatefulSetBlocks() {
    createAndFailDatabase("", /* replicas= */ 2);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    fixture.pollAndExpect(Reason.SAFE);
    // A StatefulSet sets this label, and it stays on an orphan.
    shop.set(PODS, "db-0", "/metadata/labels", "{'statefulset.kubernetes.io/pod-name': 'db-0'}");
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "has lost its StatefulSet");
    shop.set(PODS, "db-0", "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    fixture.usePolicy(OF_DATABASE.allowingOnlyCopy());
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplicaSet", "Job", ""})
  void aStrayPodBlocks(String kind) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    shop.putPod("rescue", owner(kind), DATA);
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "different owners");
    shop.remove(PODS, "db-0");
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "belongs to StatefulSet db");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 0}");
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "belongs to StatefulSet db");
    shop.remove(PODS, "rescue");
    fixture.pollAndExpect(Reason.WORKLOAD_STOPPED, "No pod");
  }

  @ParameterizedTest
  @CsvSource({
    // phase, isTerminating, reason
    "Pending, false, UNKNOWN_WORKLOAD",
    "Running, true, UNKNOWN_WORKLOAD",
    "Succeeded, false, SAFE",
    "Failed, false, SAFE"
  })
  void aStrayPodBlocksUntilItHasEnded(String phase, boolean isTerminating, Reason reason) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.addClaim("shop", "target");
    shop.putPod("rescue", Shop.NO_OWNER, "target", DATA);
    shop.setPodStatus("rescue", phase);
    if (isTerminating) {
      shop.terminate(PODS, "rescue");
    }
    fixture.pollAndExpect(reason);
  }

  @Test
  void aPodOfAnotherOwnerOfTheSameKindIsAStrayPod() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    shop.putPod("rescue", ANOTHER_DATABASE, DATA);
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "different owners");
  }

  @ParameterizedTest
  @CsvSource({"0, SAFE", "1, UNKNOWN_WORKLOAD"})
  void aOneOffPodMayBeRescuingFromOneSecondAfterTheFailure(int seconds, Reason reason) {
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    shop.pollAndPassMinutes(1);
    shop.addClaim("shop", DATA);
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.passSeconds(seconds);
    shop.putPod("db-0", Shop.NO_OWNER, DATA);
    shop.pollAndPassMinutes(10);
    fixture.pollAndExpect(reason);
  }

  /**
   * The policy says that a Database owns the workload's pods. So a one-off pod cannot be the
   * workload, and may have been started to rescue the data.
   */
  @ParameterizedTest
  @ValueSource(strings = {"", "Job"})
  void aOneOffPodMayBeRescuingIfThePolicyNamesAnotherKindOfOwner(String kind) {
    createAndFailDatabase(kind, /* replicas= */ 1);
    fixture.usePolicy(OF_DATABASE.allowingOnlyCopy());
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "Job"})
  void aOneOffPodMayBeRescuingIfItCameAfterTheFailureOrAnotherObjectOwnsThePvc(String kind) {
    createAndFailDatabase(kind, /* replicas= */ 1);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    fixture.pollAndExpect(Reason.SAFE);
    shop.putPod("rescue", owner(kind), DATA);
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
    shop.remove(PODS, "rescue");
    shop.set(CLAIMS, DATA, "/metadata", "{'ownerReferences': [%s]}", DATABASE);
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "may be rescuing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Pod", "Job"})
  void aOneOffPodIsTheWorkloadIfItOrItsJobOwnsThePvc(String kind) {
    createAndFailDatabase("Job", /* replicas= */ 1);
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    String pointerToUid = kind.equals("Pod") ? "/metadata/uid" : "/metadata/ownerReferences/0/uid";
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'ownerReferences': [{'kind': '%s', 'uid': '%s'}]}",
        kind,
        shop.get(PODS, "db-0").at(pointerToUid).asText());
    fixture.pollAndExpect(Reason.SAFE);
  }

  /**
   * A pod is <em>disrupted</em> if it is Failed or has the condition DisruptionTarget. In the
   * table, PodScheduled only stands for the lack of that condition.
   *
   * <ul>
   *   <li>A Database counts as running only if its pod was disrupted, and so is expected back.
   *   <li>A StatefulSet counts as running in each row, because its spec still wants the pod.
   *   <li>A ReplicaSet counts as stopped even after a disruption. The exception is only for owners
   *       whose pods may be replicas of each other.
   * </ul>
   */
  @ParameterizedTest
  @CsvSource({
    // kind, phase, isTerminating, condition, reason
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
  void whetherAnEndingPodMeansAStoppedWorkloadDependsOnItsOwner(
      String kind, String phase, boolean isTerminating, String condition, Reason reason) {
    createAndFailDatabase(kind, /* replicas= */ 2);
    fixture.usePolicy(fixture.policy().allowingOnlyCopy());
    shop.setPodStatus("db-0", phase, condition);
    if (isTerminating) {
      shop.terminate(PODS, "db-0");
    }
    fixture.pollAndExpect(reason);
  }

  @Test
  void aFailedPodOfAnotherOwnerIsIgnored() {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
    shop.putPod("backup", Shop.owner("example.com/v1", "Workflow"), DATA);
    // This pod turned unready before db-1 was created. If it counted, db-1 would be too new to
    // have a copy of the data.
    shop.set(
        PODS,
        "backup",
        "/status",
        "{'phase': 'Failed', 'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
        shop.now().minusSeconds(60));
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void backdatedHealthDoesNotMakeEveryPodARescuer() {
    shop.withDatabase(Shop.NO_OWNER, /* replicas= */ 1, "data");
    shop.passSeconds(-3600); // So that the transition time is older than the pod.
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(80); // The hour that was set back, and 20 minutes.
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void theControllerOfAPodIsItsOwnerWhereverItIsListed() {
    String other = owner("Job").replace("'controller': true", "'controller': false");
    shop.withDatabase(other + ", " + DATABASE, /* replicas= */ 2, "data");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.UNKNOWN_WORKLOAD, "Database");
    fixture.usePolicy(OF_DATABASE);
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void aStatefulSetOfAnotherWorkloadDoesNotOwnThePvc() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    shop.put(
        STATEFUL_SETS,
        Shop.json(
            "{'metadata': {'name': 'web'}, 'spec': {'volumeClaimTemplates': [{'metadata': {'name': 'data'}}]}}"));
    fixture.pollAndExpect(Reason.SAFE);
  }

  // Other replicas, and their copies of the data
  //
  // All other replicas must be Ready, and one with working storage must have a copy of the data. A
  // replica counts as a copy unless its PVC is newer than the first sign of trouble on data-db-0
  // or its pods. The option withCopies replaces that rule. allowingOnlyCopy applies only if there
  // is no other replica, or withCopies names none. It does not excuse a replica that is too new.
  //
  // With the default podManagementPolicy, OrderedReady, a StatefulSet creates no pod while one
  // with a lower ordinal is unready. A missing replica then blocks, unless it has never run, as in
  // a scale-up. The advice is to scale down to the replicas before the first missing one.

  @Test
  void aReplicaHasTheSameOwnerAndItsOwnPvcInTheSameVolume() {
    createAndFailDatabase("Database", /* replicas= */ 1);
    shop.passSeconds(-3600); // So that the next pods are older than the failure.
    shop.addReplica("foreign", Shop.owner("example.com/v1", "Other"), "data");
    shop.addReplica("namesake", ANOTHER_DATABASE, "data");
    shop.addReplica("cache", DATABASE, "scratch");
    shop.putPod("twin", DATABASE, DATA);
    shop.pollAndPassMinutes(60); // Back to the present.
    fixture.pollAndExpect(Reason.ONLY_COPY, "allowingOnlyCopy");
    fixture.usePolicy(fixture.policy().allowingOnlyCopy());
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void newReplicasThatWaitForTheFailedPodAreNotWaitedFor() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.makeUnready("db-0");
    shop.set(STATEFUL_SETS, "db", "/spec", "{'replicas': 4}");
    shop.addClaim("shop", "data-db-4"); // Left over from more replicas.
    // db-1 is declared a copy, so the age of its PVC plays no part in this test.
    fixture.usePolicy(fixture.policy().withCopies(pod -> true));
    fixture.pollAndExpect(Reason.SAFE);

    shop.set(STATEFUL_SETS, "db", "/spec", "{'podManagementPolicy': 'Parallel'}");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "Waiting for all its pods");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 9})
  void aScaleUpIsRecognizedWhereverTheOrdinalsStart(int start) {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 0);
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'replicas': 4, 'ordinals': {'start': %s}, 'podManagementPolicy': 'OrderedReady'}",
        start);
    // Two of the four replicas exist, and the second fails.
    shop.addReplica("db-" + start, STATEFUL_SET, "data");
    shop.addReplica("db-" + (start + 1), STATEFUL_SET, "data");
    String failed = "data-db-" + (start + 1);
    shop.pollAndPassMinutes(1);
    shop.storeHealthAndPoll(failed, INACCESSIBLE);
    shop.makeUnready("db-" + (start + 1));
    shop.pollAndPassMinutes(10);
    assertDecision(fixture.pollAndDecide(failed, fixture.policy()), Reason.SAFE);

    // A PVC of a missing replica shows that it has run before, so this is no scale-up.
    shop.addClaim("shop", "data-db-" + (start + 3));
    assertDecision(
        fixture.pollAndDecide(failed, fixture.policy()),
        Reason.REPLICA_UNAVAILABLE,
        "keep 2 replicas");
  }

  @ParameterizedTest
  @CsvSource({
    // namespace, claim, reason
    "shop, log-db-2, REPLICA_UNAVAILABLE",
    "bank, log-db-2, SAFE",
    "shop, log-web-2, SAFE",
    "shop, log-db-2-backup, SAFE"
  })
  void aPvcOfAnyTemplateShowsThatAMissingReplicaHasRun(
      String namespace, String claim, Reason reason) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.makeUnready("db-0");
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'replicas': 3, 'volumeClaimTemplates': [{'metadata': {'name': 'data'}}, {'metadata': {'name': 'log'}}]}");
    shop.addClaim(namespace, claim);
    fixture.pollAndExpect(reason);
  }

  @Test
  void aMissingReplicaThatHasAPvcBlocksAnOrderedSet() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 4);
    shop.makeUnready("db-0");
    shop.remove(PODS, "db-3");
    fixture.pollAndExpect(
        Reason.REPLICA_UNAVAILABLE, "OrderedReady", "scale it down", "keep 3 replicas");
  }

  @Test
  void aMissingReplicaBeforeARunningOneBlocksAnOrderedSet() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 4);
    shop.makeUnready("db-0");
    shop.remove(PODS, "db-2");
    shop.remove(CLAIMS, "data-db-2");
    shop.remove(CLAIMS, "data-db-3");
    fixture.pollAndExpect(
        Reason.REPLICA_UNAVAILABLE, "OrderedReady", "scale it down", "keep 2 replicas");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void scalingDownIsNotAdvisedIfNoReadyReplicaWouldRemain(int replicas) {
    createAndFailDatabase("StatefulSet", replicas);
    shop.makeUnready("db-0");
    shop.remove(PODS, "db-1");
    fixture.pollAndExpect(
        Reason.REPLICA_UNAVAILABLE, "OrderedReady", "podManagementPolicy: Parallel");
  }

  /** A new pod of the same owner takes the place of db-2 only if db-2 has ended. */
  @ParameterizedTest
  @CsvSource({
    // phase, its only condition (PodScheduled stands for not Ready), withANewPod
    "Running, PodScheduled, REPLICA_UNAVAILABLE",
    "Failed, Ready, SAFE",
    "Succeeded, DisruptionTarget, SAFE"
  })
  void aReplicaIsDownUntilANewPodHasItsPvc(String phase, String condition, Reason withANewPod) {
    createAndFailDatabase("Database", /* replicas= */ 3);
    shop.setPodStatus("db-2", phase, condition);
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.putPod("stray", Shop.NO_OWNER, "data-db-2");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.putPod("next", DATABASE, "data-db-2");
    fixture.pollAndExpect(withANewPod);
    shop.terminate(PODS, "db-1");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "db-1 is not Ready");
  }

  @Test
  void anEvictedReplicaIsDownUntilANewPodHasAllItsPvcs() {
    shop.withDatabase(DATABASE, /* replicas= */ 3, "data", "log");
    fixture.usePolicy(OF_DATABASE);
    fixture.failVolumeForTenMinutes();
    shop.setPodStatus("db-2", "Failed");
    shop.putPod("next", DATABASE, "log-db-2");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.putPod("next", DATABASE, "data-db-2", "log-db-2");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"True, SAFE", "False, REPLICA_UNAVAILABLE", "Unknown, REPLICA_UNAVAILABLE"})
  void aReplicaIsReadyOnlyIfItsReadyConditionIsTrue(String status, Reason reason) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 3);
    shop.set(
        PODS,
        "db-2",
        "/status",
        "{'conditions': [{'type': 'ContainersReady', 'status': 'True'}, {'type': 'Ready', 'status': '%s'}]}",
        status);
    fixture.pollAndExpect(reason);
  }

  /** db-1 has no working storage, and db-3 is too new to have the data. That leaves db-2. */
  @Test
  void oneCopyOnWorkingStorageIsEnough() {
    createAndFailDatabase("Database", /* replicas= */ 3);
    shop.terminate(CLAIMS, "data-db-1");
    shop.addReplica("db-3", DATABASE, "data");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({
    "INACCESSIBLE, REPLICA_UNAVAILABLE",
    "DATA_LOSS, REPLICA_UNAVAILABLE",
    "UNKNOWN, REPLICA_UNAVAILABLE",
    "DEGRADED, SAFE"
  })
  void noPvcOfAReplicaMayHaveFailedWhateverItsDriver(VolumeHealthStatusType status, Reason reason) {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
    shop.addClaim("shop", "log-db-1", /* driver= */ "nfs");
    shop.storeHealthAndPoll("data-db-1", DEGRADED);
    shop.storeHealthAndPoll("log-db-1", status);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"pod", "node", "terminating", "missing", "stale", "unmonitored", "staleLog"})
  void aReplicaNeedsWorkingStorage(String fault) {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
    fixture.usePolicy(POLICY.allowingOnlyCopy());
    // A healthy CSINode, which is listed before that of the replica's node.
    shop.put(CSI_NODES, Shop.json("{'metadata': {'name': 'another'}}"));
    switch (fault) {
      case "pod" -> shop.setPodVolumeHealth("db-1", "data", "Inaccessible");
      case "node" -> shop.failNode("node-of-db-1", Shop.DRIVER);
      case "terminating" -> shop.terminate(CLAIMS, "log-db-1");
      case "missing" -> shop.remove(CLAIMS, "data-db-1");
      case "stale" -> shop.monitor.deselect("data-db-1");
      case "unmonitored" -> shop.addClaim("shop", "data-db-1", /* driver= */ "nfs");
      case "staleLog" -> shop.monitor.deselect("log-db-1");
      default -> throw new AssertionError(fault);
    }
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
    fixture.usePolicy(fixture.policy().withCopies(pod -> true));
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
  }

  @ParameterizedTest
  @CsvSource({
    "Inaccessible, REPLICA_UNAVAILABLE",
    "DataLoss, REPLICA_UNAVAILABLE",
    "Degraded, SAFE"
  })
  void aReplicaNeedsItsOtherVolumesToWorkToo(String status, Reason reason) {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
    shop.setPodVolumeHealth("db-1", "log", status);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @Test
  void aReplicaWithAnUnboundPvcIsNoCopyEvenIfHeartbeatsAreWaived() {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
    shop.monitor.stop();
    fixture.usePolicy(POLICY.allowingMissingHeartbeat());
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    shop.set(CLAIMS, "log-db-1", "/status", "{'phase': 'Pending'}");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "in pod db-1");
  }

  @Test
  void noOptionWaivesAnUnreadyReplicaOrABudget() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 3);
    fixture.usePolicy(
        POLICY
            .allowingOnlyCopy()
            .allowingMissingHeartbeat()
            .allowingForbiddenCsiNodes()
            .withCopies(pod -> pod.name().equals("db-1")));
    fixture.pollAndExpect(Reason.SAFE);
    shop.makeUnready("db-2");
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "db-2 is not Ready");
    shop.makeReady("db-2");
    putBudget("db", "'selector': {}", "'observedGeneration': 2"); // It allows no disruption.
    fixture.pollAndExpect(Reason.DISRUPTION_BUDGET);
  }

  @Test
  void noOtherOptionAllowsTheOnlyCopyOrForbiddenCsiNodes() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    fixture.usePolicy(
        POLICY.allowingMissingHeartbeat().allowingForbiddenCsiNodes().withCopies(pod -> false));
    fixture.pollAndExpect(Reason.ONLY_COPY);
    fixture.usePolicy(POLICY.allowingMissingHeartbeat().allowingOnlyCopy().withCopies(pod -> true));
    shop.forbid(CSI_NODES);
    fixture.pollAndExpect(Reason.INCOMPLETE_VIEW, "allowingForbiddenCsiNodes");
  }

  @ParameterizedTest
  @CsvSource({
    // the status of the restored replica, whose time is unreadable; reason
    "Degraded, REPLICA_UNAVAILABLE",
    "Healthy, SAFE"
  })
  void aReplicaWhoseFaultMayBeCopiedIsNotKnownToWork(String status, Reason reason) {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
    shop.set(CLAIMS, "data-db-1", "/metadata", "{'labels': {'velero.io/restore-name': 'r'}}");
    shop.set(
        CLAIMS,
        "data-db-1",
        "/status",
        "{'healthStatus': {'healthConditions': [{'status': '%s', 'reason': 'R'}], 'lastTransitionTime': 'odd'}}",
        status);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
  }

  @Test
  void aDegradedReplicaCountsAsWorkingUnlessThePolicyActsOnDegraded() {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data");
    shop.setPodVolumeHealth("db-1", "data", "Degraded");
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
    fixture.usePolicy(ReplacementPolicy.after(Duration.ZERO, Set.of(INACCESSIBLE, DEGRADED)));
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "Degraded");
  }

  @ParameterizedTest
  @CsvSource({
    // the sign of trouble on db-0 a minute before db-1 is created, reason
    "nothing, SAFE",
    "degraded, ONLY_COPY",
    "dataLoss, ONLY_COPY",
    "unready, ONLY_COPY",
    "podHealth, ONLY_COPY",
    "podAnnotation, ONLY_COPY"
  })
  void aReplicaMustBeOlderThanTheFirstSignOfTrouble(String sign, Reason reason) {
    shop.withDatabase(DATABASE, /* replicas= */ 1, "data");
    fixture.usePolicy(OF_DATABASE.allowingOnlyCopy()); // This does not excuse a new replica.
    switch (sign) {
      case "degraded" -> shop.storeHealthAndPoll(DATA, DEGRADED);
      case "dataLoss" -> shop.storeHealthAndPoll(DATA, DATA_LOSS);
      case "nothing" -> {}
      case "unready" ->
          shop.set(
              PODS,
              "db-0",
              "/status",
              "{'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
              shop.now());
      case "podHealth" ->
          shop.set(
              PODS,
              "db-0",
              "/status",
              "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}",
              shop.now());
      case "podAnnotation" -> annotatePodAsDegraded("db-0");
      default -> throw new AssertionError(sign);
    }
    shop.pollAndPassMinutes(1);
    shop.addReplica("db-1", DATABASE, "data");
    failVolumeAndExpectUntilCopiesAreDeclared(reason);
  }

  @ParameterizedTest
  @CsvSource({"9, ONLY_COPY", "10, SAFE"})
  void anEarlierFailureIsASignOfTroubleUnlessTheRecoveryLastedTenMinutes(
      int minutes, Reason reason) {
    shop.withDatabase(DATABASE, /* replicas= */ 1, "data");
    fixture.usePolicy(OF_DATABASE.allowingOnlyCopy()); // This does not excuse a new replica.
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    shop.pollAndPassMinutes(1);
    shop.addReplica("db-1", DATABASE, "data");
    shop.recoverAndPoll(DATA);
    shop.pollAndPassMinutes(minutes - 1); // The next failure begins a minute later.
    failVolumeAndExpectUntilCopiesAreDeclared(reason);
  }

  /** Expects the reason, and then SAFE with a policy that calls each replica a copy. */
  private void failVolumeAndExpectUntilCopiesAreDeclared(Reason reason) {
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(reason);
    fixture.usePolicy(fixture.policy().withCopies(pod -> true));
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"0, SAFE", "1, ONLY_COPY"})
  void aReplicaIsTooNewOneSecondAfterAnyPodOfThePvcTurnedUnready(int seconds, Reason reason) {
    Instant replicaCreation = shop.now();
    createAndFailDatabase("Database", /* replicas= */ 2);
    Instant unreadySince = replicaCreation.minusSeconds(seconds);
    shop.putPod("twin", DATABASE, DATA);
    shop.set(
        PODS,
        "twin",
        "/status",
        "{'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}",
        unreadySince);
    fixture.pollAndExpect(reason);
  }

  @Test
  void anOldReplicaThatIsBrokenDoesNotMakeANewOneCount() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    shop.terminate(CLAIMS, "data-db-1");
    shop.addReplica("db-2", DATABASE, "data");
    fixture.pollAndExpect(Reason.ONLY_COPY, "withCopies");
  }

  @Test
  void withCopiesDecidesWhichReplicasHaveTheData() {
    createAndFailDatabase("Database", /* replicas= */ 3);
    // Only db-1 has working storage.
    shop.terminate(CLAIMS, "data-db-2");
    fixture.usePolicy(OF_DATABASE.withCopies(pod -> pod.name().equals("db-1")));
    fixture.pollAndExpect(Reason.SAFE);
    fixture.usePolicy(OF_DATABASE.withCopies(pod -> pod.name().equals("db-2")).allowingOnlyCopy());
    fixture.pollAndExpect(Reason.REPLICA_UNAVAILABLE, "in pod db-2");
    fixture.usePolicy(POLICY.withCopies(pod -> false).withReplicaOwners("Database"::equals));
    fixture.pollAndExpect(Reason.ONLY_COPY);
    fixture.usePolicy(
        POLICY.withCopies(pod -> false).allowingOnlyCopy().withReplicaOwners("Database"::equals));
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void theCopiesPredicateIsCalledOnceAndWithoutTheLockOfTheView() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    var heldLock = new ArrayList<Boolean>();
    fixture.usePolicy(
        OF_DATABASE.withCopies(pod -> {
          heldLock.add(Thread.holdsLock(shop.view()));
          return true;
        }));
    fixture.pollAndExpect(Reason.SAFE);
    // Of the two checks, the first waits for a heartbeat, before it gets to the predicate.
    assertThat(heldLock).containsExactly(false);
  }

  @Test
  void onlyTheVolumeOfTheSameNameIsACopy() {
    shop.withDatabase(DATABASE, /* replicas= */ 1, "data", "log");
    shop.addReplica("db-1", DATABASE, "log");
    fixture.usePolicy(OF_DATABASE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.ONLY_COPY);
  }

  @Test
  void theCopyMayBeAnyVolumeOfItsPodAndHaveAnyPvcName() {
    shop.withDatabase(DATABASE, /* replicas= */ 1, "log", "data");
    shop.addReplica("other", DATABASE, "log", "scratch", "data");
    fixture.usePolicy(OF_DATABASE);
    fixture.failVolumeForTenMinutes();
    fixture.pollAndExpect(Reason.SAFE);
  }

  @Test
  void theOtherVolumesOfAReplicaMayBeNewAndUnmonitored() {
    shop.withDatabase(STATEFUL_SET, /* replicas= */ 2, "data", "log");
    fixture.failVolumeForTenMinutes();
    shop.addClaim("shop", "log-db-1", /* driver= */ "nfs");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @CsvSource({"disk, REPLICA_UNAVAILABLE", "nfs, SAFE"})
  void aFaultOfAReplicasNodeCountsForTheDriverOfItsVolume(String driver, Reason reason) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.failNode("node-of-db-1", driver);
    fixture.pollAndExpect(reason);
  }

  @Test
  void anInlineVolumeOfTheSameNameIsNoCopy() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    shop.set(PODS, "db-1", "/spec", "{'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}");
    fixture.pollAndExpect(Reason.ONLY_COPY);
  }

  @Test
  void aCompletedPodDoesNotCountAsAnUnavailableReplica() {
    createAndFailDatabase("Database", /* replicas= */ 3);
    shop.setPodStatus("db-2", "Succeeded");
    fixture.pollAndExpect(Reason.SAFE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'conditions': [{'type': 'Ready', 'status': 'True', 'lastTransitionTime': '%s'}]}",
        "{'volumeHealth': [{'name': 'data', 'lastTransitionTime': '%s'}]}",
        "{'volumeHealth': [{'name': 'data', 'healthConditions': [{'status': 'Degraded', 'reason': 'X'}]}]}"
      })
  void aRecoveryOrAFaultWithoutATimeIsNoEarlierSignOfTrouble(String status) {
    createAndFailDatabase("Database", /* replicas= */ 2);
    // If the status has a time, that time is an hour ago, before the replica was created.
    shop.set(PODS, "db-0", "/status", status, shop.now().minusSeconds(3600));
    fixture.pollAndExpect(Reason.SAFE);
  }

  // PodDisruptionBudgets

  /**
   * A Ready pod needs a budget with a current status that allows a disruption. So does an unready
   * pod, unless the policy is AlwaysAllow, or the budget desires some healthy pods and has them. A
   * Pending or ended pod needs nothing. {@code EvictionRuleRealTest} has a real API server confirm
   * these rules.
   *
   * <p>The condition Other stands for a pod that is not Ready, and an observedGeneration of 1 for
   * an outdated status.
   */
  @ParameterizedTest
  @CsvSource({
    // phase, condition, unhealthyPolicy, observedGeneration, healthy, desired, allowed, isEvicted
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
      int observedGeneration,
      int healthy,
      int desired,
      int allowed,
      boolean isEvicted) {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    shop.setPodStatus("db-0", phase, condition);
    putBudget(
        "db",
        "'selector': {}, 'unhealthyPodEvictionPolicy': '%s'".formatted(unhealthyPolicy),
        "'observedGeneration': %s, 'currentHealthy': %s, 'desiredHealthy': %s, 'disruptionsAllowed': %s"
            .formatted(observedGeneration, healthy, desired, allowed));
    fixture.pollAndExpect(isEvicted ? Reason.SAFE : Reason.DISRUPTION_BUDGET);
  }

  @Test
  void evictionsNeedOneBudgetThatCoversThemAll() {
    createAndFailDatabase("Database", /* replicas= */ 2);
    String allowsOne = "'observedGeneration': 2, 'disruptionsAllowed': 1";
    putBudget("db", "'selector': {}", allowsOne);
    shop.putPod("twin", DATABASE, DATA); // Now two pods must be evicted.
    fixture.pollAndExpect(Reason.DISRUPTION_BUDGET, "does not allow");
    shop.terminate(PODS, "twin");
    fixture.pollAndExpect(Reason.SAFE);
    // One more than the API server allows.
    List<String> unconfirmed =
        IntStream.rangeClosed(0, MAX_DISRUPTED_PODS).mapToObj("'p%s': ''"::formatted).toList();
    putBudget(
        "db",
        "'selector': {}",
        allowsOne + ", 'disruptedPods': {" + String.join(",", unconfirmed) + "}");
    fixture.pollAndExpect(Reason.DISRUPTION_BUDGET, "no current status");
    putBudget("all", "'selector': {}", allowsOne);
    fixture.pollAndExpect(Reason.DISRUPTION_BUDGET, "[all, db]", "Keep only one");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        // selector | applies to a pod with the label app=db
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
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    // The budget allows no disruption. With an unknown operator, it is assumed to apply.
    putBudget("db", "'selector': " + selector, "'observedGeneration': 2");
    fixture.pollAndExpect(applies ? Reason.DISRUPTION_BUDGET : Reason.SAFE);
  }

  @Test
  void aBudgetMayHaveAsManyUnconfirmedEvictionsAsTheApiServerAllows() {
    createAndFailDatabase("StatefulSet", /* replicas= */ 2);
    putBudget("db", "'selector': {}", "'observedGeneration': 2, 'disruptionsAllowed': 1");
    ObjectNode unconfirmed = shop.get(DISRUPTION_BUDGETS, "db").withObject("/status/disruptedPods");
    IntStream.range(0, MAX_DISRUPTED_PODS).forEach(i -> unconfirmed.put("p" + i, ""));
    fixture.pollAndExpect(Reason.SAFE);
  }
}

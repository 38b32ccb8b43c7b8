package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.ManualClock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The scaler and a {@link Database} with two replicas, whose PVCs are data-db-0 and data-db-1. */
@Timeout(600)
class ScalerTest {

  private final ManualClock clock = new ManualClock(Instant.parse("2026-12-01T12:00:00Z"));
  private TestServer server;
  private KubernetesClient client;
  private Database database;
  private RunningScaler scaler;

  @BeforeEach
  void start() throws Exception {
    server = server();
    client = server.client();
    database = Database.create(client, "shop-" + UUID.randomUUID());
    database.createClaims();
    scaler = new RunningScaler(client, clock, RunningScaler.TRUSTING);
  }

  /** {@link ScalerRealTest} overrides this, to run the same tests on a real server. */
  TestServer server() {
    return TestServer.inMemory(clock);
  }

  private void restartScaler(String... flags) {
    scaler.close();
    scaler = new RunningScaler(client, clock, flags);
  }

  @AfterEach
  void stop() throws Exception {
    scaler.close();
    client.apps().statefulSets().inNamespace(database.namespace()).delete();
    client.close();
    server.close();
  }

  @Test
  void aDatabaseStopsWhenAVolumeWasInaccessibleForTenMinutes() {
    report("data-db-1", INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(9));
    assertThat(database.replicas()).isEqualTo(2);
    scaler.runFor(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void aPollOneSecondBeforeTheTenMinutesStopsNothing() {
    scaler.runFor(Duration.ofSeconds(1)); // The scaler polls at each full and half minute.
    report("data-db-1", INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(9).plusSeconds(59));
    assertReplicasAndEvents(2);
  }

  @Test
  void otherStatusesStopNothing() {
    report("data-db-1", DEGRADED, DATA_LOSS);
    scaler.runFor(Duration.ofMinutes(11));
    assertReplicasAndEvents(2);
  }

  @Test
  void theClusterIsPolledEveryThirtySeconds() {
    report("data-db-1", INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(10));
    reportHealthy("data-db-1");
    scaler.runFor(Duration.ofSeconds(29));
    assertThat(database.replicas()).isZero();
    scaler.runFor(Duration.ofSeconds(1));
    assertThat(database.replicas()).isEqualTo(2);
  }

  @Test
  void aDatabaseRestartsWhenTheVolumeIsAccessible() {
    report("data-db-1", INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(10));
    report("data-db-1", DEGRADED);
    scaler.runFor(Duration.ofMinutes(1));
    assertThat(database.replicas()).isEqualTo(2);
  }

  @Test
  void aRestartOfTheOperatorChangesNothing() {
    report("data-db-1", INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(9));
    restartScaler(RunningScaler.TRUSTING);
    scaler.runFor(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void aDatabaseThatSomebodyElseStoppedIsLeftAlone() {
    database.scale(0);
    scaler.runFor(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void theClaimOfAReplicaThatIsNotWantedDoesNotCount() {
    database.scale(1);
    makeInaccessibleForElevenMinutes("data-db-1");
    assertThat(database.replicas()).isEqualTo(1);
  }

  /**
   * Clusters hold the annotations of this test and the next, which are in format 3, so never change
   * them.
   */
  @ParameterizedTest
  @CsvSource({
    // stored generation, stored unbound PVCs, expected replicas, expected Event
    // As stored: after the patch, the generation is 2, and both PVCs are unbound.
    "2, 'data-db-0,data-db-1', 2, ScaledUp",
    // The spec has changed twice since the stop, as if a user had scaled it up and down.
    "0, 'data-db-0,data-db-1', 0, ScalingOverridden",
    // data-db-1 was bound at the stop, so it has lost its volume.
    "2, data-db-0, 0, NotScalingUp"
  })
  void aStopInFormat3IsContinued(int generation, String unbound, int replicas, String event) {
    database.recreateClaimsUnbound();
    database.patch(
        """
        {'spec': {'replicas': 0}, 'metadata': {'annotations': {'scaler.example.com/replicas': '2',
          'scaler.example.com/generation': '%s', 'scaler.example.com/unbound-claims': '%s'}}}
        """
            .formatted(generation, unbound));
    scaler.runFor(Duration.ofMinutes(1));
    assertReplicasAndEvents(replicas, event);
  }

  @Test
  void anOverrideInFormat3IsContinued() {
    database.patch("{'metadata': {'annotations': {'scaler.example.com/overridden': 'true'}}}");
    makeInaccessibleForElevenMinutes("data-db-1");
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(2, "ScalingResumed");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'persistentVolumeClaimRetentionPolicy': {'whenScaled': 'Delete'}}",
        """
        {'template': {'spec': {'volumes': [{'name': 'cache', 'ephemeral': {'volumeClaimTemplate':
          {'spec': {'accessModes': ['ReadWriteOnce'], 'resources': {'requests': {'storage': '1Gi'}}}}}}]}}}
        """
      })
  void itNeverScalesDownWhereThatDeletesPvcs(String spec) {
    database.patch("{'spec': " + spec + "}");
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "NotScalingDown");
  }

  @Test
  void anEphemeralPvcOfAnOlderRevisionPreventsScalingDown() {
    client
        .resource(
            database
                .claim("data-db-0")
                .get()
                .edit()
                .withNewMetadata()
                .withNamespace(database.namespace())
                .withName("db-0-cache")
                .addNewOwnerReference()
                .withApiVersion("v1")
                .withKind("Pod")
                .withName("db-0")
                .withUid("u")
                .endOwnerReference()
                .endMetadata()
                .build())
        .create();
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "NotScalingDown");
  }

  @Test
  void aSharedPvcStopsAndRestartsTheSet() {
    addSharedClaimToPodTemplate("backups");
    makeInaccessibleForElevenMinutes("backups");
    assertReplicasAndEvents(0, "ScaledDown");
    makeHealthyForOneMinute("backups");
    assertReplicasAndEvents(2, "ScaledDown", "ScaledUp");
  }

  @Test
  void aSharedPvcThatAClaimTemplateOverridesDoesNotCount() {
    createClaim("unused");
    database.patch(
        "{'spec': {'template': {'spec': {'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': 'unused'}}]}}}}");
    makeInaccessibleForElevenMinutes("unused");
    assertReplicasAndEvents(2);
  }

  @Test
  void aSharedPvcThatIsTerminatingIsNotReleased() {
    addSharedClaimToPodTemplate("backups");
    database.claim("backups").delete();
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "NotScalingDown");
  }

  @ParameterizedTest
  @CsvSource({
    // the StatefulSet owns the pod, expected replicas, expected Event
    "true, 2, NotScalingDown",
    "false, 0, ScaledDown"
  })
  void aTerminatingPvcThatOnlyAPodOfAnOlderRevisionUsesIsNotReleased(
      boolean isOfTheSet, int replicas, String event) {
    createClaim("old");
    var pod =
        client
            .resource(
                """
                kind: Pod
                apiVersion: v1
                metadata: {namespace: %s, name: db-0}
                spec:
                  containers: [{name: db, image: db}]
                  volumes: [{name: old, persistentVolumeClaim: {claimName: old}}]
                """
                    .formatted(database.namespace()))
            .item();
    if (isOfTheSet) {
      pod.addOwnerReference(
          client.apps().statefulSets().inNamespace(database.namespace()).withName("db").get());
    }
    client.resource(pod).create();
    database.claim("old").delete();
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(replicas, event);
  }

  @ParameterizedTest
  @CsvSource({
    // it loses a PVC that it had, expected replicas, expected Event
    "false, 3, ScaledUp",
    "true, 0, NotScalingUp"
  })
  void aSetThatLackedAPvcNeedsOnlyThoseThatItHad(boolean losesOne, int replicas, String event) {
    database.scale(3); // The third replica has no PVC yet.
    makeInaccessibleForElevenMinutes("data-db-1");
    if (losesOne) {
      // There are still two PVCs afterwards, so the scaler must compare their names.
      createClaim("data-db-2");
      database.claim("data-db-0").delete();
      database.removeDeletedClaims();
    }
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(replicas, "ScaledDown", event);
  }

  @Test
  void itNeverRestartsWithoutAPvc() {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.claim("data-db-0").delete();
    database.removeDeletedClaims();
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void itNeverRestartsOnATerminatingPvc() {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.claim("data-db-0").delete();
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void itNeverRestartsOnAPvcThatNoLongerHasItsVolume() {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.recreateClaimsUnbound();
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void aUserWhoStartsTheSetWinsUntilTheNextFailure() {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.scale(2);
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "ScaledDown", "ScalingOverridden");
    makeHealthyForOneMinute("data-db-1");
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(0, "ScaledDown", "ScalingOverridden", "ScalingResumed", "ScaledDown");
  }

  @Test
  void aUserWhoStopsTheSetAndStartsItDuringAFailureWins() {
    database.scale(0);
    makeInaccessibleForElevenMinutes("data-db-1");
    database.scale(2);
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "ScalingOverridden");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aUserWhoStartsAndStopsTheSetWins(int minutesBetween) {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.scale(1);
    scaler.runFor(Duration.ofMinutes(minutesBetween));
    database.scale(0);
    makeHealthyForOneMinute("data-db-1");
    assertThat(database.replicas()).isZero();
  }

  @Test
  void anotherChangeOfTheSpecIsNoScaling() {
    makeInaccessibleForElevenMinutes("data-db-1");
    database.patch("{'spec': {'minReadySeconds': 5}}");
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(2, "ScaledDown", "SpecChanged", "ScaledUp");
  }

  @Test
  void ordinalsMayStartElsewhere() {
    database.patch("{'spec': {'replicas': 1, 'ordinals': {'start': 1}}}");
    makeInaccessibleForElevenMinutes("data-db-1");
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(1, "ScaledDown", "ScaledUp");
  }

  @Test
  void aSetWithOnlyTheReplicasAnnotationIsRestarted() {
    database.patch(
        "{'metadata': {'annotations': {'scaler.example.com/replicas': '1'}}, 'spec': {'replicas': 0}}");
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(1, "ScaledUp");
  }

  @ParameterizedTest
  @ValueSource(strings = {"two", "0"})
  void anInvalidReplicasAnnotationBlocksTheRestart(String replicas) {
    database.patch(
        "{'metadata': {'annotations': {'scaler.example.com/replicas': '%s'}}, 'spec': {'replicas': 0}}"
            .formatted(replicas));
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(0, "NotScalingUp");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--dry-run", "--trust-without-heartbeat=" + Database.DRIVER})
  void aDryRunOnlyEmitsEvents(String flag) {
    restartScaler(flag);
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2, "DryRun");
  }

  @ParameterizedTest
  @CsvSource({
    // message of the condition, expected replicas, expected Event
    "The driver no longer finds the volume. Check whether it was deleted on the storage backend, 2, NotScalingDown",
    "The array has no such volume, 0, ScaledDown"
  })
  void aDeletionStopsADatabaseOnlyIfTheDriverReportsIt(String message, int replicas, String event) {
    var notFound = new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", message);
    database.store("data-db-1", clock.instant(), List.of(notFound));
    scaler.runFor(Duration.ofMinutes(11));
    assertReplicasAndEvents(replicas, event);
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "'false'"})
  void aSetThatHasNotOptedInIsLeftAlone(String optIn) {
    setOptIn(optIn);
    makeInaccessibleForElevenMinutes("data-db-1");
    assertReplicasAndEvents(2);

    // Starting it during the failure is not recorded as an override either.
    database.scale(0);
    scaler.runFor(Duration.ofMinutes(1));
    database.scale(2);
    scaler.runFor(Duration.ofMinutes(1));
    assertReplicasAndEvents(2);
  }

  @Test
  void aStoppedSetIsRestartedWithoutTheOptInButNotStoppedAgain() {
    makeInaccessibleForElevenMinutes("data-db-1");
    setOptIn("null");
    makeHealthyForOneMinute("data-db-1");
    makeInaccessibleForElevenMinutes("data-db-1");
    assertThat(database.replicas()).isEqualTo(2);
    assertThat(database.events()).containsOnlyOnce("ScaledDown", "ScaledUp");
  }

  @Test
  void anOverrideEndsWithoutTheOptIn() {
    database.patch("{'metadata': {'annotations': {'scaler.example.com/overridden': 'true'}}}");
    setOptIn("null");
    makeHealthyForOneMinute("data-db-1");
    assertReplicasAndEvents(2, "ScalingResumed");
  }

  /** Sets the annotation to this JSON value; {@code null} removes it. */
  private void setOptIn(String json) {
    database.patch(
        "{'metadata': {'annotations': {'scaler.example.com/stop-on-failure': %s}}}"
            .formatted(json));
  }

  /** Stores these statuses as the PVC's health, from now on. */
  private void report(String claim, VolumeHealthStatusType... statuses) {
    database.report(claim, clock.instant(), statuses);
  }

  private void reportHealthy(String claim) {
    report(claim);
  }

  private void makeInaccessibleForElevenMinutes(String claim) {
    report(claim, INACCESSIBLE);
    scaler.runFor(Duration.ofMinutes(11));
  }

  private void makeHealthyForOneMinute(String claim) {
    reportHealthy(claim);
    scaler.runFor(Duration.ofMinutes(1));
  }

  /** Creates a Bound PVC that a finalizer keeps. */
  private void createClaim(String name) {
    client
        .resource(
            database
                .claim("data-db-0")
                .get()
                .edit()
                .withNewMetadata()
                .withNamespace(database.namespace())
                .withName(name)
                .withFinalizers("example.com/in-use")
                .endMetadata()
                .editSpec()
                .withVolumeName(null)
                .endSpec()
                .build())
        .create();
    database.bind(name);
  }

  private void addSharedClaimToPodTemplate(String claim) {
    createClaim(claim);
    database.patch(
        "{'spec': {'template': {'spec': {'volumes': [{'name': 'shared', 'persistentVolumeClaim': {'claimName': '%s'}}]}}}}"
            .formatted(claim));
  }

  private void assertReplicasAndEvents(int replicas, String... events) {
    assertThat(database.replicas()).isEqualTo(replicas);
    assertThat(database.events()).containsExactlyInAnyOrder(events);
  }
}

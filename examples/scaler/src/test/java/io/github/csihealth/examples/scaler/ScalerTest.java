package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.ManualClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
class ScalerTest {

  private final ManualClock clock = new ManualClock(Instant.parse("2026-12-01T12:00:00Z"));
  private TestServer server;
  private KubernetesClient client;
  private Database database;
  private ScheduledExecutorService scheduler;
  private final List<Future<?>> loops = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    server = server();
    client = server.client();
    database = Database.create(client, "shop-" + UUID.randomUUID());
    database.createClaims();
    startScaler();
  }

  /** Another class has the same tests with another server. */
  TestServer server() {
    return TestServer.inMemory(clock);
  }

  private void startScaler() {
    scheduler = clock.scheduler();
    loops.add(Scaler.start(client, clock, scheduler));
  }

  @AfterEach
  void stop() throws Exception {
    client.apps().statefulSets().inNamespace(database.namespace()).delete();
    client.close();
    server.close();
    assertThat(loops)
        .as("no scaler has crashed")
        .allMatch(loop -> loop.isCancelled() || !loop.isDone());
  }

  private void report(String claim, VolumeHealthStatusType... statuses) {
    database.report(claim, clock.instant(), statuses);
  }

  @Test
  void aDatabaseStopsWhenAVolumeWasInaccessibleForTenMinutes() {
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(9));
    assertThat(database.replicas()).isEqualTo(2);
    clock.advance(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void aPollOneSecondBeforeTheTenMinutesStopsNothing() {
    clock.advance(Duration.ofSeconds(1));
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(9).plusSeconds(59));
    expect(2);
  }

  @Test
  void otherStatusesStopNothing() {
    report("data-db-1", DEGRADED, DATA_LOSS);
    clock.advance(Duration.ofMinutes(11));
    expect(2);
  }

  @Test
  void theClusterIsPolledEveryThirtySeconds() {
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(10));
    report("data-db-1");
    clock.advance(Duration.ofSeconds(29));
    assertThat(database.replicas()).isZero();
    clock.advance(Duration.ofSeconds(1));
    assertThat(database.replicas()).isEqualTo(2);
  }

  @Test
  void itStartsAgainWhenTheVolumeIsAccessible() {
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(10));
    report("data-db-1", DEGRADED);
    clock.advance(Duration.ofMinutes(1));
    assertThat(database.replicas()).isEqualTo(2);
  }

  @Test
  void aRestartOfTheOperatorChangesNothing() {
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(9));
    scheduler.shutdown();
    startScaler();
    clock.advance(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void aDatabaseThatSomebodyElseStoppedIsLeftAlone() {
    database.scale(0);
    clock.advance(Duration.ofMinutes(1));
    assertThat(database.replicas()).isZero();
  }

  @Test
  void theClaimOfAReplicaThatIsNotWantedDoesNotCount() {
    database.scale(1);
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(11));
    assertThat(database.replicas()).isEqualTo(1);
  }

  /** Clusters hold these annotations of commit 0b0a909, so never change them. */
  @ParameterizedTest
  @CsvSource({
    "2, 'data-db-0,data-db-1', 2, ScaledUp",
    "0, 'data-db-0,data-db-1', 0, ScalingOverridden",
    "2, data-db-0, 0, NotScalingUp"
  })
  void aStopInFormat3IsContinued(int generation, String unbound, int replicas, String event) {
    database.patch(
        """
        {'spec': {'replicas': 0}, 'metadata': {'annotations': {'scaler.example.com/replicas': '2',
          'scaler.example.com/generation': '%s', 'scaler.example.com/unbound-claims': '%s'}}}
        """
            .formatted(generation, unbound));
    clock.advance(Duration.ofMinutes(1));
    expect(replicas, event);
  }

  @Test
  void anOverrideInFormat3IsContinued() {
    database.patch("{'metadata': {'annotations': {'scaler.example.com/overridden': 'true'}}}");
    fail();
    recover();
    expect(2, "ScalingResumed");
  }

  private void fail() {
    report("data-db-1", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(11));
  }

  private void recover() {
    database.removeDeletedClaims();
    report("data-db-1");
    clock.advance(Duration.ofMinutes(1));
  }

  private void expect(int replicas, String... events) {
    assertThat(database.replicas()).isEqualTo(replicas);
    assertThat(database.events()).containsExactlyInAnyOrder(events);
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
    fail();
    expect(2, "NotScalingDown");
  }

  @Test
  void anEphemeralPvcOfAnOlderRevisionWouldBeDeletedToo() {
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
    fail();
    expect(2, "NotScalingDown");
  }

  /** Creates a PVC that a finalizer keeps. */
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
                .build())
        .create();
  }

  private void share(String claim) {
    createClaim(claim);
    database.patch(
        "{'spec': {'template': {'spec': {'volumes': [{'name': 'shared', 'persistentVolumeClaim': {'claimName': '%s'}}]}}}}"
            .formatted(claim));
  }

  @Test
  void aSharedPvcStopsAndRestartsTheSet() {
    share("backups");
    report("backups", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(11));
    expect(0, "ScaledDown");
    report("backups");
    recover();
    expect(2, "ScaledDown", "ScaledUp");
  }

  @Test
  void aSharedPvcThatAClaimTemplateOverridesDoesNotCount() {
    createClaim("unused");
    database.patch(
        "{'spec': {'template': {'spec': {'volumes': [{'name': 'data', 'persistentVolumeClaim': {'claimName': 'unused'}}]}}}}");
    report("unused", INACCESSIBLE);
    clock.advance(Duration.ofMinutes(11));
    expect(2);
  }

  @Test
  void aSharedPvcThatIsTerminatingIsNotReleased() {
    share("backups");
    database.claim("backups").delete();
    fail();
    expect(2, "NotScalingDown");
  }

  @ParameterizedTest
  @CsvSource({"true, 2, NotScalingDown", "false, 0, ScaledDown"})
  void norIsOneThatOnlyAPodOfAnOlderRevisionUses(boolean isOfTheSet, int replicas, String event) {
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
    fail();
    expect(replicas, event);
  }

  @ParameterizedTest
  @CsvSource({"false, 3, ScaledUp", "true, 0, NotScalingUp"})
  void aSetThatLackedAPvcNeedsOnlyThoseThatItHad(boolean losesOne, int replicas, String event) {
    database.scale(3);
    fail();
    if (losesOne) {
      createClaim("data-db-2");
      database.claim("data-db-0").delete();
    }
    recover();
    expect(replicas, "ScaledDown", event);
  }

  @Test
  void itNeverRestartsWithoutAPvc() {
    fail();
    database.claim("data-db-0").delete();
    recover();
    expect(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void itNeverRestartsOnATerminatingPvc() {
    fail();
    database.claim("data-db-0").delete();
    report("data-db-1");
    clock.advance(Duration.ofMinutes(1));
    expect(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void itNeverRestartsOnAPvcThatNoLongerHasItsVolume() {
    database
        .claim("data-db-0")
        .editStatus(claim -> claim.edit().editStatus().withPhase("Bound").endStatus().build());
    fail();
    database.claim("data-db-0").delete();
    database.claim("data-db-1").delete();
    database.createClaims();
    recover();
    expect(0, "ScaledDown", "NotScalingUp");
  }

  @Test
  void aUserWhoStartsTheSetWinsUntilTheNextFailure() {
    fail();
    database.scale(2);
    fail();
    expect(2, "ScaledDown", "ScalingOverridden");
    recover();
    fail();
    expect(0, "ScaledDown", "ScalingOverridden", "ScalingResumed", "ScaledDown");
  }

  @Test
  void soDoesAUserWhoStoppedItToo() {
    database.scale(0);
    fail();
    database.scale(2);
    fail();
    expect(2, "ScalingOverridden");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aUserWhoStartsAndStopsTheSetWins(int minutesBetween) {
    fail();
    database.scale(1);
    clock.advance(Duration.ofMinutes(minutesBetween));
    database.scale(0);
    recover();
    assertThat(database.replicas()).isZero();
  }

  @Test
  void anotherChangeOfTheSpecIsNoScaling() {
    fail();
    database.patch("{'spec': {'minReadySeconds': 5}}");
    recover();
    expect(2, "ScaledDown", "SpecChanged", "ScaledUp");
  }

  @Test
  void ordinalsMayStartElsewhere() {
    database.patch("{'spec': {'replicas': 1, 'ordinals': {'start': 1}}}");
    fail();
    recover();
    expect(1, "ScaledDown", "ScaledUp");
  }

  @Test
  void aSetWithOnlyTheReplicasAnnotationIsRestarted() {
    database.patch(
        "{'metadata': {'annotations': {'scaler.example.com/replicas': '1'}}, 'spec': {'replicas': 0}}");
    database
        .claim("data-db-0")
        .editStatus(claim -> claim.edit().editStatus().withPhase("Bound").endStatus().build());
    recover();
    expect(1, "ScaledUp");
  }

  @ParameterizedTest
  @ValueSource(strings = {"two", "0"})
  void anInvalidReplicasAnnotationBlocksTheRestart(String replicas) {
    database.patch(
        "{'metadata': {'annotations': {'scaler.example.com/replicas': '%s'}}, 'spec': {'replicas': 0}}"
            .formatted(replicas));
    recover();
    expect(0, "NotScalingUp");
  }

  @Test
  void aDryRunOnlyEmitsEvents() {
    scheduler.shutdown();
    loops.add(Scaler.start(client, clock, clock.scheduler(), true));
    fail();
    expect(2, "DryRun");
  }
}

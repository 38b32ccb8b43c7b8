package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.WITHOUT_HEARTBEAT;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** When a replacement begins. Each test moves the clock and calls the reconciler itself. */
class SafetyChecksTest {

  private static final Duration RESYNC = Duration.ofMinutes(1);

  private final ManualClock clock = new ManualClock(Instant.parse("2026-12-01T12:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final KubernetesClient client = Clients.withoutRetries(server);
  private final Database database = new Database(client);
  private HealthWatcher health;
  private Remediator remediator;

  @AfterEach
  void stop() {
    health.close();
    client.close();
    server.close();
  }

  @Test
  void aVolumeIsReplacedOnceItHasFailedForReplaceAfter() throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");

    clock.advance(Duration.ofMinutes(4).plusSeconds(59));
    reconcile("db-0");
    assertThat(database.eventReasons()).isEmpty();

    clock.advance(Duration.ofSeconds(1));
    reconcile("db-0");
    assertThat(database.eventReasons()).containsExactly("ReplacingVolume");
  }

  @ParameterizedTest
  @CsvSource({
    // flags, settle time in seconds
    "--act, 600",
    "--act --settle-time=30m, 1800"
  })
  void noVolumeIsReplacedDuringTheSettleTimeAfterAStart(String flags, int seconds)
      throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    database.start("db-1", Map.of()); // It may just have recovered from an outage.
    clock.advance(Duration.ofHours(1));
    startRemediator((flags + " " + WITHOUT_HEARTBEAT).split(" "));
    reconcile("db-0");

    clock.advance(Duration.ofSeconds(seconds - 1));
    reconcile("db-0");
    assertThat(database.eventReasons()).doesNotContain("ReplacingVolume");

    clock.advance(Duration.ofSeconds(1));
    reconcile("db-0");
    assertThat(database.eventReasons()).contains("ReplacingVolume");
  }

  @Test
  void aLongWaitEndsAtTheNextResync() throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");
    assertThat(reconcile("db-0")).isEqualTo(RESYNC);

    clock.advance(Duration.ofMinutes(4).plusSeconds(50));
    assertThat(reconcile("db-0")).as("the rest of replace-after").isEqualTo(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @CsvSource({
    // status, replace-on, is replaced
    "DATA_LOSS,    ,         false",
    "DEGRADED,     ,         false",
    "DATA_LOSS,    Degraded, false",
    "DEGRADED,     DataLoss, false",
    "DATA_LOSS,    DataLoss, true",
    "DEGRADED,     Degraded, true",
    "INACCESSIBLE, DataLoss, true"
  })
  void aStatusOtherThanInaccessibleCountsOnlyIfReplaceOnNamesIt(
      VolumeHealthStatusType status, String replaceOn, boolean isReplaced) throws Exception {
    startFailedDatabase("db-0", CONSENT, status);
    if (replaceOn != null) {
      database.annotate("db-0", Map.of(Remediator.REPLACE_ON, replaceOn));
    }
    clock.advance(Duration.ofHours(1));
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");

    reconcile("db-0");
    assertThat(database.eventReasons().contains("ReplacingVolume")).isEqualTo(isReplaced);
  }

  @ParameterizedTest
  @CsvSource({
    // flags, reason of the Event
    "--dry-run, DryRun",
    "--dry-run --heartbeat-namespace=storage, NotReplacingVolume",
    "--act --heartbeat-namespace=storage, NotReplacingVolume",
    "--act --trust-without-heartbeat=other.example.com, NotReplacingVolume"
  })
  void aDryRunOrAMissingHeartbeatChangesNoPv(String flags, String event) throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    clock.advance(Duration.ofHours(1));
    startRemediator((flags + " --settle-time=0s").split(" "));
    server.clearRequests();

    reconcile("db-0");
    assertThat(database.eventReasons()).containsExactly(event);
    assertThat(server.requestCount("update", "persistentvolumes", "")).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    // replicas, replace-only-copy, reason of the last Event
    "2, false, ReplacingVolume",
    "1, false, NotReplacingVolume",
    "1, true,  ReplacingVolume"
  })
  void aConfirmedFailureOfTheOnlyReplicaNeedsItsOwnConsent(
      int replicas, boolean allowsOnlyCopy, String event) throws Exception {
    var cluster = FakeCluster.on(server).runStatefulSets().bindNewClaims().readyNewPods();
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
         "spec": {"replicas": %s, "volumeClaimTemplates": [{
           "metadata": {"name": "data", "annotations":
             {"csihealth.github.io/replace-after": "0s", "csihealth.github.io/replace-only-copy": "%s"}},
           "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}}
        """
            .formatted(replicas, allowsOnlyCopy));
    cluster.sync().sync().sync();
    clock.advance(Duration.ofHours(1));
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "Offline");
    startRemediator("--act", "--heartbeat-namespace=storage", "--settle-time=0s");

    reconcile("db-0");
    clock.advance(Duration.ofMinutes(2)); // The monitor polls, and renews its heartbeat.
    cluster.sync();
    reconcile("db-0");
    assertThat(database.eventReasons()).endsWith(event);
    assertThat(database.hasEventSaying("annotation csihealth.github.io/replace-only-copy"))
        .isEqualTo(event.equals("NotReplacingVolume"));
  }

  @Test
  void theVolumeOfAPodWithoutAnOwnerIsAnOnlyCopy() throws Exception {
    startFailedDatabase("db-0", Map.of(Remediator.REPLACE_AFTER, "5m"), INACCESSIBLE);
    clock.advance(Duration.ofHours(1));
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");

    reconcile("db-0");
    assertThat(database.eventReasons()).containsExactly("NotReplacingVolume");
    assertThat(database.hasEventSaying("annotation csihealth.github.io/replace-only-copy"))
        .isTrue();
  }

  @Test
  void aReplacementDoesNotBeginWithoutItsEvent() throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    clock.advance(Duration.ofHours(1));
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");
    server.clearRequests();
    server.failNext(1, ApiRequest.matching("create", "events", ""), Fault.status(400, "Denied"));

    reconcile("db-0");
    assertThat(server.requestCount("update", "persistentvolumes", "")).isZero();

    reconcile("db-0");
    assertThat(server.requestCount("update", "persistentvolumes", "")).isOne();
  }

  @Test
  void consentThatWasWithdrawnDuringTheCheckDoesNotCount() throws Exception {
    startFailedDatabase("db-0", CONSENT, INACCESSIBLE);
    Claim before = server.claim("shop", "data-db-0");
    database.annotate("db-0", Map.of(Remediator.REPLACE_AFTER, "24h"));
    clock.advance(Duration.ofHours(1));
    startRemediator("--act", WITHOUT_HEARTBEAT, "--settle-time=0s");

    Decision decision =
        new Preflight(
                health, new Events(client, /* isDryRun= */ false), /* requiresHeartbeat= */ false)
            .check(before);
    assertThat(decision.reason()).isEqualTo(Decision.Reason.INCOMPLETE_VIEW);
    assertThat(decision.message()).isEqualTo("The PVC has changed");
    assertThat(decision.needsAttention()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"shop,", ", data-db-0"})
  void aPvWhoseClaimRefLacksAFieldIsIgnored(String namespace, String name) throws Exception {
    startRemediator("--act", WITHOUT_HEARTBEAT);
    PersistentVolume volume =
        new PersistentVolumeBuilder()
            .withNewMetadata()
            .withName("reserved")
            .endMetadata()
            .withNewSpec()
            .withNewClaimRef()
            .withNamespace(namespace)
            .withName(name)
            .endClaimRef()
            .endSpec()
            .build();
    assertThat(remediator.reconcile(volume)).isEqualTo(RESYNC);
  }

  private void startFailedDatabase(
      String name, Map<String, String> annotations, VolumeHealthStatusType status) {
    database.start(name, annotations);
    server.setHealth(
        "shop",
        "data-" + name,
        clock.instant(),
        new VolumeHealthCondition(status, "DiskFailure", ""));
  }

  private void startRemediator(String... arguments) throws Exception {
    Flags flags = Flags.parse(arguments);
    health = flags.watcher(client).clock(clock).start();
    remediator = Remediator.of(client, health, flags, RESYNC);
  }

  /** Returns the delay until the next reconciliation. */
  private Duration reconcile(String name) {
    return remediator.reconcile(database.volume(database.volumeName(name)));
  }
}

package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.HOUR;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The running remediator replaces a failed volume, if its PVC has opted in and that is safe. */
@Timeout(600)
@Tag("slow")
class RemediatorTest {

  private static final Predicate<ApiRequest> EVICTION =
      ApiRequest.matching("create", "pods", "eviction");

  @AutoClose private final RemediatorFixture remediator = new RemediatorFixture();
  private final InMemoryApiServer server = remediator.server();
  private final Database database = remediator.database();

  @Test
  void anInaccessibleVolumeIsReplaced() {
    database.start("db-0", CONSENT);
    var old = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    remediator.startActing();
    remediator.awaitReplacementOf(old);
    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("delete"))
        .hasSize(1)
        .allMatch(request -> request.body().contains("\"preconditions\":{\"resourceVersion\""));
  }

  /**
   * Clusters hold the annotations of this test and the next, which are in format 3, so never change
   * them.
   */
  @Test
  void aReplacementInFormat3IsFinished() {
    database.start("db-0", CONSENT);
    var old = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    remediator.retainAndAnnotateVolume(
        old,
        Map.of(
            "csihealth.github.io/replaced-since",
            "2026-01-02T03:04:05.123456789Z",
            "csihealth.github.io/claim",
            """
            {"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"annotations":\
            {"csihealth.github.io/replace-after":"5m"},"labels":{"app":"db"},"name":"data-db-0",\
            "namespace":"shop"},"spec":{"accessModes":["ReadWriteOnce"],"resources":\
            {"requests":{"storage":"1Gi"}},"storageClassName":"local"}}\
            """));
    remediator.startActing();
    remediator.awaitEvent("VolumeReplaced");
    assertThat(database.eventReasons())
        .containsExactly("DeletingClaim", "DeletingPod", "CreatingClaim", "VolumeReplaced");
    var recreated = database.claim("db-0");
    assertThat(recreated.getMetadata().getUid()).isNotEqualTo(old.getMetadata().getUid());
    assertThat(recreated.getMetadata().getLabels()).isEqualTo(old.getMetadata().getLabels());
    assertThat(recreated.getSpec().getResources()).isEqualTo(old.getSpec().getResources());
  }

  @Test
  void aWaitForReadinessInFormat3IsContinued() {
    database.start("db-0", CONSENT);
    remediator.retainAndAnnotateVolume(
        database.claim("db-0"), Map.of("csihealth.github.io/awaiting-ready", "true"));
    // Both annotations of format 3 must be accepted. With replace-on, Inaccessible still counts.
    database.start(
        "db-1",
        Map.of(
            "csihealth.github.io/replace-after", "5m",
            "csihealth.github.io/replace-on", "Degraded"));
    database.annotate("db-1", Map.of(Remediator.REPLACE_ONLY_COPY, "true")); // It has no replica.
    database.failDisk("db-1", HOUR);
    remediator.startActing();
    database.runClusterUntil(() -> !database.eventReasons().isEmpty());
    assertThat(database.hasEventSaying("PVC data-db-0 was replaced and has no Ready pod yet"))
        .isTrue();
    assertThat(database.eventReasons()).containsOnly("NotReplacingVolume");
  }

  @Test
  void aStalledReplacementAndTheLossOfItsVolumeAreEvents() {
    database.start("db-0", CONSENT);
    var claim = database.claim("db-0");
    remediator.retainAndAnnotateVolume(
        claim,
        Map.of(
            "csihealth.github.io/awaiting-ready",
            "true",
            "csihealth.github.io/waiting-since",
            Instant.now().minus(HOUR).toString()));
    remediator.startActing();
    database.runClusterUntil(() -> database.hasEventSaying("No progress for 10 minutes"));
    server.delete("persistentvolumes", "", claim.getSpec().getVolumeName());
    database.runClusterUntil(() -> database.hasEventSaying("was deleted during its replacement"));
    assertThat(database.eventReasons()).containsExactly("ReplacementBlocked", "ReplacementBlocked");
  }

  @Test
  void aDryRunOnlyEmitsAnEvent() {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    server.clearRequests();
    remediator.startDryRun();
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons()).containsExactly("DryRun");
    assertThat(server.requests())
        .filteredOn(RemediatorTest::isRemediatorWrite)
        .allMatch(request -> request.resource().equals("events"));
  }

  @Test
  void aPvcWithoutConsentIsLeftAlone() {
    database.start("db-0", Map.of());
    database.failDisk("db-0", HOUR);
    remediator.addPvcThatKeepsCausingEvents("db-1");
    remediator.startActing();
    remediator.awaitEventAttempts(5);
    assertThat(database.eventReasons())
        .as("only that of db-1")
        .containsExactly("InvalidAnnotation");
  }

  @Test
  void aPvcWithoutConsentInAnotherNamespaceShowsAnOutage() {
    server.boundClaim("bank", "data", Database.DRIVER, "disk");
    server.setHealth(
        "bank", "data", Instant.now(), new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
    assertReplacementIsBlocked("backend outage");
  }

  @ParameterizedTest
  @CsvSource({
    // status code of the eviction, text in the Event
    "429, would reject",
    "403, rbac.yaml",
    "500, safety check failed"
  })
  void anEvictionIsTriedBeforeAnythingChanges(int code, String message) {
    server.failNext(Integer.MAX_VALUE, EVICTION, Fault.status(code, "Rejected"));
    assertReplacementIsBlocked(message);
  }

  @Test
  void anInvalidDurationIsNoConsent() {
    database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "soon"));
    database.failDisk("db-0", HOUR);
    remediator.startActing();
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons()).containsExactly("InvalidAnnotation");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Unknown", "degraded", ""})
  void aStatusThatIsNotKnownIsNoConsent(String status) {
    database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ON, status));
    database.failDisk("db-0", HOUR);
    remediator.startActing();
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons()).containsExactly("InvalidAnnotation");
  }

  @Test
  void nothingIsDoneBeforeTheLimit() {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", Duration.ZERO);
    remediator.addPvcThatKeepsCausingEvents("db-1");
    Instant limit = database.failureTime("db-0").plus(Duration.ofMinutes(5)); // As in CONSENT.
    var clock = new ManualClock(limit.minusSeconds(1));
    remediator.startActing(clock);
    remediator.awaitEventAttempts(5);
    assertThat(database.eventReasons("data-db-0")).isEmpty();

    clock.advance(Duration.ofSeconds(1));
    database.runClusterUntil(() -> !database.eventReasons("data-db-0").isEmpty());
    assertThat(database.eventReasons("data-db-0")).first().isEqualTo("ReplacingVolume");
  }

  @Test
  void oneVolumeIsReplacedAtATime() {
    database.start("db-0", CONSENT);
    database.start(
        "db-1", Map.of(Remediator.REPLACE_AFTER, "0s", Remediator.REPLACE_ONLY_COPY, "true"));
    database.failDisk("db-0", HOUR);
    // The first replacement is stuck at creating the new PVC.
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "persistentvolumeclaims", ""),
        Fault.cut());
    remediator.startActing();
    remediator.awaitEvent("CreatingClaim");
    database.failDisk("db-1", HOUR);
    remediator.awaitEventAttempts(10);
    assertThat(database.eventReasons()).containsOnlyOnce("ReplacingVolume");

    // Then it waits for a Ready pod, also after a restart of the remediator.
    server.clearFaults();
    database.runClusterUntil(() -> database.hasEventSaying("no Ready pod yet"));
    remediator.stop();
    remediator.startActing();
    database.startPod("db-0");
    remediator.awaitEventAttempts(5);
    assertThat(database.eventReasons()).containsOnlyOnce("ReplacingVolume");

    remediator.markPodReady("db-0");
    database.runClusterUntil(() -> !database.hasPod("db-1"));
  }

  @Test
  void aRecoveryThatTheWatchMissedCounts() {
    database.start("db-0", Map.of());
    database.failDisk("db-0", HOUR);
    remediator.addPvcThatKeepsCausingEvents("db-1");
    remediator.startActing();
    remediator.awaitEventAttempts(1);

    // While the watch is down, the old fault clears and a new one begins.
    var watch = ApiRequest.matching("watch", "persistentvolumeclaims", "");
    server.failNext(Integer.MAX_VALUE, watch, Fault.cut());
    server.closeWatches();
    database.repairDisk("db-0");
    database.failDisk("db-0", "PathDown", Duration.ZERO);
    database.annotate("db-0", CONSENT);
    server.expireWatches();
    server.clearFaults();

    // The Event about this PVC shows that the remediator has listed the PVCs again.
    remediator.addPvcThatKeepsCausingEvents("db-2");
    database.runClusterUntil(() -> database.eventReasons().size() > 1);
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons())
        .as("only those of db-1 and db-2")
        .containsExactly("InvalidAnnotation", "InvalidAnnotation");
  }

  @Test
  void aVolumeThatRecoversInTimeIsKept() {
    database.start("db-0", CONSENT);
    var claim = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    server.failNext(
        Integer.MAX_VALUE, ApiRequest.matching("delete", ApiRequest.ANY, ""), Fault.cut());
    remediator.startActing();
    remediator.awaitEvent("DeletingClaim");
    database.repairDisk("db-0");
    server.clearFaults();
    remediator.awaitEvent("KeepingVolume");
    database.runClusterUntil(
        () -> !remediator.hasReplacementRecord(claim.getSpec().getVolumeName()));
    assertThat(database.hasPod("db-0")).isTrue();
    assertThat(database.claim("db-0").getMetadata().getUid())
        .isEqualTo(claim.getMetadata().getUid());
  }

  /**
   * Fails the disk of db-0 and starts the remediator, which must only emit an Event with this text.
   */
  private void assertReplacementIsBlocked(String message) {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    remediator.startActing();
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons()).containsExactly("NotReplacingVolume");
    assertThat(database.hasEventSaying(message)).isTrue();
    assertThat(database.hasPod("db-0")).isTrue();
  }

  /** Whether a request is one of the writes that the remediator can make. */
  private static boolean isRemediatorWrite(ApiRequest request) {
    return ApiRequest.matching("create", "events", "")
        .or(ApiRequest.matching("create", "persistentvolumeclaims", ""))
        .or(ApiRequest.matching("update", "persistentvolumes", ""))
        .or(ApiRequest.matching("delete", ApiRequest.ANY, ""))
        .or(EVICTION.and(eviction -> !eviction.query().contains("dryRun=All")))
        .test(request);
  }
}

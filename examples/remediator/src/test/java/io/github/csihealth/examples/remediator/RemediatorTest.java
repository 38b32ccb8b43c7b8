package io.github.csihealth.examples.remediator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
@Tag("slow")
class RemediatorTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Map<String, String> CONSENT = Map.of(Remediator.REPLACE_AFTER, "5m");
  private static final Map<String, String> CONSENT_TO_DEGRADED =
      Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ON, "Degraded");

  private static final Predicate<ApiRequest> EVICTION =
      ApiRequest.matching("create", "pods", "eviction");

  /** PVCs are a day old, so that they can have been unhealthy for an hour. */
  private final InMemoryApiServer server =
      InMemoryApiServer.start(() -> Instant.now().minus(Duration.ofDays(1)));

  private final KubernetesClient client = RunningRemediator.clientOf(server);
  private final Database database = new Database(client);
  private RunningRemediator operator;

  private void startRemediator(boolean isDryRun) {
    String mode = isDryRun ? "--dry-run" : "--act";
    operator = RunningRemediator.start(server, Duration.ofMillis(20), mode, "--settle-time=0s");
  }

  @AfterEach
  void stop() {
    operator.stop();
    client.close();
    server.close();
  }

  @Test
  void anInaccessibleVolumeIsReplaced() throws Exception {
    database.start("db-0", CONSENT);
    var old = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    startRemediator(false);
    database.await(() -> database.events().contains("VolumeReplaced"));
    expectReplacement(old);
    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("delete"))
        .hasSize(1)
        .allMatch(request -> request.body().contains("\"preconditions\":{\"resourceVersion\""));
  }

  @Test
  void anAnnotationOfVsphereCountsAndDoesNotReachTheNextVolume() throws Exception {
    database.start("db-0", CONSENT);
    database.annotate(
        "db-0",
        Map.of(
            "volumehealth.storage.kubernetes.io/health",
            "inaccessible",
            "volumehealth.storage.kubernetes.io/health-timestamp",
            DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss 'UTC' yyyy", Locale.ROOT)
                .format(Instant.now().minus(HOUR).atOffset(ZoneOffset.UTC))));
    expectReplacementWithoutOldHealth("VSPHERE");
  }

  @Test
  void anAnnotationOfThisLibraryCountsToo() throws Exception {
    database.start("db-0", CONSENT);
    var health =
        new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", "")),
            Instant.now().minus(HOUR));
    String uid = database.claim("db-0").getMetadata().getUid();
    database.annotate("db-0", HealthAnnotation.of(health, uid));
    expectReplacementWithoutOldHealth("ANNOTATION");
  }

  @Test
  void whatNodesSayCountsWithConsentToDegraded() throws Exception {
    database.start("db-0", CONSENT_TO_DEGRADED);
    database.annotate("db-0", saidBy("node-1", "unhealthy", HOUR));
    database.annotate("db-0", saidBy("node-2", "unhealthy", HOUR));
    expectReplacementWithoutOldHealth("on the nodes [node-");
  }

  /**
   * Expects a replacement.
   *
   * @param place where the old health was, which people are told
   */
  private void expectReplacementWithoutOldHealth(String place) throws InterruptedException {
    var old = database.claim("db-0");
    startRemediator(false);
    database.await(() -> database.events().contains("VolumeReplaced"));
    expectReplacement(old);
    assertThat(database.claim("db-0").getMetadata().getAnnotations().keySet())
        .noneMatch(name -> name.contains("volumehealth") || name.contains("/health"));
    assertThat(client.v1().events().inAnyNamespace().list().getItems())
        .anyMatch(
            event ->
                event.getReason().equals("ReplacingVolume") && event.getMessage().contains(place));
  }

  /** As csi-addons stores it. */
  private static Map<String, String> saidBy(String node, String state, Duration time) {
    return Map.of(
        "csiaddons.openshift.io/volumehealth.uid-of-" + node,
        "{\"state\": \"%s\", \"since\": \"%s\", \"lastChecked\": \"%s\", \"node\": \"%s\"}"
            .formatted(state, Instant.now().minus(time), Instant.now(), node));
  }

  @Test
  void whatNodesSayNeedsConsentAndTimeAndAgreement() throws Exception {
    database.start("without-consent", CONSENT);
    database.annotate("without-consent", saidBy("node-1", "unhealthy", HOUR));
    database.start("too-early", CONSENT_TO_DEGRADED);
    database.annotate("too-early", saidBy("node-1", "unhealthy", Duration.ZERO));
    database.start("works-on-node-2", CONSENT_TO_DEGRADED);
    database.annotate("works-on-node-2", saidBy("node-1", "unhealthy", HOUR));
    database.annotate("works-on-node-2", saidBy("node-2", "healthy", HOUR));
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    expectReplacementWithoutOldHealth("STATUS");
    assertThat(database.events()).containsOnlyOnce("ReplacingVolume");
  }

  @Test
  void whatNodesSayOfOtherClaimsCanShowAnOutage() throws Exception {
    database.start("db-0", CONSENT_TO_DEGRADED);
    database.annotate("db-0", saidBy("node-1", "unhealthy", HOUR));
    database.start("db-1", CONSENT);
    database.annotate("db-1", saidBy("node-1", "unhealthy", Duration.ZERO));
    startRemediator(false);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("NotReplacingVolume");
  }

  /** Everything else is written by the test. */
  private static boolean isByRemediator(ApiRequest request) {
    return ApiRequest.matching("create", "events", "")
        .or(ApiRequest.matching("create", "persistentvolumeclaims", ""))
        .or(ApiRequest.matching("update", "persistentvolumes", ""))
        .or(ApiRequest.matching("delete", ApiRequest.ANY, ""))
        .or(EVICTION.and(eviction -> !eviction.query().contains("dryRun=All")))
        .test(request);
  }

  /** Clusters hold these annotations of commit 0b0a909, so never change them. */
  @Test
  void aReplacementInFormat3IsFinished() throws Exception {
    database.start("db-0", Map.of("csihealth.github.io/replace-after", "5m"));
    var old = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    annotateVolume(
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
    startRemediator(false);
    database.await(() -> database.events().contains("VolumeReplaced"));
    assertThat(database.events())
        .containsExactly("DeletingClaim", "DeletingPod", "CreatingClaim", "VolumeReplaced");
    var anew = database.claim("db-0");
    assertThat(anew.getMetadata().getUid()).isNotEqualTo(old.getMetadata().getUid());
    assertThat(anew.getMetadata().getLabels()).isEqualTo(old.getMetadata().getLabels());
    assertThat(anew.getSpec().getResources()).isEqualTo(old.getSpec().getResources());
  }

  @Test
  void aWaitForReadinessInFormat3IsContinued() throws Exception {
    database.start("db-0", CONSENT);
    annotateVolume(database.claim("db-0"), Map.of("csihealth.github.io/awaiting-ready", "true"));
    database.start(
        "db-1",
        Map.of(
            "csihealth.github.io/replace-after", "5m",
            "csihealth.github.io/replace-on", "Degraded"));
    database.failDisk("db-1", HOUR);
    startRemediator(false);
    database.await(() -> !database.events().isEmpty());
    assertThat(database.hasEvent("PVC data-db-0 was replaced and has no Ready pod yet")).isTrue();
    assertThat(database.events()).containsOnly("NotReplacingVolume");
  }

  private void annotateVolume(PersistentVolumeClaim claim, Map<String, String> annotations) {
    var volume = database.volume(claim.getSpec().getVolumeName());
    volume.getMetadata().getAnnotations().putAll(annotations);
    volume.getSpec().setPersistentVolumeReclaimPolicy("Retain");
    client.resource(volume).update();
  }

  private void expectReplacement(PersistentVolumeClaim old) throws InterruptedException {
    String oldVolume = old.getSpec().getVolumeName();
    database.await(() -> !isMarked(oldVolume));
    assertThat(database.events(old.getMetadata().getName()))
        .containsExactly(
            "ReplacingVolume", "DeletingClaim", "DeletingPod", "CreatingClaim", "VolumeReplaced");
    assertThat(database.isRunning("db-0")).isFalse();
    database.await(() -> database.claim("db-0").getSpec().getVolumeName() != null);
    var anew = database.claim("db-0");
    assertThat(anew.getSpec().getVolumeName()).isNotEqualTo(oldVolume);
    assertThat(anew.getMetadata().getLabels()).isEqualTo(old.getMetadata().getLabels());
    assertThat(anew.getMetadata().getAnnotations()).containsAllEntriesOf(CONSENT);
    assertThat(anew.getSpec().getResources()).isEqualTo(old.getSpec().getResources());
    assertThat(database.volume(oldVolume).getSpec().getPersistentVolumeReclaimPolicy())
        .isEqualTo("Retain");
  }

  private boolean isMarked(String volume) {
    return database.volume(volume).getMetadata().getAnnotations().containsKey(Remediator.CLAIM);
  }

  /** The name of the annotation is no opt-in anywhere else in the recorded PVC. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"metadata\": {\"annotations\": {\"note\": \"no csihealth.github.io/replace-after\"}}}",
        "{\"metadata\": {\"labels\": {\"csihealth.github.io/replace-after\": \"5m\"}}}",
        "not JSON: csihealth.github.io/replace-after"
      })
  void theReplacementOfAnotherOperatorIsLeftToIt(String recordedClaim) throws Exception {
    database.start("db-0", Map.of());
    var claim = database.claim("db-0");
    annotateVolume(claim, Map.of(Remediator.CLAIM, recordedClaim));
    database.start("db-1", Map.of(Remediator.REPLACE_AFTER, "soon"));
    startRemediator(false);
    awaitLooks(5);
    assertThat(isMarked(claim.getSpec().getVolumeName())).isTrue();
  }

  @Test
  void aRepeatedReplacementOfAnotherOperatorIsLeftToIt() throws Exception {
    database.start("db-0", Map.of());
    annotateVolume(database.claim("db-0"), Map.of(Remediator.CLAIM, "{}"));
    server.create(
        """
        {"kind": "PersistentVolume", "metadata": {"name": "earlier", "annotations": {"csihealth.github.io/awaiting-ready": "true"}},
         "spec": {"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "1Gi"}, "csi": {"driver": "disk", "volumeHandle": "earlier"},
           "claimRef": {"namespace": "shop", "name": "data-db-0", "uid": "earlier"}}}
        """);
    server.delete("persistentvolumeclaims", "shop", "data-db-0");
    database.start("db-1", Map.of(Remediator.REPLACE_AFTER, "soon"));
    startRemediator(false);
    awaitLooks(5);
    assertThat(database.events()).containsExactly("InvalidAnnotation");
    assertThat(database.isRunning("db-0")).isTrue();
  }

  @Test
  void aStalledReplacementAndTheLossOfItsVolumeAreEvents() throws Exception {
    database.start("db-0", CONSENT);
    var claim = database.claim("db-0");
    annotateVolume(
        claim,
        Map.of(
            "csihealth.github.io/awaiting-ready",
            "true",
            "csihealth.github.io/waiting-since",
            Instant.now().minus(HOUR).toString()));
    startRemediator(false);
    database.await(() -> database.hasEvent("No progress for 10 minutes"));
    server.delete("persistentvolumes", "", claim.getSpec().getVolumeName());
    database.await(() -> database.hasEvent("was deleted during its replacement"));
    assertThat(database.events()).containsExactly("ReplacementBlocked", "ReplacementBlocked");
  }

  @ParameterizedTest
  @CsvSource({"404, namespace shop not found", "403, namespace shop is being terminated"})
  void theEventsOfADeletedNamespaceDoNotHoldUpAReplacement(int code, String message)
      throws Exception {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "events", ""),
        Fault.status(code, message));
    startRemediator(false);
    database.await(() -> !database.isRunning("db-0"));
  }

  @ParameterizedTest
  @CsvSource({"DeletingPod, 400", "CreatingClaim, 403", "VolumeReplaced, 422"})
  void aRejectedEventDoesNotStopAReplacementThatHasDeletedThePvc(String reason, int code)
      throws Exception {
    database.start("db-0", CONSENT);
    String volume = database.claim("db-0").getSpec().getVolumeName();
    database.failDisk("db-0", HOUR);
    failEvents(Integer.MAX_VALUE, reason, code);
    startRemediator(false);
    database.await(() -> attempts(reason) > 0 && !isMarked(volume));
    assertThat(database.events()).hasSize(4).doesNotContain(reason);
  }

  @Test
  void anEventIsRetriedAfterAServerError() throws Exception {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    failEvents(1, "CreatingClaim", 500);
    startRemediator(false);
    database.await(() -> database.events().contains("VolumeReplaced"));
    assertThat(database.events()).contains("CreatingClaim");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplacingVolume", "DeletingClaim"})
  void noPvcIsDeletedWithoutItsEvents(String reason) throws Exception {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    failEvents(Integer.MAX_VALUE, reason, 400);
    startRemediator(false);
    database.await(() -> attempts(reason) > 2 || attempts("DeletingPod") > 0);
    assertThat(server.requestCount("delete", "persistentvolumeclaims", "")).isZero();
  }

  private void failEvents(int times, String reason, int code) {
    server.failNext(times, eventWith(reason), Fault.status(code, "Denied"));
  }

  private long attempts(String reason) {
    return server.requests().stream().filter(eventWith(reason)).count();
  }

  private static Predicate<ApiRequest> eventWith(String reason) {
    return ApiRequest.matching("create", "events", "")
        .and(request -> request.body().contains('"' + reason + '"'));
  }

  @Test
  void aDryRunOnlyTellsWhatWouldBeDone() throws Exception {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    server.clearRequests();
    startRemediator(true);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("DryRun");
    assertThat(server.requests())
        .filteredOn(RemediatorTest::isByRemediator)
        .allMatch(request -> request.resource().equals("events"));
  }

  @Test
  void aClaimWithoutConsentIsLeftAlone() throws Exception {
    database.start("db-0", Map.of());
    database.failDisk("db-0", HOUR);
    database.start("db-1", Map.of(Remediator.REPLACE_AFTER, "soon"));
    startRemediator(false);
    awaitLooks(5);
    assertThat(database.events()).containsExactly("InvalidAnnotation");
  }

  @Test
  void aPvcWithoutConsentInAnotherNamespaceShowsAnOutage() throws Exception {
    server.boundClaim("bank", "data", Database.DRIVER, "disk");
    server.setHealth(
        "bank", "data", Instant.now(), new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
    expectBlocked("backend outage");
  }

  @ParameterizedTest
  @CsvSource({"429, would reject", "403, rbac.yaml", "500, safety check failed"})
  void anEvictionIsTriedBeforeAnythingChanges(int code, String message) throws Exception {
    server.failNext(Integer.MAX_VALUE, EVICTION, Fault.status(code, "Rejected"));
    expectBlocked(message);
  }

  @ParameterizedTest
  @CsvSource({"0, NotReplacingVolume", "1, ReplacingVolume"})
  void thePodOfAnotherOperatorNeedsAWorkingPeer(int peers, String event) throws Exception {
    for (int i = 0; i <= peers; i++) {
      database.start("db-" + i, CONSENT);
      var pod = client.pods().inNamespace("shop").withName("db-" + i);
      pod.edit(
          old ->
              old.edit()
                  .editMetadata()
                  .addNewOwnerReference()
                  .withApiVersion("example.com/v1")
                  .withKind("Cluster")
                  .withName("db")
                  .withUid("uid-db")
                  .endOwnerReference()
                  .endMetadata()
                  .build());
      server.patchStatus(
          "pods",
          "shop",
          "db-" + i,
          "{\"status\": {\"conditions\": [{\"type\": \"Ready\", \"status\": \"True\"}]}}");
    }
    // As with the RBAC of 0b0a909.
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "csinodes", ""),
        Fault.status(403, "Forbidden"));
    database.failDisk("db-0", HOUR);
    startRemediator(false);
    database.await(() -> !database.events().isEmpty());
    assertThat(database.events()).first().isEqualTo(event);
    server.clearFaults();
  }

  private void expectBlocked(String message) throws InterruptedException {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    startRemediator(false);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("NotReplacingVolume");
    assertThat(database.hasEvent(message)).isTrue();
    assertThat(database.isRunning("db-0")).isTrue();
  }

  @Test
  void aLimitThatIsNoTimeIsNoConsent() throws Exception {
    database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "soon"));
    database.failDisk("db-0", HOUR);
    startRemediator(false);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("InvalidAnnotation");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Unknown", "degraded", ""})
  void aStatusThatIsNotKnownIsNoConsent(String status) throws Exception {
    database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ON, status));
    database.failDisk("db-0", HOUR);
    startRemediator(false);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("InvalidAnnotation");
  }

  @Test
  void nothingIsDoneBeforeTheLimit() throws Exception {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", Duration.ZERO);
    database.start("db-1", Map.of(Remediator.REPLACE_AFTER, "soon")); // For awaitLooks.
    var clock = new ManualClock(database.failureTime("db-0").plusSeconds(299));
    operator =
        RunningRemediator.start(
            RunningRemediator.clientOf(server),
            clock,
            Duration.ofMillis(20),
            "--act",
            "--settle-time=0s");
    awaitLooks(5);
    assertThat(database.events("data-db-0")).isEmpty();

    clock.advance(Duration.ofSeconds(1));
    database.await(() -> !database.events("data-db-0").isEmpty());
    assertThat(database.events("data-db-0")).first().isEqualTo("ReplacingVolume");
  }

  @Test
  void oneVolumeIsReplacedAtATime() throws Exception {
    database.start("db-0", CONSENT);
    database.start("db-1", CONSENT);
    database.failDisk("db-0", HOUR);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "persistentvolumeclaims", ""),
        Fault.cut());
    startRemediator(false);
    database.await(() -> database.events().contains("CreatingClaim"));
    database.failDisk("db-1", HOUR);
    awaitLooks(10);
    assertThat(database.events()).containsOnlyOnce("ReplacingVolume");

    server.clearFaults();
    database.await(() -> database.hasEvent("no Ready pod yet"));
    operator.stop();
    startRemediator(false);
    database.startPod("db-0");
    awaitLooks(5);
    assertThat(database.events()).containsOnlyOnce("ReplacingVolume");

    server.patchStatus(
        "pods",
        "shop",
        "db-0",
        "{\"status\": {\"conditions\": [{\"type\": \"Ready\", \"status\": \"True\"}]}}");
    database.await(() -> !database.isRunning("db-1"));
  }

  @Test
  void aRecoveryThatTheWatchMissedCounts() throws Exception {
    database.start("db-0", Map.of());
    database.failDisk("db-0", HOUR);
    database.start("db-1", Map.of(Remediator.REPLACE_AFTER, "soon"));
    startRemediator(false);
    awaitLooks(1);
    var watch = ApiRequest.matching("watch", "persistentvolumeclaims", "");
    server.failNext(Integer.MAX_VALUE, watch, Fault.cut());
    server.closeWatches();
    database.repairDisk("db-0");
    database.failDisk("db-0", "PathDown", Duration.ZERO);
    database.annotate("db-0", CONSENT);
    server.expireWatches();
    server.clearFaults();
    database.start("db-2", Map.of(Remediator.REPLACE_AFTER, "soon"));
    database.await(() -> database.events().size() > 1);
    awaitLooks(3);
    assertThat(database.events()).containsExactly("InvalidAnnotation", "InvalidAnnotation");
  }

  @Test
  void aVolumeThatRecoversInTimeIsKept() throws Exception {
    database.start("db-0", CONSENT);
    var claim = database.claim("db-0");
    database.failDisk("db-0", HOUR);
    server.failNext(
        Integer.MAX_VALUE, ApiRequest.matching("delete", ApiRequest.ANY, ""), Fault.cut());
    startRemediator(false);
    database.await(() -> database.events().contains("DeletingClaim"));
    database.repairDisk("db-0");
    server.clearFaults();
    database.await(() -> database.events().contains("KeepingVolume"));
    database.await(() -> !isMarked(claim.getSpec().getVolumeName()));
    assertThat(database.isRunning("db-0")).isTrue();
    assertThat(database.claim("db-0").getMetadata().getUid())
        .isEqualTo(claim.getMetadata().getUid());
  }

  /** Each look at a claim that cannot go on publishes its Event again. */
  private void awaitLooks(int count) throws InterruptedException {
    long end = server.requestCount("create", "events", "") + count;
    database.await(() -> server.requestCount("create", "events", "") >= end);
  }
}

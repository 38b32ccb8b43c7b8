package io.github.csihealth.operator;

import static io.github.csihealth.compatibility.ShopObjects.STORED_AT;
import static io.github.csihealth.compatibility.ShopObjects.json;
import static io.github.csihealth.operator.ReplacementStep.Kind.ABANDONED;
import static io.github.csihealth.operator.ReplacementStep.Kind.CREATING_CLAIM;
import static io.github.csihealth.operator.ReplacementStep.Kind.DELETING_CLAIM;
import static io.github.csihealth.operator.ReplacementStep.Kind.EVICTING_POD;
import static io.github.csihealth.operator.ReplacementStep.Kind.FINISHED;
import static io.github.csihealth.operator.ReplacementStep.Kind.REPLACED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.HttpSender;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replacement that commit a35eed71, e18fcb60 or 315081a7 began is continued from each stage.
 * Clusters hold these fixtures, which are the metadata of the old PV, so never change one: add
 * another for a new format.
 */
class StoredReplacementTest {

  private static final String PENDING =
      """
      {"annotations": {
        "csihealth.github.io/claim": "{\\"apiVersion\\":\\"v1\\",\\"kind\\":\\"PersistentVolumeClaim\\",\
      \\"metadata\\":{\\"name\\":\\"data-db-0\\",\\"namespace\\":\\"shop\\",\\"labels\\":{\\"app\\":\\"db\\"},\
      \\"annotations\\":{}},\\"spec\\":{\\"volumeMode\\":\\"Filesystem\\",\\"accessModes\\":[\\"ReadWriteOnce\\"],\
      \\"resources\\":{\\"requests\\":{\\"storage\\":\\"1Gi\\"}}}}",
        "csihealth.github.io/replaced-since": "2026-01-02T03:04:05.123456789Z",
        "csihealth.github.io/deletion": "pending", "csihealth.github.io/workload": "StatefulSet/db"}}
      """;

  private static final String DELETING =
      """
      {"labels": {"csihealth.github.io/replaced": "true"},
       "annotations": {
        "csihealth.github.io/claim": "{\\"apiVersion\\":\\"v1\\",\\"kind\\":\\"PersistentVolumeClaim\\",\
      \\"metadata\\":{\\"name\\":\\"data-db-0\\",\\"namespace\\":\\"shop\\",\\"labels\\":{\\"app\\":\\"db\\"},\
      \\"annotations\\":{}},\\"spec\\":{\\"volumeMode\\":\\"Filesystem\\",\\"accessModes\\":[\\"ReadWriteOnce\\"],\
      \\"resources\\":{\\"requests\\":{\\"storage\\":\\"1Gi\\"}}}}",
        "csihealth.github.io/replaced-since": "2026-01-02T03:04:05.123456789Z",
        "csihealth.github.io/deletion": "requested-1006", "csihealth.github.io/workload": "StatefulSet/db"}}
      """;

  private static final String AWAITING_READY =
      """
      {"labels": {"csihealth.github.io/replaced": "true"},
       "annotations": {"csihealth.github.io/replaced-since": "2026-01-02T03:04:05.123456789Z",
        "csihealth.github.io/workload": "StatefulSet/db", "csihealth.github.io/awaiting-ready": "true"}}
      """;

  private static final String OVER =
      """
      {"labels": {"csihealth.github.io/replaced": "true"},
       "annotations": {"csihealth.github.io/replaced-since": "2026-01-02T03:04:05.123456789Z"}}
      """;

  /** What e18fcb60 adds at each stage. */
  private static final String WAITING =
      """
      {"annotations": {"csihealth.github.io/waiting-since": "2026-01-02T03:04:15.123456789Z"}}
      """;

  /** What e18fcb60 adds from the first eviction on. */
  private static final String EVICTED =
      """
      {"annotations": {"csihealth.github.io/evictions-left": "%s"}}
      """;

  /** What 315081a7 adds when a rejected deletion makes the replacement pending again. */
  private static final String REJECTED =
      """
      {"annotations": {"csihealth.github.io/deletion-rejected": "true",
        "csihealth.github.io/waiting-since": "2026-01-02T03:04:05.123456789Z"}}
      """;

  private static final String NEW_CLAIM =
      """
      {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "data-db-0", "labels": {"app": "db"}},
       "spec": {"volumeMode": "Filesystem", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
      """;

  private static final String NEW_POD =
      """
      {"kind": "Pod", "metadata": {"namespace": "shop", "name": "db-0", "ownerReferences": [
         {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "set-1", "controller": true}]},
       "spec": {"containers": [{"name": "db", "image": "db"}],
         "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-db-0"}}]}}
      """;

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String DATA = "data-db-0";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeCluster cluster = FakeCluster.on(server).bindNewClaims().readyNewPods();
  private Instant now = STORED_AT.plusSeconds(30);
  private Claim old;

  @BeforeEach
  void startDatabase() {
    server.create(NEW_CLAIM);
    server.create(NEW_POD);
    cluster.sync().sync();
    old = server.claim("shop", DATA);
  }

  @AfterEach
  void noVolumeIsDestroyed() {
    try (cluster) {
      assertThat(cluster.destroyedVolumes()).isEmpty();
    }
  }

  @Test
  void aPendingReplacementIsFinished() {
    store(PENDING);
    assertFinishedBy(DELETING_CLAIM, EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void aPendingReplacementIsAbandonedIfAnotherClientDeletedThePvc() {
    store(PENDING);
    server.delete(CLAIMS, "shop", DATA);

    assertThat(reconcileForTwoMinutes()).containsExactly(ABANDONED);
    assertThat(oldVolume().at("/metadata/annotations").toString()).doesNotContain("csihealth");
  }

  @Test
  void aDeletionThatWasRecordedButNotSentIsFinished() {
    store(DELETING);
    assertFinishedBy(DELETING_CLAIM, EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void thePodOfATerminatingPvcIsEvicted() {
    store(DELETING);
    server.delete(CLAIMS, "shop", DATA);
    assertFinishedBy(EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void aMissingPvcIsCreatedFromTheRecord() {
    store(DELETING);
    deleteClaimAndPod();
    assertFinishedBy(CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void aNewPvcThatIsNotRecordedYetIsAccepted() {
    store(DELETING);
    deleteClaimAndPod();
    server.create(NEW_CLAIM);
    assertFinishedBy(REPLACED, FINISHED);
  }

  @Test
  void aWaitForAReadyPodIsFinished() {
    store(AWAITING_READY);
    deleteClaimAndPod();
    server.create(NEW_CLAIM);
    assertFinishedBy(FINISHED);
  }

  @Test
  void aFinishedReplacementIsLeftAlone() {
    store(OVER);
    deleteClaimAndPod();
    server.create(NEW_CLAIM);
    assertFinishedBy(/* no steps */ );
  }

  @ParameterizedTest
  @ValueSource(strings = {PENDING, DELETING})
  void aReplacementWithARecordedWaitIsFinished(String stage) {
    store(stage);
    store(WAITING);
    assertFinishedBy(DELETING_CLAIM, EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void aWaitKeepsItsAgeAndItsDeadline() {
    store(AWAITING_READY);
    store(WAITING);
    deleteClaimAndPod();
    server.create(NEW_CLAIM);
    Instant since = Instant.parse("2026-01-02T03:04:15.123456789Z");

    // A wait counts as blocked after ten minutes.
    now = since.plusSeconds(599);
    assertThat(reconcile().kind()).isEqualTo(Kind.IN_PROGRESS);
    now = since.plusSeconds(600);
    assertThat(reconcile().kind()).isEqualTo(Kind.BLOCKED);
    assertThat(reconcile().since()).hasValue(since);
    assertFinishedBy(FINISHED);
  }

  @Test
  void theLastEvictionIsUsed() {
    storeEvictionsLeft(1);
    assertFinishedBy(EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void evictionsThatAreUsedUpDoNotStartAgain() {
    storeEvictionsLeft(0);
    assertThat(reconcileForTwoMinutes()).containsOnly(Kind.BLOCKED);
    assertThat(hasOldClaim()).isTrue();
  }

  @Test
  void aRejectedDeletionIsFinishedOnceItIsAllowed() {
    store(PENDING);
    store(REJECTED);
    assertFinishedBy(DELETING_CLAIM, EVICTING_POD, CREATING_CLAIM, REPLACED, FINISHED);
  }

  @Test
  void aDeletionThatIsStillRejectedIsRetriedWithoutWritingThePv() {
    store(PENDING);
    store(REJECTED);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("delete", CLAIMS, ""),
        Fault.status(403, "Forbidden"));
    JsonNode before = oldVolume();

    assertThat(reconcileForTwoMinutes()).containsOnly(Kind.FAILED);
    assertThat(oldVolume()).isEqualTo(before);
    assertThat(hasOldClaim()).isTrue();
  }

  private void storeEvictionsLeft(int evictions) {
    store(DELETING);
    store(WAITING);
    store(EVICTED.formatted(evictions));
    server.delete(CLAIMS, "shop", DATA);
  }

  /** Merges this into the metadata of the old PV, and retains the PV, as the release did. */
  private void store(String metadata) {
    String patch = "{\"metadata\": %s, \"spec\": {\"persistentVolumeReclaimPolicy\": \"Retain\"}}";
    server.patch("persistentvolumes", "", old.volumeName(), patch.formatted(metadata));
  }

  private void deleteClaimAndPod() {
    server.delete(CLAIMS, "shop", DATA);
    server.delete("pods", "shop", "db-0");
    cluster.sync().sync();
  }

  /** Reconciles, and asserts these steps, the final record on the old PV, and a new PVC. */
  private void assertFinishedBy(Kind... steps) {
    assertThat(reconcileForTwoMinutes()).containsExactly(steps);

    JsonNode metadata = oldVolume().path("metadata");
    assertThat(metadata.path("labels")).isEqualTo(json(OVER).path("labels"));
    assertThat(metadata.path("annotations").properties())
        .filteredOn(annotation -> annotation.getKey().startsWith("csihealth"))
        .containsExactlyElementsOf(json(OVER).path("annotations").properties());
    JsonNode successor = json(server.get(CLAIMS, "shop", DATA).orElseThrow());
    assertThat(successor.at("/spec/volumeName").asText()).isNotIn("", old.volumeName());
    assertThat(successor.at("/spec/resources")).isEqualTo(json(NEW_CLAIM).at("/spec/resources"));
    assertThat(successor.at("/metadata/labels")).isEqualTo(json(NEW_CLAIM).at("/metadata/labels"));
  }

  /**
   * Reconciles every ten seconds for two minutes, and returns the steps other than waits. Like a
   * StatefulSet, it recreates the pod when it can.
   */
  private List<Kind> reconcileForTwoMinutes() {
    var steps = new ArrayList<Kind>();
    for (int i = 0; i < 12; i++) {
      if (server.get("pods", "shop", "db-0").isEmpty()
          && currentClaim().isPresent()
          && !hasOldClaim()) {
        server.create(NEW_POD);
      }
      cluster.sync();
      now = now.plusSeconds(10);
      steps.add(reconcile().kind());
    }
    steps.removeAll(Set.of(Kind.WAITING, Kind.IN_PROGRESS));
    return steps;
  }

  private ReplacementStep reconcile() {
    var view = new ClusterView(Set.of(), Duration.ZERO);
    server
        .list("persistentvolumes")
        .forEach(volume -> view.observe(Resource.VOLUMES, json(volume), now));
    view.listEnded(Resource.VOLUMES, /* namespace= */ "", now);
    server.list(CLAIMS).forEach(claim -> view.observe(Resource.CLAIMS, json(claim), now));
    view.listEnded(Resource.CLAIMS, /* namespace= */ "", now);
    Decision.Reason reason = hasOldClaim() ? Decision.Reason.SAFE : Decision.Reason.NOT_FAILED;
    var decision = new Decision(reason, "Only the old volume has failed", Optional.empty());
    return ReplacementEngine.on(view)
        .recreatingClaims()
        .reconcile("shop", DATA, () -> decision, this::send, now);
  }

  private ApiAnswer send(Request request) throws IOException, InterruptedException {
    return new HttpSender(server.url())
        .send(request.method(), request.path(), "application/json", request.body());
  }

  private Optional<Claim> currentClaim() {
    return server.get(CLAIMS, "shop", DATA).map(Claim::parse);
  }

  private boolean hasOldClaim() {
    return currentClaim().filter(claim -> claim.uid().equals(old.uid())).isPresent();
  }

  private JsonNode oldVolume() {
    return json(server.get("persistentvolumes", "", old.volumeName()).orElseThrow());
  }
}

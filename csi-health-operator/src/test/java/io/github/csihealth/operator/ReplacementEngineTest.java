package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.SAFE;
import static io.github.csihealth.operator.ReplacementEngineFixture.decision;
import static io.github.csihealth.operator.Shop.STATEFUL_SET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementEngineFixture.Stage;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The steps of a replacement. Except in {@code runUntilReplaced}, the clock stands still, so the
 * engine skips its wait after it sets Retain.
 *
 * <p>A replacement keeps its <em>record</em> in annotations of the old PV. When it deletes the PVC,
 * it also gives that PV <em>the label</em> csihealth.github.io/replaced, by which users find it.
 * The PV has no other label.
 */
class ReplacementEngineTest {
  /** More requests than a replacement sends. */
  private static final int REQUESTS = 55;

  /** The five steps up to REPLACED, and the one that finishes once a pod is Ready. */
  private static final int STEPS_OF_A_REPLACEMENT = 6;

  /** A sender for steps that must need no request: none would get a response. */
  private static final Sender UNREACHABLE = request -> null;

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  static IntStream requests() {
    return IntStream.range(0, REQUESTS);
  }

  private JsonNode labelsOfOldVolume() {
    return fixture.volumeMetadata().path("labels");
  }

  // The ordinary course

  @Test
  void theOldVolumeIsKeptAndTheNewPvcIsACopy() {
    shop.set(
        CLAIMS,
        DATA,
        "/metadata",
        "{'labels': {'a': 'b'}, 'finalizers': ['x'], 'annotations': {'c': 'd', 'volume.kubernetes.io/selected-node': 'n'}}");
    shop.set(CLAIMS, DATA, "/spec", "{'storageClassName': 'local'}");
    fixture.runUntilReplaced();
    JsonNode successor = api.lastCreatedClaim();
    assertThat(successor.at("/metadata/labels")).isEqualTo(Shop.json("{'a': 'b'}"));
    assertThat(successor.at("/metadata/annotations")).isEqualTo(Shop.json("{'c': 'd'}"));
    assertThat(successor.path("metadata").has("finalizers")).isFalse();
    assertThat(successor.at("/spec/storageClassName").asText()).isEqualTo("local");

    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "Ready pod");
    shop.putPod("db-0", STATEFUL_SET, DATA);
    fixture.step(Kind.FINISHED);
    fixture.assertReplacedOnce();
    assertThat(fixture.volumeMetadata().path("annotations").fieldNames())
        .toIterable()
        .containsExactly("pv.kubernetes.io/provisioned-by", "csihealth.github.io/replaced-since");
    assertThat(fixture.reconcile(UNREACHABLE).reason())
        .as("once it is finished")
        .isEqualTo(Reason.NOT_FAILED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "csihealth.github.io/health",
        "csihealth.github.io/health-claim-uid",
        "volumehealth.storage.kubernetes.io/health",
        "csiaddons.openshift.io/volumehealth.n1",
        "pv.kubernetes.io/bind-completed",
        "pv.kubernetes.io/bound-by-controller"
      })
  void theNewPvcHasNeitherTheHealthNorTheBindingOfTheOldVolume(String annotation) {
    shop.set(CLAIMS, DATA, "/metadata", "{'annotations': {'c': 'd', '%s': 'x'}}", annotation);
    fixture.runUntilReplaced();
    assertThat(api.lastCreatedClaim().at("/metadata/annotations"))
        .isEqualTo(Shop.json("{'c': 'd'}"));
  }

  @Test
  void byDefaultTheOwnerCreatesThePvc() {
    fixture.letTheOwnerRecreateClaims();
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    fixture.step(DATA, Kind.IN_PROGRESS, Reason.SAFE, "recreatingClaims");
    shop.addClaim("shop", DATA);
    fixture.step(Kind.REPLACED);
    // Without the new PVC, there is no pod left to wait for.
    shop.remove(CLAIMS, DATA);
    fixture.step(Kind.FINISHED);
  }

  @Test
  void anEphemeralVolumeComesBackWithItsPod() {
    shop.makeEphemeral(DATA);
    fixture.step(
        Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED, Kind.WAITING);
    assertThat(api.writes()).doesNotContain("POST " + DATA);
  }

  @Test
  void aPvcThatAnyPodOwnsIsNotRecreated() {
    shop.set(
        CLAIMS, DATA, "/metadata", "{'ownerReferences': [{'kind': 'Pod', 'name': 'launcher'}]}");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.REPLACED);
    assertThat(api.writes()).doesNotContain("POST " + DATA);
  }

  @Test
  void aNewVolumeThatFailsIsReplacedToo() {
    fixture.runUntilReplaced(); // No pod uses the new PVC, so none is evicted below.
    fixture.failNewClaim();
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.CREATING_CLAIM);
  }

  @Test
  void theMessageNamesNoFaultForAHealthyVolume() {
    assertThat(fixture.step(DATA, Kind.RETAINING_VOLUME).message())
        .isEqualTo("Replacing volume %s; its PV and data are retained".formatted(fixture.volume));
  }

  @ParameterizedTest
  @CsvSource({"'', data-db-0", "shop, ''"})
  void aPvcNeedsANamespaceAndAName(String namespace, String name) {
    assertThatThrownBy(
            () -> fixture.engine().reconcile(namespace, name, () -> SAFE, api, shop.now()))
        .hasMessageContaining("the namespace and the name");
  }

  @Test
  void anUnboundPvcIsLeftAlone() {
    shop.set(CLAIMS, DATA, "/spec", "{'volumeName': ''}");
    fixture.step(DATA, Kind.WAITING, Reason.NO_CLAIM, "unbound");
    assertThat(api.writes()).isEmpty();
  }

  @Test
  void theMessageNamesAFaultThatOnlyNodesReport() {
    shop.annotate(CLAIMS, DATA, "csiaddons.openshift.io/volumehealth.n1", "{'state': 'unhealthy'}");
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "unhealthy on the nodes [n1]");
  }

  @Test
  void aPvcThatNoPodHoldsWaitsForItsFinalizers() {
    shop.set(CLAIMS, DATA, "/metadata", "{'finalizers': ['example.com/backup']}");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.remove(PODS, "db-0");
    // This calls the engine directly, because the fixture would first finish the PVC's deletion.
    assertThat(fixture.engine().reconcile("shop", DATA, () -> SAFE, api, shop.now()).message())
        .contains("finalizers", "example.com/backup");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          # status | body | kind
          403 | {'message': 'unable to create new content in namespace shop because it is being terminated'} | FINISHED
          404 | {'details': {'kind': 'namespaces'}} | FINISHED
          403 | {'message': 'exceeded quota'} | FAILED
          404 | {'message': 'no route'} | FAILED
          """)
  void aReplacementEndsWithItsNamespace(int status, String body, Kind kind) {
    fixture.runUntil(Stage.POD_EVICTED);
    api.finishDeletions();
    var response = new ApiAnswer(status, Map.of(), Shop.json(body).toString());
    fixture.stepThrough(fixture.rejectingPostTo("claims", response), kind);
    assertThat(fixture.volumeMetadata().path("annotations").has("csihealth.github.io/claim"))
        .as("the PV keeps the record")
        .isEqualTo(kind == Kind.FAILED);
  }

  // The decision, and steps that the user declines

  /** Admission webhooks learn of a dry run only from the URL. */
  @Test
  void aDeclinedReplacementSendsOnlyReadsAndDryRunsInTheUrl() {
    fixture.declineEachStep();
    var writes = new ArrayList<String>();
    ReplacementStep step =
        fixture.reconcile(request -> {
          if (!request.method().equals("GET")) {
            writes.add(request.path());
          }
          return api.send(request);
        });

    assertThat(step.kind()).isEqualTo(Kind.DECLINED);
    assertThat(writes).containsExactly("/api/v1/namespaces/shop/pods/db-0/eviction?dryRun=All");
  }

  @ParameterizedTest
  @EnumSource(
      names = {"NOT_BEGUN", "VOLUME_RETAINED", "CLAIM_DELETED", "POD_EVICTED", "CLAIM_CREATED"})
  void aDeclinedStepChangesNothing(Stage stage) {
    fixture.runUntil(stage);
    api.clearWrites();
    fixture.declineEachStep();
    fixture.step(Kind.DECLINED);
    assertThat(api.writes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // reason, what it does to a replacement that has begun
    "NOT_FAILED, ABANDONED",
    "TOO_EARLY, ABANDONED",
    "UNPROVEN, ABANDONED",
    "OUTAGE, ABANDONED",
    "DISRUPTION_BUDGET, ABANDONED",
    "REPLICA_UNAVAILABLE, ABANDONED",
    "UNKNOWN_WORKLOAD, ABANDONED",
    "WORKLOAD_STOPPED, ABANDONED",
    "ONLY_COPY, ABANDONED",
    "STALE, WAITING",
    "NO_HEARTBEAT, WAITING",
    "SETTLING, WAITING",
    "INCOMPLETE_VIEW, WAITING",
    "NO_CLAIM, WAITING"
  })
  void theDecisionIsCheckedAgainBeforeTheDeletionButNotAfterIt(Reason reason, Kind kind) {
    // Before the replacement begins.
    fixture.setDecision(reason);
    fixture.step(DATA, Kind.WAITING, reason, "Because");
    fixture.setDecision(Reason.SAFE);
    fixture.step(Kind.RETAINING_VOLUME);

    // Before the deletion.
    fixture.setDecision(reason);
    fixture.step(DATA, kind, reason, "Because");
    fixture.setDecision(Reason.SAFE);
    if (kind == Kind.ABANDONED) {
      fixture.step(Kind.RETAINING_VOLUME);
    }
    fixture.step(Kind.DELETING_CLAIM);

    // After the deletion.
    fixture.setDecision(reason);
    fixture.step(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
    fixture.assertReplacedOnce();
  }

  @Test
  void thePvOfAnAbandonedReplacementKeepsRetainAndHasNoLabel() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setDecision(Reason.NOT_FAILED);
    fixture.step(Kind.ABANDONED);
    assertThat(fixture.reclaimPolicy()).isEqualTo("Retain");
    assertThat(labelsOfOldVolume()).isEmpty();
  }

  @Test
  void aPvcThatChangesJustBeforeItsDeletionIsNotDeleted() {
    fixture.step(Kind.RETAINING_VOLUME);
    Runnable change = () -> shop.set(CLAIMS, DATA, "/status", "{'healthStatus': null}");
    fixture.stepThrough(fixture.runningBefore("DELETE", change), Kind.FAILED);
    assertThat(api.writes()).doesNotContain("DELETE " + DATA);
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_BEGUN", "VOLUME_RETAINED"})
  void aDecisionAboutAnotherVersionIsNotActedOn(Stage stage) {
    fixture.runUntil(stage);
    String outdatedVersion = "1";
    fixture.setDecision(
        new Decision(
            Reason.SAFE,
            "",
            Optional.empty(),
            "uid",
            outdatedVersion,
            /* needsAttention= */ false,
            /* finding= */ Optional.empty()));
    api.clearWrites();
    fixture.step(DATA, Kind.WAITING, Reason.INCOMPLETE_VIEW, "has changed");
    assertThat(api.writes()).isEmpty();
  }

  @Test
  void aDecisionAboutTheCurrentVersionOfThePvcIsActedOn() {
    shop.storeHealthAndPoll(DATA, INACCESSIBLE);
    String version = shop.get(CLAIMS, DATA).at("/metadata/resourceVersion").asText();
    fixture.setDecision(
        new Decision(
            Reason.SAFE,
            "",
            Optional.empty(),
            "uid",
            version,
            /* needsAttention= */ false,
            /* finding= */ Optional.empty()));
    fixture.step(DATA, Kind.RETAINING_VOLUME, Reason.SAFE, "Inaccessible/Fault");
    fixture.step(Kind.DELETING_CLAIM);
  }

  @Test
  void anAbandonedReplacementNamesTheReclaimPolicyThatIsLeft() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.setReclaimPolicy("Delete");
    fixture.setDecision(Reason.NOT_FAILED);
    fixture.step(DATA, Kind.ABANDONED, Reason.NOT_FAILED, "PV's reclaim policy is Delete");
  }

  // Failed requests and stalled watches

  @ParameterizedTest
  @MethodSource("requests")
  void anyRequestMayFailOrLoseItsResponse(int requestNumber) {
    var count = new AtomicInteger();
    // That request fails. For a while, later writes are applied, but lose their responses.
    int lastUnreliableRequest = requestNumber + 19;
    int enoughSteps = 20;
    Sender unreliable =
        request -> {
          int index = count.getAndIncrement();
          if (index == requestNumber) {
            throw new IOException("not sent");
          }
          ApiAnswer response = api.send(request);
          if (index > requestNumber
              && index <= lastUnreliableRequest
              && !request.method().equals("GET")) {
            throw new IOException("lost");
          }
          return response;
        };
    fixture.reconcileTimes(enoughSteps, DATA, unreliable);
    fixture.assertReplacedOnce();
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 504})
  void aReplacementThatIsAbandonedAfterAFailedDeletionLeavesOnlyRetain(int status) {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.reconcile(fixture.responding("DELETE", FakeShopApiServer.status(status)));
    fixture.setDecision(Reason.NOT_FAILED);
    fixture.step(Kind.ABANDONED);
    assertThat(labelsOfOldVolume()).isEmpty();
    assertThat(fixture.volumeMetadata().toString()).doesNotContain("csihealth.github.io");
    assertThat(fixture.reclaimPolicy()).isEqualTo("Retain");
  }

  @Test
  void aRejectedDeletionLeavesNoLabel() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.reconcile(fixture.responding("DELETE", FakeShopApiServer.status(403)));
    assertThat(labelsOfOldVolume()).isEmpty();
  }

  @Test
  void aStalledWatchDoesNotRepeatAStep() {
    shop.pauseWatch();
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    // The view learns that the PVC is Terminating, but sees no change of the PV.
    shop.view().observe(CLAIMS, shop.get(CLAIMS, DATA), shop.now());
    fixture.step(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
  }

  @Test
  void aProxysHtmlPageIsNotReadAsAnEmptyList() {
    fixture.step(Kind.RETAINING_VOLUME);
    Sender proxy =
        request -> {
          boolean isListOrDryRun = request.path().contains("?");
          return isListOrDryRun ? new ApiAnswer(200, Map.of(), "<html>") : api.send(request);
        };
    fixture.stepThrough(proxy, Kind.FAILED);
    // A 403 of the API server fails the step too, and the message names the permission.
    assertThat(fixture.reconcile(request -> FakeShopApiServer.status(403)).message())
        .contains("allow get on persistentvolumeclaims");
  }

  @Test
  void aDeletionThatTimedOutIsFinishedEvenIfItsRetryWasRejected() {
    fixture.step(Kind.RETAINING_VOLUME);
    for (ApiAnswer response :
        List.of(FakeShopApiServer.status(504), FakeShopApiServer.status(429))) {
      fixture.reconcile(fixture.responding("DELETE", response));
    }
    shop.terminate(CLAIMS, DATA); // The deletion that timed out takes effect.
    fixture.step(Kind.EVICTING_POD);
  }

  @Test
  void aConflictIsRetriedSoonerThanAnotherFailure() {
    Duration afterConflict =
        fixture.reconcile(request -> FakeShopApiServer.status(409)).checkAgain().orElseThrow();
    assertThat(
            fixture.reconcile(request -> FakeShopApiServer.status(500)).checkAgain().orElseThrow())
        .isGreaterThan(afterConflict);
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 422, 500})
  void aDeletionThatKeepsBeingRejectedDoesNotWriteThePvAgain(int status) {
    Sender rejecting = fixture.responding("DELETE", FakeShopApiServer.status(status));
    fixture.reconcileTimes(2, DATA, rejecting); // Retains the PV, and first tries to delete.
    api.clearWrites();

    fixture.reconcileTimes(/* times= */ 20, DATA, rejecting);
    assertThat(api.writes()).isEmpty();
    assertThat(fixture.reconcile(rejecting).message()).contains("returned " + status);
    fixture.step(Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    assertThat(fixture.volumeMetadata().toString()).doesNotContain("deletion-rejected");
  }

  // Other clients, other instances and stored formats

  @ParameterizedTest
  @MethodSource("requests")
  @Tag("exhaustive")
  void aSecondInstanceMayOvertakeAtAnyRequest(int requestNumber) {
    for (int steps = 1; steps <= STEPS_OF_A_REPLACEMENT; steps++) {
      var cluster = new ReplacementEngineFixture();
      int stepsOfSecondInstance = steps;
      Runnable secondInstance =
          () -> {
            cluster.reconcileTimes(stepsOfSecondInstance, DATA, cluster.api);
            // Once the new PVC exists, it gets a Ready pod.
            if (cluster.api.writes().contains("POST " + DATA)) {
              cluster.shop.putPod("db-0", STATEFUL_SET, DATA);
            }
          };
      Sender overtaken = cluster.runningBeforeRequest(requestNumber, secondInstance);
      cluster.reconcileTimes(2 * STEPS_OF_A_REPLACEMENT, DATA, overtaken);
      cluster.assertReplacedOnce();
      cluster.assertNothingIsDestroyed();
    }
  }

  @Test
  void deletionByAnotherClientStartsNoReplacement() {
    shop.terminate(CLAIMS, DATA);
    fixture.step(DATA, Kind.WAITING, Reason.NO_CLAIM, "being deleted");
    assertThat(api.writes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deletionByAnotherClientAbandonsTheReplacement(boolean isAfterTheLastRead) {
    fixture.step(Kind.RETAINING_VOLUME);
    if (isAfterTheLastRead) {
      fixture.stepThrough(
          fixture.runningBefore("DELETE", () -> shop.terminate(CLAIMS, DATA)), Kind.FAILED);
    } else {
      shop.terminate(CLAIMS, DATA);
    }
    fixture.step(DATA, Kind.ABANDONED, Reason.NO_CLAIM, "Someone else");
    fixture.step(Kind.WAITING);
    assertThat(api.writes())
        .as("only updates of the PV")
        .allMatch(write -> write.startsWith("PUT"));
    assertThat(labelsOfOldVolume()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeletionByAnotherClientThatIsCompleteAbandonsTheReplacement(boolean hasNewClaim) {
    fixture.step(Kind.RETAINING_VOLUME);
    shop.remove(CLAIMS, DATA);
    if (hasNewClaim) {
      shop.addClaim("shop", DATA);
    }
    fixture.step(DATA, Kind.ABANDONED, Reason.NO_CLAIM, "Someone else");
  }

  /**
   * One instance sends the deletion. It takes effect while the next instance decides, which
   * therefore finds the workload stopped.
   */
  @Test
  void theDeletionOfAnotherInstanceIsNotAbandoned() {
    fixture.step(Kind.RETAINING_VOLUME);
    // The deletion gets no response, so it may still take effect.
    fixture.reconcile(request -> request.method().equals("DELETE") ? null : api.send(request));
    Supplier<Decision> lateDeletion =
        () -> {
          shop.terminate(CLAIMS, DATA);
          return decision(Reason.WORKLOAD_STOPPED);
        };
    assertThat(fixture.engine().reconcile("shop", DATA, lateDeletion, api, shop.now()).kind())
        .isEqualTo(Kind.WAITING);
    fixture.step(Kind.EVICTING_POD);
  }

  /**
   * One instance's deletion times out. It takes effect just before the next instance sends its dry
   * run of the eviction, which is a POST.
   */
  @Test
  void theDeletionOfAnotherInstanceIsNotAbandonedForARejectedDryRun() {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.reconcile(fixture.responding("DELETE", FakeShopApiServer.status(504)));
    api.failEvictionsWith(429);
    fixture.stepThrough(
        fixture.runningBefore("POST", () -> shop.terminate(CLAIMS, DATA)), Kind.WAITING);
    api.allowEvictions();
    fixture.step(Kind.EVICTING_POD);
  }

  /**
   * A record in format 3 does not say who deleted the PVC. The engine takes such a deletion for its
   * own.
   */
  @Test
  void aDeletionInFormat3IsFinished() {
    fixture.setReclaimPolicy("Retain");
    fixture.recordOnVolumeOf(
        DATA, "claim", "{'metadata': {'namespace': 'shop', 'name': 'data-db-0'}}");
    shop.terminate(CLAIMS, DATA);
    fixture.step(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
    assertThat(labelsOfOldVolume()).as("the label").hasSize(1);
  }

  /** Format 3 of the record set the label only at the end of the wait for a Ready pod. */
  @Test
  void aWaitInFormat3EndsWithTheLabelUnlessTheVolumeIsInUseAgain() {
    fixture.setDecision(Reason.NOT_FAILED);
    for (String phase : List.of("Bound", "Released")) {
      fixture.recordOnVolumeOf(DATA, "awaiting-ready", "true");
      shop.set(VOLUMES, fixture.volume, "/status", "{'phase': '%s'}", phase);
      fixture.step(Kind.FINISHED);
      boolean isInUseAgain = phase.equals("Bound");
      assertThat(labelsOfOldVolume()).as("the label").hasSize(isInUseAgain ? 0 : 1);
    }
  }

  @Test
  void deletionByAnotherClientAfterAWithdrawnAttemptEvictsNoPod() {
    fixture.step(Kind.RETAINING_VOLUME);
    // A webhook reverts Retain, so the engine withdraws its attempt to delete the PVC.
    api.startUndoingRetain();
    fixture.step(DATA, Kind.WAITING, Reason.NOT_REVERSIBLE, "changed back");
    api.stopUndoingRetain();
    shop.terminate(CLAIMS, DATA);
    fixture.reconcileTimes(/* times= */ 3, DATA, api);
    assertThat(api.writes()).doesNotContain("EVICT db-0");
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementEngine.Sender;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.Gateways;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A replacement acts only on responses that are the API server's own. A <em>bare</em> response has
 * no Status in its body. Users' tests run on a <em>mock</em> API server that may send such a 403,
 * 404 or 429, so the engine believes a bare response if a repeated request gets it too. It repeats
 * only requests that change nothing. Each rejection of an eviction has the reason {@code
 * DISRUPTION_BUDGET}, whatever its cause is.
 *
 * <p>Before it deletes a PVC, the engine lists the StatefulSets to <em>check</em> their template,
 * and skips that check if RBAC forbids the list. It also tries the eviction as a <em>dry run</em>.
 */
class ReplacementGatewayTest {
  // Regular expressions for the paths of requests.
  private static final String LIST_OF_STATEFUL_SETS = ".*/statefulsets.*";
  private static final String EVICTION_OR_DRY_RUN = ".*/eviction.*";
  private static final String REAL_EVICTION = ".*/eviction";

  /** The request has arrived without credentials, so this says nothing about its permissions. */
  private static final ApiAnswer FORBIDDEN_AS_ANONYMOUS =
      new ApiAnswer(
          403,
          Map.of(),
          "{\"kind\": \"Status\", \"message\": \"\\\"system:anonymous\\\" cannot\"}");

  private static final int STEPS_UNTIL_REPLACED = 5;

  @RegisterExtension final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
  private final Shop shop = fixture.shop;
  private final FakeShopApiServer api = fixture.api;

  /**
   * Each response of a gateway, with the number of requests in a row that get it. The engine
   * confirms the 404 of a read with up to three more requests: a list of that kind of object, a
   * list of the pods, and a second read. So an outage lasts for one to four requests.
   */
  static Stream<Arguments> outages() {
    return Gateways.successesAndNotFounds()
        .flatMap(response ->
            IntStream.rangeClosed(1, 4).mapToObj(count -> Arguments.of(response, count)));
  }

  /** A gateway responds to {@code count} requests in a row, from the first whose path matches. */
  private Sender outageFrom(String pathRegex, ApiAnswer response, int count) {
    var sent = new AtomicInteger();
    return request -> {
      boolean hasBegun = sent.get() > 0 || request.path().matches(pathRegex);
      return hasBegun && sent.getAndIncrement() < count ? response : api.send(request);
    };
  }

  private Sender respondingAlways(String pathRegex, ApiAnswer response) {
    return request -> request.path().matches(pathRegex) ? response : api.send(request);
  }

  private void runUntilEvictionWithASnapshotAsSource() {
    api.serve("volumesnapshots/nightly", Shop.json("{'metadata': {'name': 'nightly'}}"));
    shop.set(
        CLAIMS, DATA, "/spec", "{'dataSource': {'kind': 'VolumeSnapshot', 'name': 'nightly'}}");
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @MethodSource("outages")
  void aPodThatKeepsAnotherDeletedPvcIsNotEvicted(ApiAnswer response, int count) {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, LOG);

    fixture.stepThrough(outageFrom(".*/" + LOG, response, count), Kind.FAILED);
    assertThat(api.writes()).doesNotContain("EVICT db-0");
  }

  /** If the engine believed the reads, it would take log-db-0 for gone, and evict the pod. */
  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successesAndNotFounds")
  void theStepFailsIfAListShowsAPvcThatEachReadMisses(ApiAnswer response) {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, LOG);

    fixture.stepThrough(respondingAlways(".*/" + LOG, response), Kind.FAILED);
  }

  @Test
  void anotherPvcThatTheViewHasIsNotGoneIfItsReadsAndItsListFail() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    shop.terminate(CLAIMS, LOG);
    Sender broken =
        respondingAlways(".*/(log-db-0|persistentvolumeclaims\\?.*)", Gateways.of(404, ""));

    fixture.stepThrough(broken, Kind.FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"persistentvolumeclaims", "persistentvolumes"})
  void aResourceWithoutARouteFailsEachStep(String resource) {
    Sender broken = respondingAlways(".*/" + resource + "[/?].*", Gateways.of(404, ""));
    for (Kind next : List.of(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD)) {
      ReplacementStep step = fixture.reconcile(broken);
      assertThat(step.kind()).isEqualTo(Kind.FAILED);
      assertThat(step.message()).contains("may be from a gateway");
      fixture.step(next);
    }
  }

  @ParameterizedTest
  @MethodSource("outages")
  void theOldVolumeIsNotReportedAsLost(ApiAnswer response, int count) {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);

    fixture.stepThrough(outageFrom(".*/persistentvolumes/.*", response, count), Kind.FAILED);
  }

  @ParameterizedTest
  @MethodSource("outages")
  void theNewPvcKeepsItsSnapshot(ApiAnswer response, int count) {
    runUntilEvictionWithASnapshotAsSource();

    fixture.stepThrough(outageFrom(".*/nightly", response, count), Kind.FAILED);
    fixture.step(Kind.CREATING_CLAIM);
    assertThat(shop.get(CLAIMS, DATA).path("spec").has("dataSource")).isTrue();
  }

  @Test
  void aWebPageNeverShowsThatASnapshotIsGone() {
    runUntilEvictionWithASnapshotAsSource();

    ReplacementStep step =
        fixture.reconcile(respondingAlways(".*/volumesnapshots.*", Gateways.page(404)));

    assertThat(step.kind()).isEqualTo(Kind.FAILED);
    assertThat(step.message()).contains("from a gateway or proxy");
  }

  @Test
  void aSecond404ThatIsAWebPageDoesNotShowThatASnapshotIsGone() {
    runUntilEvictionWithASnapshotAsSource();
    var reads = new AtomicInteger();
    Sender gateway =
        request -> {
          if (!request.path().contains("/volumesnapshots")) {
            return api.send(request);
          }
          return reads.getAndIncrement() == 0 ? Gateways.of(404, "") : Gateways.page(404);
        };

    fixture.stepThrough(gateway, Kind.FAILED);
  }

  /** The fake's 404 names no object, so the engine confirms it with a list. */
  @Test
  void aListShowsThatAPvcIsGoneEvenIfAnotherHasALongerName() {
    shop.addClaim("shop", DATA + "-copy");

    fixture.step(
        Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM);
  }

  /** The first step also reads log-db-0, as the pod's other PVC. */
  @ParameterizedTest
  @CsvSource({"services, log-db-0", "persistentvolumeclaims, other"})
  void a404AboutAnotherObjectDoesNotShowThatAPvcIsGone(String kind, String name) {
    var response =
        Gateways.of(404, "{'details': {'kind': '%s', 'name': '%s'}}".formatted(kind, name));

    fixture.stepThrough(respondingAlways(".*/" + LOG, response), Kind.FAILED);
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successesAndNotFounds")
  void aListFailsIfALaterPageDoes(ApiAnswer response) {
    fixture.stepThrough(respondingAlways(".*continue=.*", response), Kind.FAILED);
  }

  @Test
  void aClusterWithoutTheCrdHasNoSnapshot() {
    runUntilEvictionWithASnapshotAsSource();

    // The engine creates the new PVC, and leaves out a data source that is gone.
    fixture.reconcile(
        respondingAlways(".*/volumesnapshots.*", Gateways.of(404, "404 page not found")));

    assertThat(shop.get(CLAIMS, DATA).path("spec").has("dataSource")).isFalse();
  }

  @Test
  void theApiServersOwn404NeedsNoConfirmation() {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD);
    var gone =
        Gateways.of(404, "{'details': {'kind': 'persistentvolumeclaims', 'name': 'data-db-0'}}");
    Sender withoutLists =
        request -> {
          if (request.path().matches(".*/(pods|persistentvolumeclaims)\\?.*")) {
            return FakeShopApiServer.status(500);
          }
          return request.path().endsWith(DATA) ? gone : api.send(request);
        };

    fixture.stepThrough(withoutLists, Kind.CREATING_CLAIM);
  }

  @Test
  void aMockMaySendABare404AndNoListOfPvcs() {
    Sender mock =
        request -> {
          ApiAnswer response = api.send(request);
          boolean isList = request.path().contains("/persistentvolumeclaims?");
          return isList || response.status() == 404 ? Gateways.of(404, "") : response;
        };

    fixture.reconcileTimes(STEPS_UNTIL_REPLACED, DATA, mock);

    fixture.assertReplacedOnce();
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successes")
  void noListOrUpdateIsTakenFromAGateway(ApiAnswer response) {
    for (String path : List.of(".*/pods\\?.*", ".*/persistentvolumes\\?.*")) {
      fixture.stepThrough(respondingAlways(path, response), Kind.FAILED);
    }
    Sender sender = fixture.responding("PUT", response);
    fixture.stepThrough(sender, Kind.FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"<html></html>", "OK", "{}", ""})
  void noDeletionEvictionOrCreationIsTakenFromAGateway(String body) {
    Sender gateway =
        request -> {
          boolean isDryRun = request.path().endsWith("dryRun=All");
          return !isDryRun && request.method().matches("DELETE|POST")
              ? Gateways.of(200, body)
              : api.send(request);
        };
    fixture.step(Kind.RETAINING_VOLUME);
    for (Kind next : List.of(Kind.DELETING_CLAIM, Kind.EVICTING_POD, Kind.CREATING_CLAIM)) {
      fixture.stepThrough(gateway, Kind.FAILED);
      fixture.step(next);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 401, 409, 429})
  void onlyA403SkipsACheck(int status) {
    fixture.stepThrough(
        respondingAlways(LIST_OF_STATEFUL_SETS, FakeShopApiServer.status(status)), Kind.FAILED);
  }

  @Test
  void aWebPageDoesNotSkipACheckThatRbacMayForbid() {
    fixture.stepThrough(respondingAlways(LIST_OF_STATEFUL_SETS, Gateways.page(403)), Kind.FAILED);
  }

  @Test
  void a403ForAnAnonymousUserSkipsNoCheck() {
    fixture.stepThrough(
        respondingAlways(LIST_OF_STATEFUL_SETS, FORBIDDEN_AS_ANONYMOUS), Kind.FAILED);
  }

  @Test
  void aMockMayForbidACheckWithABare403() {
    ReplacementStep step =
        fixture.reconcile(respondingAlways(LIST_OF_STATEFUL_SETS, Gateways.of(403, "")));

    assertThat(step.kind()).isEqualTo(Kind.RETAINING_VOLUME);
  }

  /** The template has another volume mode than the PVC, so CANNOT_FINISH shows that it was read. */
  @Test
  void aSingleBare403SkipsNoCheck() {
    shop.set(
        STATEFUL_SETS,
        "db",
        "/spec",
        "{'volumeClaimTemplates': [{'metadata': {'name': 'data'}, 'spec': {'volumeMode': 'Block'}}]}");

    ReplacementStep step =
        fixture.reconcile(outageFrom(LIST_OF_STATEFUL_SETS, Gateways.of(403, ""), /* count= */ 1));

    assertThat(step.reason()).isEqualTo(Reason.CANNOT_FINISH);
  }

  @Test
  void aSingleBare403ForADryRunAbandonsNoReplacement() {
    fixture.step(Kind.RETAINING_VOLUME);

    ReplacementStep step =
        fixture.reconcile(outageFrom(EVICTION_OR_DRY_RUN, Gateways.of(403, ""), /* count= */ 1));

    assertThat(step.kind()).isEqualTo(Kind.DELETING_CLAIM);
  }

  @Test
  void aSingleBare429ForADryRunAbandonsNoReplacement() {
    fixture.step(Kind.RETAINING_VOLUME);

    ReplacementStep step =
        fixture.reconcile(outageFrom(EVICTION_OR_DRY_RUN, Gateways.of(429, ""), /* count= */ 1));

    assertThat(step.kind()).isEqualTo(Kind.DELETING_CLAIM);
  }

  /**
   * Unlike a dry run, a real eviction is not repeated, so a single bare rejection counts. Only the
   * first eviction is rejected here, so a second one would succeed.
   */
  @ParameterizedTest
  @ValueSource(ints = {403, 429})
  void anEvictionIsSentOnceEvenIfItsRejectionHasNoBody(int status) {
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);

    ReplacementStep step =
        fixture.reconcile(outageFrom(REAL_EVICTION, Gateways.of(status, ""), /* count= */ 1));

    assertThat(step.reason()).isEqualTo(Reason.DISRUPTION_BUDGET);
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 429})
  void aMockMayRejectAnEvictionWithoutABody(int status) {
    assertThat(
            fixture
                .reconcile(respondingAlways(EVICTION_OR_DRY_RUN, Gateways.of(status, "")))
                .reason())
        .isEqualTo(Reason.DISRUPTION_BUDGET);
  }

  static Stream<ApiAnswer> clientErrorsOfGateways() {
    return IntStream.of(400, 401, 403, 404, 408, 409, 429, 499)
        .boxed()
        .flatMap(status -> Stream.of(Gateways.of(status, "blocked"), Gateways.page(status)));
  }

  @ParameterizedTest
  @MethodSource("clientErrorsOfGateways")
  void aDeletionThatAGatewayHasBlockedIsSentOnceAndCountsAsNotMade(ApiAnswer error) {
    fixture.step(Kind.RETAINING_VOLUME);
    var deletions = new AtomicInteger();
    Sender blocking =
        request -> {
          if (!request.method().equals("DELETE")) {
            return api.send(request);
          }
          deletions.incrementAndGet();
          return error;
        };

    fixture.stepThrough(blocking, Kind.FAILED);
    assertThat(deletions).hasValue(1);
    shop.terminate(CLAIMS, DATA); // By another client.
    fixture.step(DATA, Kind.ABANDONED, Reason.NO_CLAIM, "Someone else has deleted the PVC");
  }

  @ParameterizedTest
  @MethodSource("clientErrorsOfGateways")
  void aDeletionWhoseResponseAGatewayHasReplacedIsFinished(ApiAnswer error) {
    fixture.step(Kind.RETAINING_VOLUME);
    Sender replacing =
        request -> {
          ApiAnswer response = api.send(request);
          return request.method().equals("DELETE") ? error : response;
        };

    fixture.stepThrough(replacing, Kind.FAILED);
    fixture.step(Kind.EVICTING_POD);
  }

  @ParameterizedTest
  @CsvSource({
    // hasNewClaim, next
    "false, CREATING_CLAIM",
    "true, REPLACED"
  })
  void aDeletionWhoseResponseAGatewayHasReplacedIsFinishedIfThePvcIsGoneAtOnce(
      boolean hasNewClaim, Kind next) {
    shop.remove(PODS, "db-0");
    fixture.step(Kind.RETAINING_VOLUME);
    Sender replacing =
        request -> {
          ApiAnswer response = api.send(request);
          if (!request.method().equals("DELETE")) {
            return response;
          }
          shop.remove(CLAIMS, DATA);
          if (hasNewClaim) {
            shop.addClaim("shop", DATA);
          }
          return Gateways.page(403);
        };

    fixture.stepThrough(replacing, Kind.FAILED);
    fixture.step(next);
  }

  @Test
  void aDeletionIsFinishedIfAGatewayAlsoBlocksTheReadThatWouldShowIt() {
    fixture.step(Kind.RETAINING_VOLUME);
    Sender replacing =
        request -> {
          ApiAnswer response = api.send(request);
          boolean isDeleted = api.writes().contains("DELETE " + DATA);
          return isDeleted && request.path().endsWith(DATA) ? Gateways.page(403) : response;
        };

    fixture.stepThrough(replacing, Kind.FAILED);
    fixture.step(Kind.EVICTING_POD);
  }

  /** Takes a step in which the deletion and the reads of the PVC after it get a plain 429. */
  private void throttleTheDeletionAndItsCheck() {
    var throttled = new ApiAnswer(429, Map.of("Retry-After", List.of("1")), "Too many requests");
    var isThrottling = new AtomicBoolean();
    Sender throttling =
        request -> {
          if (request.method().equals("DELETE")) {
            isThrottling.set(true);
          }
          return isThrottling.get() && request.path().endsWith(DATA)
              ? throttled
              : api.send(request);
        };
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.stepThrough(throttling, Kind.FAILED);
  }

  @Test
  void aThrottledDeletionThatCannotBeCheckedIsRetried() {
    throttleTheDeletionAndItsCheck();
    fixture.step(Kind.DELETING_CLAIM, Kind.EVICTING_POD);
  }

  @Test
  void aThrottledDeletionThatCannotBeCheckedIsAbandonedIfTheVolumeRecovers() {
    throttleTheDeletionAndItsCheck();
    fixture.setDecision(Reason.NOT_FAILED);
    fixture.step(Kind.ABANDONED);
    assertThat(fixture.volumeMetadata().toString()).doesNotContain("csihealth.github.io");
  }

  /** The engine cannot tell this from its own deletion, whose response a gateway has replaced. */
  @Test
  void aDeletionByAnotherClientIsFinishedAfterAThrottledOneThatCannotBeChecked() {
    throttleTheDeletionAndItsCheck();
    shop.terminate(CLAIMS, DATA);
    fixture.step(Kind.EVICTING_POD, Kind.CREATING_CLAIM, Kind.REPLACED);
    assertThat(fixture.reclaimPolicy()).isEqualTo("Retain");
  }

  @ParameterizedTest
  @ValueSource(ints = {500, 502, 504})
  void aDeletionThatTakesEffectAfterAGatewayHasGivenUpIsFinished(int status) {
    fixture.step(Kind.RETAINING_VOLUME);
    fixture.reconcile(fixture.responding("DELETE", Gateways.page(status)));
    shop.terminate(CLAIMS, DATA); // The engine's deletion takes effect.

    fixture.step(Kind.EVICTING_POD);
  }

  /** Responses to an eviction that say nothing about the pod or its disruption budget. */
  static Stream<ApiAnswer> responsesOfAnOutage() {
    var throttled = new ApiAnswer(429, Map.of("Retry-After", List.of("1")), "Too many requests");
    return Stream.concat(
        IntStream.of(401, 408, 502, 503, 504).mapToObj(FakeShopApiServer::status),
        Stream.of(
            throttled,
            Gateways.page(403),
            Gateways.page(429),
            Gateways.page(500),
            Gateways.of(302, ""),
            Gateways.of(400, "blocked"),
            Gateways.of(500, "{}"),
            FORBIDDEN_AS_ANONYMOUS,
            Gateways.of(200, "{'kind': 'Status', 'metadata': {}, 'status': 'Failure'}")));
  }

  @ParameterizedTest
  @MethodSource("responsesOfAnOutage")
  void anEvictionThatMeetsAnOutageIsRetried(ApiAnswer response) {
    for (Kind next : List.of(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM, Kind.EVICTING_POD)) {
      fixture.stepThrough(respondingAlways(EVICTION_OR_DRY_RUN, response), Kind.FAILED);
      fixture.step(next);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 422, 429, 500})
  void theApiServersOwnRejectionOfAnEvictionCounts(int status) {
    var rejection =
        new ApiAnswer(
            status, Map.of("Retry-After", List.of("10")), FakeShopApiServer.status(status).body());

    assertThat(fixture.reconcile(respondingAlways(EVICTION_OR_DRY_RUN, rejection)).reason())
        .isEqualTo(Reason.DISRUPTION_BUDGET);
    fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
    ReplacementStep step = fixture.reconcile(respondingAlways(REAL_EVICTION, rejection));
    assertThat(step.kind()).isEqualTo(Kind.BLOCKED);
    assertThat(step.reason()).isEqualTo(Reason.DISRUPTION_BUDGET);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'message': 'no'}", "{'reason': 'No'}", "{'details': {}}"})
  void theJsonOfAGatewayIsNoRejectionOfAnEviction(String body) {
    assertThat(
            fixture.reconcile(respondingAlways(EVICTION_OR_DRY_RUN, Gateways.of(500, body))).kind())
        .isEqualTo(Kind.FAILED);
  }
}

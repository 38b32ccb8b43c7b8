package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ReplacementEngineFixture.DATA;
import static io.github.csihealth.operator.ReplacementEngineFixture.LOG;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.LASTING;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.ONCE;
import static io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence.ONCE_ALTHOUGH_APPLIED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.FailedResponse;
import io.github.csihealth.reconcile.fixtures.FailedResponse.Recurrence;
import io.github.csihealth.reconcile.internal.queue.Request;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Lets each request of a replacement fail with each kind of response. No failure may destroy a
 * volume. A <em>verdict</em> is a response that the engine may act on instead of retrying; see
 * {@link FailedResponse#isVerdict}.
 */
@Tag("exhaustive")
class ReplacementResponseTableTest {
  private static final String IN_DEPLOYMENT = "in a Deployment: ";

  /** Enough for a replacement that has to repeat each of its steps. */
  private static final int MAX_STEPS = 16;

  /**
   * Ends a run in which a request keeps failing. It is more than the two tries with which the
   * engine confirms a response.
   */
  private static final int MAX_FAILURES = 4;

  /**
   * Each request of a replacement, as the number of writes before it, its method and its path:
   * {@code 3 GET persistentvolumeclaims/log-db-0}. Those that only the PVC of a Deployment needs
   * begin with {@link #IN_DEPLOYMENT}.
   */
  static List<String> requests() {
    Set<String> inStatefulSet = new FaultyReplacement(/* isInDeployment= */ false).recordRequests();
    Set<String> inDeployment = new FaultyReplacement(/* isInDeployment= */ true).recordRequests();
    var all = new ArrayList<>(inStatefulSet);
    Sets.difference(inDeployment, inStatefulSet)
        .forEach(request -> all.add(IN_DEPLOYMENT + request));
    return all;
  }

  @Test
  void theTableHasEachKindOfRequest() {
    List<String> requests = requests();
    assertThat(requests).anyMatch(request -> request.endsWith("/eviction"));
    assertThat(requests.toString())
        .contains("GET persistentvolumeclaims/", "GET persistentvolumes/", "GET volumesnapshots/")
        .contains("GET pods?", "GET persistentvolumes?", "GET statefulsets?", "GET storageclasses?")
        .contains(
            "GET storageclasses/",
            "GET replicasets/",
            "PUT persistentvolumes/",
            "DELETE persistentvolumeclaims/")
        .contains("/eviction?dryRun", "POST persistentvolumeclaims");
  }

  @ParameterizedTest
  @MethodSource("requests")
  void theReplacementFinishesAfterASingleFailureUnlessThatIsAVerdict(String request) {
    for (Recurrence recurrence : List.of(ONCE, ONCE_ALTHOUGH_APPLIED)) {
      FailedResponse.checkEach(
          recurrence,
          response -> {
            var replacement = FaultyReplacement.failing(request, response, recurrence);
            replacement.runToEnd();
            replacement.fixture.assertNothingIsDestroyed();
            if (!isVerdictOn(request, response)) {
              replacement.assertReplacedAsPlanned();
            }
          });
    }
  }

  /** The API server also rejects a dry run with a 429, a 500, or whatever a webhook chooses. */
  private static boolean isVerdictOn(String request, FailedResponse response) {
    boolean isDryRunOfEviction = request.contains("/eviction?");
    return response.isVerdict() || (response.isStatus() && isDryRunOfEviction);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void aLastingFailureDestroysNothingAndIsReportedWithoutAGuessedCause(String request) {
    FailedResponse.checkEach(
        LASTING,
        response -> {
          var replacement = FaultyReplacement.failing(request, response, LASTING);
          replacement.runToEnd();
          replacement.fixture.assertNothingIsDestroyed();
          ReplacementStep last = replacement.lastStep();
          if (last.reason() == Reason.SAFE) {
            return; // The replacement has gone on without the request, so it reports no failure.
          }
          // The message must not blame a cause that the response does not show, such as a webhook.
          String guessedCauses = response.unsupportedCausesPattern();
          assertThat(last.message())
              .containsPattern(response.inMessage() + "|not a Kubernetes object")
              .doesNotContainPattern(guessedCauses);
          // A 403 or 429 rejects an eviction even without a Status, for the sake of the mock
          // API servers in users' tests.
          boolean mayRejectEviction =
              response.isStatus() || response.status() == 403 || response.status() == 429;
          if (!mayRejectEviction) {
            assertThat(last.reason()).isNotEqualTo(Reason.DISRUPTION_BUDGET);
          }
        });
  }

  @Test
  void noResponseAboutAnotherDeletedPvcLetsItsPodBeEvicted() {
    for (Recurrence recurrence : List.of(ONCE, LASTING)) {
      FailedResponse.checkEach(
          recurrence,
          response -> {
            // The read comes before the eviction, after the first three writes.
            var replacement =
                FaultyReplacement.failing(
                    "3 GET persistentvolumeclaims/" + LOG, response, recurrence);
            replacement.fixture.step(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);
            replacement.fixture.shop.terminate(CLAIMS, LOG);
            replacement.runToEnd();
            assertThat(replacement.fixture.api.writes()).doesNotContain("EVICT db-0");
            replacement.fixture.assertNothingIsDestroyed();
          });
    }
  }

  /** The replacement of a PVC from a snapshot, whose next PVC gets the default StorageClass. */
  private static final class FaultyReplacement {
    final ReplacementEngineFixture fixture = new ReplacementEngineFixture();
    private final Shop shop = fixture.shop;
    private final FakeShopApiServer api = fixture.api;
    private final Set<String> requests = new LinkedHashSet<>();
    private ReplacementStep lastStep;

    /**
     * As in {@link ReplacementResponseTableTest#requests}; null in a run that only records the
     * requests.
     */
    private String failingRequest;

    /** The method and the path of that request, once it has failed. */
    private String failedCall;

    private FailedResponse response;
    private Recurrence recurrence;
    private int failures;

    FaultyReplacement(boolean isInDeployment) {
      if (isInDeployment) {
        shop.putPod("db-0", Shop.owner("apps/v1", "ReplicaSet"), DATA);
        api.serve("replicasets/db", Shop.json("{'metadata': {'name': 'db'}}"));
      }
      api.serve(
          "storageclasses/old", Shop.json("{'metadata': {'name': 'old'}, 'provisioner': 'disk'}"));
      api.serve("volumesnapshots/nightly", Shop.json("{'metadata': {'name': 'nightly'}}"));
      shop.set(
          CLAIMS,
          DATA,
          "/spec",
          "{'storageClassName': 'old', 'dataSource': {'kind': 'VolumeSnapshot', 'name': 'nightly'}}");
      api.serve(
          "storageclasses/new",
          Shop.json(
              "{'metadata': {'name': 'new', 'annotations': {'storageclass.kubernetes.io/is-default-class': 'true'}}, 'provisioner': 'disk'}"));
    }

    static FaultyReplacement failing(
        String request, FailedResponse response, Recurrence recurrence) {
      var run = new FaultyReplacement(request.startsWith(IN_DEPLOYMENT));
      run.failingRequest = request.replace(IN_DEPLOYMENT, "");
      run.response = response;
      run.recurrence = recurrence;
      return run;
    }

    ReplacementStep lastStep() {
      return lastStep;
    }

    Set<String> recordRequests() {
      runToEnd();
      assertReplacedAsPlanned();
      return requests;
    }

    /** Takes each step when the last one asks for it, until the volume is replaced. */
    void runToEnd() {
      for (int i = 0; i < MAX_STEPS && failures < MAX_FAILURES; i++) {
        lastStep = fixture.reconcile(this::send);
        if (lastStep.kind() == Kind.REPLACED || lastStep.checkAgain().isEmpty()) {
          break;
        }
        shop.advanceTo(shop.now().plus(lastStep.checkAgain().get()));
      }
      boolean isMeantToFail = failingRequest != null;
      assertThat(failures > 0).as("a request has failed").isEqualTo(isMeantToFail);
    }

    private ApiAnswer send(Request request) {
      String call = request.method() + " " + request.path().replaceFirst(".*/(v1|shop)/", "");
      String numbered = api.writes().size() + " " + call;
      requests.add(numbered);
      boolean isFirstFailure = failures == 0 && numbered.equals(failingRequest);
      boolean failsAgain = recurrence == LASTING && call.equals(failedCall);
      if (!isFirstFailure && !failsAgain) {
        return api.send(request);
      }
      failures++;
      failedCall = call;
      if (recurrence == ONCE_ALTHOUGH_APPLIED) {
        api.send(request);
      }
      return response.answer();
    }

    void assertReplacedAsPlanned() {
      fixture.assertReplacedOnce();
      JsonNode spec = api.lastCreatedClaim().path("spec");
      assertThat(spec.at("/dataSource/name").asText()).isEqualTo("nightly");
      assertThat(spec.path("storageClassName").asText()).isEqualTo("new");
    }
  }
}

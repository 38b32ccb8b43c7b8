package io.github.csihealth.operator;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replacement is safe to begin, until one of the lists that the decision reads fails. */
@Timeout(600)
class ReplacementListsTest {

  private static final ReplacementPolicy STRICT = WatcherFixture.AFTER_FIVE_MINUTES;
  private static final ReplacementPolicy LENIENT =
      STRICT.allowingMissingHeartbeat().allowingForbiddenCsiNodes();
  private static final Fault FORBIDDEN =
      Fault.status(403, "Forbidden").withMessage("RBAC does not allow it");
  private static final Fault BROKEN =
      Fault.status(500, "InternalError").withMessage("etcd is down");

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();
  private final Gateway gateway = new Gateway(server.url());

  @BeforeEach
  void makeAReplacementSafe() throws Exception {
    fixture.runStatefulSet("db");
    fixture.startMonitor();
    // The monitor's heartbeat is in "storage", and "spare" has none.
    fixture.startWatcher(builder().trustHeartbeatsIn("storage", "spare"));
    fixture.failUntilReplaceable("data-db-0");
  }

  private HealthWatcher.Builder builder() {
    return fixture.builder(gateway).withoutPods();
  }

  private Decision decide(ReplacementPolicy policy) {
    return fixture.decide("data-db-0", policy);
  }

  private void failLists(String resource, Fault fault) {
    server.clearFaults();
    server.failNext(Integer.MAX_VALUE, ApiRequest.matching("list", resource, ""), fault);
  }

  private static Predicate<ApiRequest> leasesIn(String namespace) {
    return ApiRequest.matching("list", "leases", "")
        .and(request -> request.namespace().equals(namespace));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "leases",
        "pods",
        "statefulsets",
        "poddisruptionbudgets",
        "csinodes",
        "persistentvolumeclaims"
      })
  void aFailedListBlocksAReplacement(String resource) {
    failLists(resource, BROKEN);

    assertThat(decide(STRICT).message())
        .matches(".*cannot be read: 500 etcd is down \\[GET /api[\\w./]+]");
    assertThat(decide(LENIENT).isSafe()).isFalse();
    assertThat(
            VolumeReplacer.on(fixture.watcher()).reconcile("shop", "data-db-0", LENIENT).reason())
        .isNotEqualTo(Reason.SAFE);
    assertThat(server.requests()).allMatch(request -> request.verb().matches("get|list|watch"));
  }

  @ParameterizedTest
  @CsvSource({
    // resource, canBeWaived
    "leases, true",
    "csinodes, true",
    "pods, false",
    "statefulsets, false",
    "poddisruptionbudgets, false",
    "persistentvolumeclaims, false"
  })
  void aForbiddenListBlocksAReplacementUnlessThePolicyWaivesIt(
      String resource, boolean canBeWaived) {
    failLists(resource, FORBIDDEN);

    assertThat(decide(STRICT).isSafe()).isFalse();
    assertThat(decide(STRICT).message()).contains("RBAC does not allow");
    assertThat(decide(LENIENT).isSafe()).isEqualTo(canBeWaived);
  }

  @Test
  void pvcsAreListedInAllNamespacesAndOtherObjectsOnlyWhereTheyMatter() {
    server.clearRequests();

    assertThat(decide(STRICT).isSafe()).isTrue();

    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list"))
        .extracting(ReplacementListsTest::resourceAndScope)
        .contains(
            "persistentvolumeclaims in all namespaces",
            "pods in shop",
            "leases in storage",
            "leases in spare",
            "statefulsets in shop",
            "poddisruptionbudgets in shop")
        .doesNotContain("pods in all namespaces", "leases in all namespaces");
  }

  @Test
  void aWatcherOfSeveralNamespacesListsThePvcsOfEach() throws Exception {
    fixture.startWatcher(builder().trustHeartbeatsIn("storage").inNamespaces("shop", "bank"));
    clock.advance(Duration.ofMinutes(10)); // The start began the settle time.

    eventually(
        "a decision lists PVCs",
        () -> {
          server.clearRequests();
          var unused = decide(STRICT);
          return server.requestCount("list", "persistentvolumeclaims", "") > 0;
        });

    assertThat(server.requests())
        .filteredOn(ApiRequest.matching("list", "persistentvolumeclaims", ""))
        .extracting(ApiRequest::namespace)
        .containsExactlyInAnyOrder("shop", "bank");
  }

  @Test
  void withoutATrustedNamespaceAStaleHeartbeatInAnyBlocksAReplacement() throws Exception {
    fixture.startWatcher(builder());
    cluster.monitor().kill();
    clock.advance(Duration.ofHours(1)); // The heartbeat expires.

    assertThat(decide(LENIENT).reason()).isEqualTo(Reason.STALE);
  }

  @Test
  void theDecisionSaysWhyAListFailed() {
    failLists("pods", FORBIDDEN);
    assertThat(decide(STRICT).message()).endsWith("Grant the permission to list them");

    failLists("pods", Fault.cut());
    assertThat(decide(STRICT).message()).endsWith("the API server does not respond");
  }

  @Test
  void heartbeatsCountEvenIfAnotherTrustedNamespaceIsForbidden() {
    server.failNext(Integer.MAX_VALUE, leasesIn("spare"), FORBIDDEN);
    assertThat(decide(STRICT).isSafe()).isTrue();

    server.failNext(Integer.MAX_VALUE, leasesIn("storage"), FORBIDDEN);
    assertThat(decide(STRICT).reason()).isEqualTo(Reason.NO_HEARTBEAT);
  }

  @Test
  void anErrorInOneTrustedNamespaceBlocksAReplacement() {
    server.failNext(Integer.MAX_VALUE, leasesIn("spare"), BROKEN);

    assertThat(decide(STRICT).isSafe()).isFalse();
  }

  @Test
  void anInterruptBlocksAReplacementAndIsKept() {
    Thread.currentThread().interrupt();

    Decision decision = decide(LENIENT);

    assertThat(Thread.interrupted()).isTrue();
    assertThat(decision.isSafe()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // resource, status, body
    "leases, 403, <html>",
    "leases, 404, {}",
    "leases, 200, {}",
    "csinodes, 403, <html>",
    "csinodes, 401, {}",
    "csinodes, 404, {}",
    "poddisruptionbudgets, 404, {}",
    "poddisruptionbudgets, 200, {}",
    "statefulsets, 404, {}"
  })
  void aGatewaysResponseToAListCannotBeWaived(String resource, int status, String body) {
    gateway.respondTo("GET .*/" + resource + "\\?.*", status, body);

    Decision decision = decide(LENIENT);
    assertThat(decision.isSafe()).isFalse();
    assertThat(decision.message()).contains("cannot be read").doesNotContain("Grant");
  }

  /**
   * Only the Leases in "storage", where the heartbeat is, can be read. {@code LENIENT} waives a
   * missing heartbeat, so {@code STALE} proves that the dead monitor's heartbeat was found.
   */
  @ParameterizedTest
  @CsvSource({
    // the first and the second trusted namespace
    "storage, spare",
    "spare, storage",
    "another, storage"
  })
  void theHeartbeatCountsWhereverItsNamespaceIsNamed(String first, String second) throws Exception {
    fixture.startWatcher(builder().trustHeartbeatsIn(first, second));
    gateway.respondTo("GET .*/(spare|another)/leases.*", 403, "{}");
    cluster.monitor().kill();
    clock.advance(Duration.ofHours(1)); // The heartbeat expires.

    assertThat(decide(LENIENT).reason()).isEqualTo(Reason.STALE);
  }

  @Test
  void aHeartbeatOutsideTheTrustedNamespacesDoesNotCount() throws Exception {
    fixture.startWatcher(builder().trustHeartbeatsIn("spare"));
    clock.advance(Duration.ofHours(1));

    assertThat(decide(STRICT).reason()).isEqualTo(Reason.NO_HEARTBEAT);
  }

  private static String resourceAndScope(ApiRequest request) {
    String scope = request.namespace().isEmpty() ? "all namespaces" : request.namespace();
    return request.resource() + " in " + scope;
  }
}

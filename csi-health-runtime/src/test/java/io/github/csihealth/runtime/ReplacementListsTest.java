package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A replacement is safe to begin, until one of the lists that the decision reads fails. */
@Timeout(600)
class ReplacementListsTest {
  private static final ReplacementPolicy POLICY =
      ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));
  private static final ReplacementPolicy LENIENT =
      POLICY.allowingMissingHeartbeat().allowingForbiddenCsiNodes();
  private static final Fault FORBIDDEN =
      Fault.status(403, "Forbidden").withMessage("RBAC does not allow it");
  private static final Fault BROKEN =
      Fault.status(500, "InternalError").withMessage("etcd is down");

  private final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T10:00:00Z"));
  private final InMemoryApiServer server = InMemoryApiServer.start(clock);
  private final FakeCluster cluster =
      FakeCluster.on(server).runStatefulSets().bindNewClaims().readyNewPods();
  private final Gateway gateway = new Gateway(server.url());
  private HealthWatcher watcher;

  @BeforeEach
  void failLongEnough() throws Exception {
    server.create(
        """
        {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db"},
         "spec": {"replicas": 3, "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {}}]}}
        """);
    cluster.monitor();
    watcher = builder().trustHeartbeatsIn("storage", "spare").start();
    cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
    eventually("it is seen", () -> decide(POLICY).reason() == Reason.TOO_EARLY);
    clock.advance(Duration.ofMinutes(5));
    eventually("it is safe", () -> decide(POLICY).isSafe());
  }

  private HealthWatcher.Builder builder() {
    return HealthWatcher.builder(gateway).withoutPods().clock(clock).logger(new RecordingLogger());
  }

  @AfterEach
  void close() {
    watcher.close();
    cluster.close();
    server.clearFaults();
    server.close();
  }

  private Decision decide(ReplacementPolicy policy) {
    return watcher.mayReplace("shop", "data-db-0", policy);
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
    assertThat(decide(POLICY).message()).endsWith("cannot be read: 500 etcd is down");
    assertThat(decide(LENIENT).isSafe()).isFalse();
    assertThat(VolumeReplacer.on(watcher).reconcile("shop", "data-db-0", LENIENT).reason())
        .isNotEqualTo(Reason.SAFE);
    assertThat(server.requests()).allMatch(request -> request.verb().matches("get|list|watch"));

    failLists(resource, FORBIDDEN);
    assertThat(decide(POLICY).isSafe()).isFalse();
    assertThat(decide(POLICY).message()).contains("RBAC does not allow");
    assertThat(decide(LENIENT).isSafe()).isEqualTo(resource.matches("leases|csinodes"));
  }

  @Test
  void pvcsAreListedInEachWatchedNamespaceAndOtherObjectsOnlyWhereTheyMatter() {
    server.clearRequests();

    assertThat(decide(POLICY).isSafe()).isTrue();

    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list"))
        .extracting(request -> request.resource() + " in " + request.namespace())
        .contains(
            "persistentvolumeclaims in ",
            "pods in shop",
            "leases in storage",
            "leases in spare",
            "statefulsets in shop",
            "poddisruptionbudgets in shop")
        .doesNotContain("pods in ", "leases in ");
  }

  @Test
  void aWatcherOfSeveralNamespacesListsThePvcsOfEach() throws Exception {
    watcher.close();
    watcher = builder().trustHeartbeatsIn("storage").inNamespaces("shop", "bank").start();
    clock.advance(Duration.ofMinutes(10)); // The start began the settle time.

    eventually(
        "a decision lists PVCs",
        () -> {
          server.clearRequests();
          var unused = decide(POLICY);
          return server.requestCount("list", "persistentvolumeclaims", "") > 0;
        });

    assertThat(server.requests())
        .filteredOn(ApiRequest.matching("list", "persistentvolumeclaims", ""))
        .extracting(ApiRequest::namespace)
        .containsExactlyInAnyOrder("shop", "bank");
  }

  @Test
  void withoutATrustedNamespaceAStaleHeartbeatInAnyBlocksAReplacement() throws Exception {
    watcher.close();
    watcher = builder().start();
    cluster.monitor().kill();

    clock.advance(Duration.ofHours(1));

    assertThat(decide(LENIENT).reason()).isEqualTo(Reason.STALE);
  }

  @Test
  void theDecisionSaysWhyAListFailed() {
    failLists("pods", FORBIDDEN);
    assertThat(decide(POLICY).message()).endsWith("Grant the permission to list them");

    failLists("pods", Fault.cut());
    assertThat(decide(POLICY).message()).endsWith("the API server does not respond");
  }

  @Test
  void heartbeatsCountEvenIfAnotherTrustedNamespaceIsForbidden() {
    server.failNext(Integer.MAX_VALUE, leasesIn("spare"), FORBIDDEN);
    assertThat(decide(POLICY).isSafe()).isTrue();

    server.failNext(Integer.MAX_VALUE, leasesIn("storage"), FORBIDDEN);
    assertThat(decide(POLICY).reason()).isEqualTo(Reason.NO_HEARTBEAT);
  }

  @Test
  void anErrorInOneTrustedNamespaceBlocksAReplacement() {
    server.failNext(Integer.MAX_VALUE, leasesIn("spare"), BROKEN);

    assertThat(decide(POLICY).isSafe()).isFalse();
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

  @ParameterizedTest
  @CsvSource({"storage, spare", "spare, storage", "another, storage"})
  void theHeartbeatCountsWhereverItsNamespaceIsNamed(String first, String second) throws Exception {
    watcher.close();
    watcher = builder().trustHeartbeatsIn(first, second).start();
    gateway.respondTo("GET .*/(spare|another)/leases.*", 403, "{}");
    cluster.monitor().kill();
    clock.advance(Duration.ofHours(1));

    assertThat(decide(LENIENT).reason()).isEqualTo(Reason.STALE);
  }

  @Test
  void aHeartbeatOutsideTheTrustedNamespacesDoesNotCount() throws Exception {
    watcher.close();
    watcher = builder().trustHeartbeatsIn("spare").start();
    clock.advance(Duration.ofHours(1));

    assertThat(decide(POLICY).reason()).isEqualTo(Reason.NO_HEARTBEAT);
  }
}

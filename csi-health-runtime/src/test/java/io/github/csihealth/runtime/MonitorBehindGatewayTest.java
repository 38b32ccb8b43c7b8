package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A monitor does not mistake a gateway's response for that of the API server. */
@Timeout(600)
class MonitorBehindGatewayTest {
  private static final String REVIEWS = "POST .*/selfsubjectaccessreviews";

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final Gateway gateway = new Gateway(server.url());

  @BeforeEach
  void prepare() {
    fixture.setApi(gateway);
    fixture.addClaim("data", DISK_SLOW);
  }

  /** A gateway's own bodies, and a cached Lease that names no holder. */
  static Stream<String> responsesToAWriteOfTheLease() {
    String cached = "{\"metadata\": {\"name\": \"lease\"}, \"spec\": {}}";
    return Stream.concat(Gateway.bodies(), Stream.of(cached));
  }

  private void startWithElection() {
    fixture.enableElection();
    fixture.startWithoutWaiting();
  }

  @ParameterizedTest
  @MethodSource("responsesToAWriteOfTheLease")
  void noReplicaLeadsUntilTheApiServerHasStoredTheLease(String body) {
    gateway.respondTo("(POST|PUT) .*/leases.*", 200, body);
    startWithElection();
    eventually("it tries again", () -> gateway.ownResponses() > 3);
    assertThat(log.has("which is this replica")).isFalse();
    assertThat(fixture.monitor().readiness().message()).contains("storage/lease cannot be used");

    gateway.forwardAll();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @Test
  void aMissingLeaseIsCreatedAlthoughAGatewayReplacesTheBodyOfIts404() {
    gateway.respondTo("GET .*/leases/lease", 404, Gateway.PAGE);
    startWithElection();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @Test
  void aGatewayWithoutARouteForLeasesIsNamed() {
    gateway.respondTo("(GET|POST) .*/leases.*", 404, Gateway.PAGE);
    startWithElection();

    eventually("it is logged", () -> log.has("that page is from a gateway or proxy"));
    assertThat(server.get("leases", "storage", "lease")).isEmpty();
  }

  @Test
  void aMockMaySendABare404ForAMissingLease() {
    gateway.respondTo("GET .*/leases/lease", 404, "");
    startWithElection();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.runtime.testing.Gateway#bodies")
  void anAccessReviewIsRetried(String body) {
    gateway.respondTo(REVIEWS, 200, body);
    fixture.startWithoutWaiting();
    eventually(
        "the response is read",
        () -> log.has("waiting for the API server") || fixture.monitor().isLeader());
    assertThat(fixture.monitor().isLeader()).isFalse();

    gateway.forwardAll();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 404})
  void aGatewayMayBlockAccessReviews(int status) {
    gateway.respondTo(REVIEWS, status, Gateway.PAGE);
    fixture.startWithoutWaiting();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @Test
  void aMockMaySendAReviewWithoutMetadata() {
    gateway.respondTo(REVIEWS, 200, "{\"status\": {\"allowed\": true}}");
    fixture.startWithoutWaiting();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }

  @ParameterizedTest
  @CsvSource({
    // resource, status, body, advice
    "persistentvolumeclaims, 400, {}, check the PVC label selector",
    "persistentvolumeclaims, 400, <html>, that page is from a gateway or proxy",
    "persistentvolumeclaims, 404, {}, check the namespace",
    "persistentvolumes, 400, {}, 'server URL, certificates and credentials'"
  })
  void onlyTheApiServers400ForPvcsPointsToTheSelector(
      String resource, int status, String body, String advice) {
    gateway.respondTo("GET /api/v1/" + resource + "\\?.*", status, body);
    fixture.configure(monitor -> monitor.claimSelector("app=db"));
    fixture.startWithoutWaiting();

    assertThat(fixture.awaitFailure()).hasMessageContaining(advice);
  }

  @Test
  void a400ForTheListWithoutASelectorDoesNotPointToTheSelector() {
    // Without the permission to patch everywhere, the monitor lists all PVCs for their namespaces.
    // That list does not carry the selector, so the selector cannot be the cause.
    gateway.respondTo("GET /api/v1/persistentvolumeclaims\\?limit=500", 400, "{}");
    var denial = new ApiAnswer(201, Map.of(), "{\"status\": {\"allowed\": false}}");
    fixture.setApi(
        new StreamInterceptor(gateway) {
          @Override
          public ApiAnswer send(String method, String path, String type, String body)
              throws IOException, InterruptedException {
            boolean isReview = (method + " " + path).matches(REVIEWS);
            return isReview ? denial : super.send(method, path, type, body);
          }
        });
    fixture.configure(monitor -> monitor.claimSelector("app=db"));
    fixture.startWithoutWaiting();

    assertThat(fixture.awaitFailure())
        .hasMessageEndingWith("server URL, certificates and credentials");
  }

  /**
   * With an election, the monitor tries its list of PVCs at startup. That request carries the
   * monitor's selector, so the advice names it, even if it is empty as here.
   */
  @Test
  void theStartupCheckOfACandidatePointsToTheSelectorAfterA400ForPvcs() {
    gateway.respondTo("GET /api/v1/persistentvolumeclaims.*", 400, "{}");
    startWithElection();

    assertThat(fixture.awaitFailure()).hasMessageEndingWith("check the PVC label selector");
  }

  @Test
  void aWatchErrorWithoutACodeIsRetried() {
    String watchOfPvcs = "GET .*/persistentvolumeclaims.*allowWatchBookmarks.*";
    gateway.respondTo(
        watchOfPvcs, 200, "{\"type\": \"ERROR\", \"object\": {\"message\": \"upstream closed\"}}");
    fixture.startWithoutWaiting();
    // An error without a code is logged with the status 0.
    eventually("it is logged", () -> log.has("cannot be watched: 0 upstream closed"));

    gateway.forwardAll();
    fixture.addClaim("later", DISK_SLOW);

    fixture.awaitHealth("later", "Degraded/DiskSlow");
  }

  @Test
  void aRejectedListDoesNotStopAMonitorThatHasWonItsElection() {
    // The permission check lists with another limit, and so passes.
    gateway.respondTo("GET /api/v1/persistentvolumes\\?limit=500", 403, "{}");
    startWithElection();
    eventually("it is logged", () -> log.has("persistentvolumes cannot be watched"));
    gateway.forwardAll();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
  }
}

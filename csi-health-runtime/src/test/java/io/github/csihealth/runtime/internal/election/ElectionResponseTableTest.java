package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Log;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed request of an election makes no second leader, and is logged if it lasts. */
@Timeout(600)
class ElectionResponseTableTest {
  private static final String FAILURES = "io.github.csihealth.runtime.testing.Failures#sample";
  private static final ElectionSettings ELECTION =
      new ElectionSettings(
          "shop", "lease", Duration.ofSeconds(15), Duration.ofSeconds(10), Duration.ofMillis(1));
  private static final int ATTEMPTS = 5;

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Gateway gateway = new Gateway(server.url());
  private final ManualTicker ticker = new ManualTicker();
  private final RecordingLogger log = new RecordingLogger();
  private final Candidate candidate = new Candidate(ticker);
  private final LeaderElector elector =
      new LeaderElector(
          TestCallers.of(gateway), ELECTION, candidate, ticker, new Log(log), () -> {});

  @AfterEach
  void close() {
    gateway.forwardAll();
    elector.close();
    server.close();
  }

  private void createLease(String holder) {
    server.create(
        """
        {"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
         "metadata": {"namespace": "shop", "name": "lease"},
         "spec": {"holderIdentity": "%s", "leaseDurationSeconds": 15}}
        """
            .formatted(holder));
  }

  private String lease() {
    return server.get("leases", "shop", "lease").orElse("");
  }

  /** Returns whether the replica leads after at most this many attempts. */
  private boolean compete(int attempts) throws InterruptedException {
    var made = new AtomicInteger();
    try {
      elector.await(
          () -> {
            if (made.incrementAndGet() > attempts) {
              throw new CancellationException();
            }
            return true;
          });
      return true;
    } catch (CancellationException e) {
      return false;
    }
  }

  private void assertLoggedWithoutUncheckedCause() {
    assertThat(log.lines()).anyMatch(line -> line.matches("WARNING .*shop/lease cannot be used.*"));
    assertThat(log.lines()).noneMatch(line -> line.contains("): grant that permission"));
  }

  private void assertLeadsOnceTheFailureEnds() throws InterruptedException {
    gateway.forwardAll();
    assertThat(compete(1)).isTrue();
    assertThat(lease()).contains(candidate.identity());
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedReadTakesNoLeaseFromItsHolder(int status, String body) throws Exception {
    createLease("other");
    gateway.respondTo("GET .*", status, body);

    assertThat(compete(ATTEMPTS)).isFalse();
    assertThat(lease()).contains("\"other\"");
    assertLoggedWithoutUncheckedCause();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aMissingLeaseIsCreatedAfterAny404(int status, String body) throws Exception {
    gateway.respondTo("GET .*", status, body);

    assertThat(compete(1)).isEqualTo(status == 404);
    if (status != 404) {
      assertLeadsOnceTheFailureEnds();
    }
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedCreationMakesNoLeader(int status, String body) throws Exception {
    gateway.respondTo("POST .*", status, body);

    assertThat(compete(ATTEMPTS)).isFalse();
    assertLoggedWithoutUncheckedCause();
    assertLeadsOnceTheFailureEnds();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedUpdateMakesNoLeader(int status, String body) throws Exception {
    createLease("");
    gateway.respondTo("PUT .*", status, body);

    assertThat(compete(ATTEMPTS)).isFalse();
    assertLoggedWithoutUncheckedCause();
    assertLeadsOnceTheFailureEnds();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedRenewalExtendsNoLeadership(int status, String body) throws Exception {
    assertThat(compete(1)).isTrue();

    assertNoRenewalCounts(status, body);
  }

  @Test
  void aCachedCopyOfTheLeaseIsNoRenewal() throws Exception {
    assertThat(compete(1)).isTrue();

    assertNoRenewalCounts(200, lease());
  }

  private void assertNoRenewalCounts(int status, String body) {
    gateway.respondTo("PUT .*", status, body);
    ticker.advance(Duration.ofSeconds(5));
    // Concurrent renewals conflict with each other, so a leader logs only the loss that follows.
    eventually("it is logged", () -> log.has("cannot be used") || status == 409);
    eventually("it keeps trying", () -> gateway.ownResponses() >= ATTEMPTS);
    assertThat(elector.isHeld()).as("before the renew deadline").isTrue();

    ticker.advance(Duration.ofSeconds(5));
    assertThat(elector.isHeld()).isFalse();
  }

  @Test
  void aLostRaceIsNotLogged() throws Exception {
    for (int race = 0; race < ATTEMPTS; race++) {
      gateway.respondTo("POST .*", 409, Gateway.PAGE);
      assertThat(compete(1)).isFalse();
      createLease("other");
      assertThat(compete(1)).isFalse();
      server.delete("leases", "shop", "lease");
    }

    assertThat(log.lines()).noneMatch(line -> line.startsWith("WARNING"));
  }

  @Test
  void conflictsForTheLeaseOfADeadLeaderAreLogged() throws Exception {
    createLease("other");
    assertThat(compete(1)).isFalse();
    ticker.advance(Duration.ofSeconds(16));
    gateway.respondTo("PUT .*", 409, "{}");

    assertThat(compete(ATTEMPTS)).isFalse();

    assertLoggedWithoutUncheckedCause();
  }

  @Test
  void anUnreadableResponseToTheCreationNamesThePost() {
    gateway.respondTo("POST .*", 200, "{}");
    var client = new LeaseClient(TestCallers.of(gateway), ELECTION);

    assertThat(catchThrowable(() -> client.writeAndGet(client.read())).toString())
        .endsWith("[POST /apis/coordination.k8s.io/v1/namespaces/shop/leases]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"other", ""})
  void aRenewedLeaseThatDoesNotNameTheReplicaMakesNoLeader(String holder) throws Exception {
    gateway.respondTo("(POST|PUT) .*", 200, renewedLease(holder));
    assertThat(compete(1)).as("after a creation").isFalse();
    createLease("");
    assertThat(compete(1)).as("after an update").isFalse();
  }

  @Test
  void aRenewedLeaseThatNamesNoHolderIsNoRenewal() throws Exception {
    assertThat(compete(1)).isTrue();
    assertNoRenewalCounts(200, renewedLease(""));
  }

  @Test
  void aCachedCopyOfItsOwnOldLeaseMakesNoLeader() throws Exception {
    server.create(renewedLease(candidate.identity()));
    gateway.respondTo("PUT .*", 200, lease());
    assertThat(compete(1)).isFalse();
  }

  private static String renewedLease(String holder) {
    return """
    {"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
     "metadata": {"namespace": "shop", "name": "lease"},
     "spec": {"holderIdentity": "%s", "renewTime": "2026-01-01T00:00:00.000000Z"}}
    """
        .formatted(holder);
  }

  @Test
  void theLeaseOfANewLeaderHasItsDuration() throws Exception {
    createLease("");
    server.patch("leases", "shop", "lease", "{\"spec\": {\"leaseDurationSeconds\": 1}}");
    assertThat(compete(1)).isTrue();
    assertThat(lease()).contains("\"leaseDurationSeconds\":15");
  }

  @Test
  void aStandbyBehindAProxyThatCachesTheLeaseLogsItsConflicts() throws Exception {
    createLease("other");
    gateway.respondTo("GET .*", 200, lease());
    server.patch("leases", "shop", "lease", "{\"spec\": {\"leaseTransitions\": 1}}");
    assertThat(compete(1)).isFalse();
    ticker.advance(Duration.ofSeconds(16));

    assertThat(compete(ATTEMPTS)).isFalse();
    assertThat(log.has("each write gets 409 Conflict")).isTrue();
    assertThat(lease()).contains("\"other\"");
  }
}

package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.runtime.internal.election.ElectorFixture.ELECTION;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsNextAttempt;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsWithinAttempts;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed request of an election makes no second leader, and is logged if it lasts. */
@Timeout(600)
class ElectionResponseTableTest {
  private static final String FAILURES = "io.github.csihealth.runtime.testing.Failures#sample";

  /** So many conflicts in a row count as a failure, and are logged. */
  private static final int ATTEMPTS = 5;

  @AutoClose private final ElectorFixture fixture = new ElectorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final ManualTicker ticker = fixture.ticker();
  private final RecordingLogger log = fixture.log();
  private final Candidate candidate = fixture.candidate();
  private final Gateway gateway = new Gateway(server.url());
  private final LeaderElector elector = fixture.newElector(ELECTION, gateway, ticker);

  private void assertLoggedWithoutBlamingPermissions() {
    assertThat(log.lines()).anyMatch(line -> line.matches("WARNING .*shop/lease cannot be used.*"));
    assertThat(log.lines()).noneMatch(line -> line.contains("): grant that permission"));
  }

  private void assertLeadsOnceTheFailureEnds() {
    gateway.forwardAll();
    assertThat(winsNextAttempt(elector)).isTrue();
    assertThat(fixture.lease()).contains(candidate.identity());
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedReadTakesNoLeaseFromItsHolder(int status, String body) {
    fixture.createLeaseHeldBy("other");
    gateway.respondTo("GET .*", status, body);

    assertThat(winsWithinAttempts(elector, ATTEMPTS)).isFalse();
    assertThat(fixture.lease()).contains("\"other\"");
    assertLoggedWithoutBlamingPermissions();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aMissingLeaseIsCreatedAfterAny404AndAfterNoOtherFailure(int status, String body) {
    gateway.respondTo("GET .*", status, body);

    assertThat(winsNextAttempt(elector)).isEqualTo(status == 404);
    if (status != 404) {
      assertLeadsOnceTheFailureEnds();
    }
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedCreationMakesNoLeader(int status, String body) {
    gateway.respondTo("POST .*", status, body);

    assertThat(winsWithinAttempts(elector, ATTEMPTS)).isFalse();
    assertLoggedWithoutBlamingPermissions();
    assertLeadsOnceTheFailureEnds();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedUpdateMakesNoLeader(int status, String body) {
    fixture.createFreeLease();
    gateway.respondTo("PUT .*", status, body);

    assertThat(winsWithinAttempts(elector, ATTEMPTS)).isFalse();
    assertLoggedWithoutBlamingPermissions();
    assertLeadsOnceTheFailureEnds();
  }

  @ParameterizedTest
  @MethodSource(FAILURES)
  void aFailedRenewalExtendsNoLeadership(int status, String body) {
    assertThat(winsNextAttempt(elector)).isTrue();

    assertNoRenewalCounts(status, body);
  }

  @Test
  void aCachedCopyOfTheLeaseIsNoRenewal() {
    assertThat(winsNextAttempt(elector)).isTrue();

    assertNoRenewalCounts(200, fixture.lease());
  }

  /**
   * Gives each renewal this response, and requires that the leadership ends at the renew deadline.
   */
  private void assertNoRenewalCounts(int status, String body) {
    gateway.respondTo("PUT .*", status, body);
    ticker.advance(ELECTION.renewDeadline().dividedBy(2));
    // A leader does not log a 409, because its concurrent renewals conflict with each other.
    if (status != 409) {
      eventually("it is logged", () -> log.has("cannot be used"));
    }
    eventually("it keeps trying", () -> gateway.ownResponses() >= ATTEMPTS);
    assertThat(elector.isHeld()).as("before the renew deadline").isTrue();

    ticker.advance(ELECTION.renewDeadline().dividedBy(2));
    assertThat(elector.isHeld()).isFalse();
  }

  @Test
  void aLostRaceIsNotLogged() {
    for (int race = 0; race < ATTEMPTS; race++) {
      gateway.respondTo("POST .*", 409, Gateway.PAGE);
      assertThat(winsNextAttempt(elector)).isFalse();
      fixture.createLeaseHeldBy("other");
      assertThat(winsNextAttempt(elector)).isFalse();
      server.delete("leases", "shop", "lease");
    }

    assertThat(log.lines()).noneMatch(line -> line.startsWith("WARNING"));
  }

  @Test
  void conflictsForTheLeaseOfADeadLeaderAreLogged() {
    fixture.createLeaseHeldBy("other");
    assertThat(winsNextAttempt(elector)).as("on first seeing the Lease").isFalse();
    fixture.outlastTheLease();
    gateway.respondTo("PUT .*", 409, "{}");

    assertThat(winsWithinAttempts(elector, ATTEMPTS)).isFalse();

    assertLoggedWithoutBlamingPermissions();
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
  void aRenewedLeaseThatDoesNotNameTheReplicaMakesNoLeader(String holder) {
    gateway.respondTo("(POST|PUT) .*", 200, renewedLease(holder));
    assertThat(winsNextAttempt(elector)).as("after a creation").isFalse();
    fixture.createFreeLease();
    assertThat(winsNextAttempt(elector)).as("after an update").isFalse();
  }

  @Test
  void aRenewedLeaseThatNamesNoHolderIsNoRenewal() {
    assertThat(winsNextAttempt(elector)).isTrue();
    assertNoRenewalCounts(200, renewedLease(/* holder= */ ""));
  }

  @Test
  void aCachedCopyOfItsOwnOldLeaseMakesNoLeader() {
    server.create(renewedLease(candidate.identity()));
    gateway.respondTo("PUT .*", 200, fixture.lease());
    assertThat(winsNextAttempt(elector)).isFalse();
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
  void aStandbyBehindAProxyThatCachesTheLeaseLogsItsConflicts() {
    fixture.createLeaseHeldBy("other");
    gateway.respondTo("GET .*", 200, fixture.lease());
    fixture.patchSpec("\"leaseTransitions\": 1"); // Makes the cached copy outdated.
    assertThat(winsNextAttempt(elector)).as("on first seeing the Lease").isFalse();
    fixture.outlastTheLease();

    assertThat(winsWithinAttempts(elector, ATTEMPTS)).isFalse();
    assertThat(log.has("each write gets 409 Conflict")).isTrue();
    assertThat(fixture.lease()).contains("\"other\"");
  }
}

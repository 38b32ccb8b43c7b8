package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.runtime.internal.election.ElectorFixture.CREATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.ELECTION;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.UPDATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.timing;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.win;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsNextAttempt;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When closing a {@link LeaderElector} releases its Lease. */
@Timeout(600)
class LeaseReleaseTest {
  @AutoClose private final ElectorFixture fixture = new ElectorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final ManualTicker ticker = fixture.ticker();
  private final Candidate candidate = fixture.candidate();
  private LeaderElector elector = fixture.newElector(ELECTION);

  @Test
  void aStandbyLeadsAtOnceWhenTheLeaderIsClosed() {
    win(elector);
    assertThat(elector.isHeld()).isTrue();
    var standbyLosses = new AtomicInteger();
    try (LeaderElector standby = fixture.newReplica(ELECTION, standbyLosses::incrementAndGet)) {
      var won = CompletableFuture.runAsync(() -> win(standby));
      long reads = server.requestCount("get", "leases", "");
      eventually("many attempts", () -> server.requestCount("get", "leases", "") > reads + 10);
      assertThat(won).isNotDone();

      elector.close();

      eventuallyReturns("it wins", won::join);
      assertThat(standby.isHeld()).isTrue();
    }
    eventually("the Lease is released", () -> !fixture.lease().contains("holderIdentity"));
    assertThat(fixture.losses() + standbyLosses.get()).as("closing is no loss").isZero();
    assertThat(server.requestCount("patch", "leases", ""))
        .as("it would need another permission")
        .isZero();
  }

  @Test
  void aLeaderThatHasNotNoticedItsSuccessorReleasesNothing() {
    win(elector);
    fixture.giveLeaseToAnotherReplica();
    String ofTheSuccessor = fixture.lease();

    elector.close();

    assertThat(fixture.lease()).isEqualTo(ofTheSuccessor);
  }

  /** After a pause of the process, the term can end before the renewing thread wakes up. */
  @Test
  void aLossIsReportedEvenIfTheElectorIsClosedBeforeItNotices() throws Exception {
    Duration hour = Duration.ofHours(1);
    Duration renewDeadline = hour.multipliedBy(3);
    elector =
        fixture.newElector(timing(hour.multipliedBy(4), renewDeadline, /* retryPeriod= */ hour));
    win(elector);
    Thread.sleep(100); // Lets that thread fall asleep. If it is late, it reports the loss itself.
    ticker.advance(renewDeadline);

    elector.close();

    eventually("the loss is reported", () -> fixture.losses() == 1);
    assertThat(fixture.lease()).as("it is left to expire").contains(candidate.identity());
  }

  @Test
  void aStandbyReleasesNothing() {
    fixture.createLeaseHeldBy("other");
    assertThat(winsNextAttempt(elector)).isFalse();
    server.clearRequests();

    elector.close();

    assertThat(server.requests()).isEmpty();
  }

  @Test
  void aReleaseIsRetriedAfterAConflict() {
    win(elector);
    server.failNext(2, UPDATE, Fault.status(409, "Conflict"));

    elector.close();

    assertThat(fixture.lease()).doesNotContain("holderIdentity");
    assertThat(elector.isHeld()).isFalse();
  }

  @Test
  void aReleaseGivesUpAfterThreeConflicts() {
    win(elector);
    server.failNext(10, UPDATE, Fault.status(409, "Conflict"));

    elector.close();

    assertThat(server.requests()).filteredOn(UPDATE).hasSize(3);
  }

  @Test
  void anInterruptedLeaderReleasesItsLeaseAndStaysInterrupted() {
    win(elector);

    Thread.currentThread().interrupt();
    elector.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(fixture.lease()).doesNotContain("holderIdentity");
  }

  @Test
  void aLeaseThatWasWonWithoutAResponseIsReleased() {
    server.failNext(1, CREATE, Fault.answerLost());
    assertThat(winsNextAttempt(elector)).isFalse();
    assertThat(fixture.lease()).contains(candidate.identity());

    elector.close();

    assertThat(fixture.lease()).doesNotContain("holderIdentity");
  }
}

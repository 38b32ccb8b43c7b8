package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.runtime.internal.election.ElectorFixture.CREATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.ELECTION;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.UPDATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.retryingEvery;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.win;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsNextAttempt;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.winsWithinAttempts;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a {@link LeaderElector} may take a Lease. */
@Timeout(600)
class LeaseAcquisitionTest {
  /** Shows that a refusal also holds for the attempt that follows it. */
  private static final int TWO_ATTEMPTS = 2;

  @AutoClose private final ElectorFixture fixture = new ElectorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final ManualTicker ticker = fixture.ticker();
  private final RecordingLogger log = fixture.log();
  private final Candidate candidate = fixture.candidate();
  private LeaderElector elector = fixture.newElector(ELECTION);

  @Test
  void aReplicaThatCannotWorkTakesNoLease() {
    assertThat(winsWithinAttempts(elector, TWO_ATTEMPTS, /* isEligible= */ () -> false)).isFalse();

    assertThat(server.requests()).isEmpty();
  }

  @Test
  void aLeaseThatKeepsBeingRenewedIsNeverTaken() {
    fixture.createLeaseHeldBy("other");

    for (int renewal = 1; renewal <= 5; renewal++) {
      // Each renewal comes before the 15 s of the Lease are over.
      ticker.advance(Duration.ofSeconds(10));
      fixture.patchSpec("\"renewTime\": \"2001-01-01T00:00:0%s.000000Z\"".formatted(renewal));

      assertThat(winsNextAttempt(elector)).isFalse();
    }

    assertThat(candidate.readiness().isOk()).isTrue();
  }

  @Test
  void aLeaseLastsItsDurationFromWhenItWasFirstSeen() {
    ticker.advance(Duration.ofHours(1));
    fixture.createLeaseHeldBy("other");
    assertThat(winsWithinAttempts(elector, TWO_ATTEMPTS)).isFalse();

    fixture.outlastTheLease();
    win(elector);

    assertThat(fixture.lease())
        .as("the fixture's four transitions, and this one")
        .contains(candidate.identity(), "\"leaseTransitions\":5");
  }

  /** The time in the Lease is by another machine's clock. */
  @ParameterizedTest
  @ValueSource(strings = {"2001-01-01T00:00:00.000000Z", "2099-01-01T00:00:00.000000Z"})
  void aLeaseEndsByTheElapsedClock(String renewTime) {
    server.create(
        """
        {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
         "metadata": {"namespace": "shop", "name": "lease", "labels": {"kept": "label"}},
         "spec": {"holderIdentity": "other", "leaseDurationSeconds": 2, "renewTime": "%s"}}
        """
            .formatted(renewTime));
    assertThat(winsWithinAttempts(elector, TWO_ATTEMPTS)).isFalse();

    ticker.advance(Duration.ofSeconds(2));
    assertThat(winsWithinAttempts(elector, TWO_ATTEMPTS)).isFalse();

    ticker.advance(Duration.ofMillis(1));
    assertThat(winsNextAttempt(elector)).isTrue();
    assertThat(fixture.lease()).contains("\"kept\":\"label\"");
  }

  @Test
  void theLeaseOfANewLeaderHasItsDuration() {
    fixture.createFreeLease();
    fixture.patchSpec("\"leaseDurationSeconds\": 1");
    assertThat(winsNextAttempt(elector)).isTrue();
    assertThat(fixture.lease()).contains("\"leaseDurationSeconds\":15");
  }

  @Test
  void theLoserOfARaceDoesNotLead() {
    server.failNext(TWO_ATTEMPTS, CREATE, Fault.status(409, "AlreadyExists"));

    assertThat(winsWithinAttempts(elector, TWO_ATTEMPTS)).isFalse();
  }

  @Test
  void aResponseThatComesAfterTheRenewDeadlineMakesNoLeader() {
    fixture.beforeEachRequest(CREATE, () -> ticker.advance(ELECTION.renewDeadline()));

    assertThat(winsNextAttempt(elector)).isFalse();
  }

  @Test
  void aFormerLeaderTakesItsOwnLeaseBackAfterEachOutage() {
    win(elector);

    for (int outage = 0; outage < 2; outage++) {
      ticker.advance(ELECTION.renewDeadline());
      int losses = outage + 1;
      eventually("the loss is noticed", () -> fixture.losses() == losses);
      elector.close();
      elector = fixture.newElector(ELECTION);
      // Rejected writes must not be mistaken for writes whose responses are lost.
      server.failNext(3, UPDATE, Fault.status(503, "Unavailable"));
      win(elector);
    }

    assertThat(log.has("the responses are lost")).isFalse();
  }

  @Test
  void aStandbyPausesBetweenItsAttempts() {
    Duration retryPeriod = Duration.ofMillis(200);
    elector = fixture.newElector(retryingEvery(retryPeriod));
    fixture.createLeaseHeldBy("other");
    var time = Stopwatch.createStarted();

    assertThat(winsWithinAttempts(elector, /* attempts= */ 3)).isFalse();

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(retryPeriod.multipliedBy(3));
  }

  @Test
  void aStandbyWaitsForARetryAfter() {
    server.failNext(1, request -> true, Fault.status(429, "Busy").withRetryAfter(1));
    var time = Stopwatch.createStarted();

    assertThat(winsNextAttempt(elector)).isFalse();

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void oneLostResponseIsNoReasonToStepAside() {
    server.failNext(1, CREATE, Fault.answerLost());

    win(elector);

    assertThat(log.has("the responses are lost")).isFalse();
  }

  @Test
  void aReplicaWhoseWritesKeepLosingTheirResponsesStepsAside() {
    server.failNext(2, CREATE.or(UPDATE), Fault.answerLost());
    var competing =
        new Thread(() -> {
          try {
            elector.await(() -> !log.has("the responses are lost"));
          } catch (InterruptedException e) {
            // The test has ended.
          }
        });
    competing.start();
    try {
      eventually("it says so", () -> log.has("the responses are lost"));
      assertThat(fixture.lease()).doesNotContain("holderIdentity");
    } finally {
      competing.interrupt();
      eventuallyReturns(
          "it stops competing", () -> Uninterruptibles.joinUninterruptibly(competing));
    }
  }
}

package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.runtime.TestCallers;
import io.github.csihealth.runtime.internal.supervision.Log;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** When a replica may take a Lease, and when it may release one. Time passes only by hand. */
@Timeout(600)
class LeaseHandoverTest {
  private static final ElectionSettings ELECTION =
      new ElectionSettings(
          "shop", "lease", Duration.ofSeconds(15), Duration.ofSeconds(10), Duration.ofMillis(1));
  private static final ElectionSettings PAUSING =
      new ElectionSettings(
          "shop", "lease", Duration.ofSeconds(15), Duration.ofSeconds(10), Duration.ofMillis(200));
  private static final Predicate<ApiRequest> UPDATE = ApiRequest.matching("update", "leases", "");
  private static final Predicate<ApiRequest> CREATE = ApiRequest.matching("create", "leases", "");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final ManualTicker ticker = new ManualTicker();
  private final RecordingLogger log = new RecordingLogger();
  private final Candidate candidate = new Candidate(ticker);
  private final AtomicInteger lostTerms = new AtomicInteger();
  private LeaderElector elector;

  @BeforeEach
  void start() {
    ticker.advance(Duration.ofDays(-1)); // System.nanoTime can be negative.
    compete(ELECTION);
  }

  private void compete(ElectionSettings election) {
    elector =
        new LeaderElector(
            TestCallers.of(server.url()),
            election,
            candidate,
            ticker,
            new Log(log),
            lostTerms::incrementAndGet);
  }

  @AfterEach
  void close() {
    server.clearFaults();
    elector.close();
    server.close();
  }

  private String lease() {
    return server.get("leases", "shop", "lease").orElse("");
  }

  private void createLeaseOfAnotherReplica() {
    server.create(
        """
        {"kind": "Lease", "apiVersion": "coordination.k8s.io/v1",
         "metadata": {"namespace": "shop", "name": "lease"},
         "spec": {"holderIdentity": "other", "leaseDurationSeconds": 15, "leaseTransitions": 4}}
        """);
  }

  private void patchSpec(String fields) {
    server.patch("leases", "shop", "lease", "{\"spec\": {" + fields + "}}");
  }

  /** Makes some attempts to acquire the Lease, which must all fail. */
  private void assertCannotAcquire(int attempts, BooleanSupplier isEligible) {
    var made = new AtomicInteger();
    BooleanSupplier untilTheLast =
        () -> {
          if (made.incrementAndGet() > attempts) {
            throw new IllegalStateException("still a standby");
          }
          return isEligible.getAsBoolean();
        };
    assertThatThrownBy(() -> elector.await(untilTheLast)).hasMessage("still a standby");
  }

  // ---- Taking

  @Test
  void aReplicaThatCannotWorkTakesNoLease() {
    assertCannotAcquire(2, () -> false);

    assertThat(server.requests()).isEmpty();
  }

  @Test
  void aLeaseThatKeepsBeingRenewedIsNeverTaken() {
    createLeaseOfAnotherReplica();
    var renewals = new AtomicInteger();

    assertCannotAcquire(
        5,
        () -> {
          ticker.advance(Duration.ofSeconds(10));
          patchSpec(
              "\"renewTime\": \"2001-01-01T00:00:0%s.000000Z\""
                  .formatted(renewals.incrementAndGet()));
          return true;
        });

    assertThat(candidate.readiness().isOk()).isTrue();
  }

  @Test
  void aLeaseLastsItsDurationFromWhenItWasFirstSeen() throws Exception {
    ticker.advance(Duration.ofHours(1));
    createLeaseOfAnotherReplica();
    assertCannotAcquire(2, () -> true);

    ticker.advance(Duration.ofSeconds(16));
    elector.await(() -> true);

    assertThat(lease()).contains(candidate.identity(), "\"leaseTransitions\":5");
  }

  @Test
  void theLoserOfARaceDoesNotLead() {
    server.failNext(2, CREATE, Fault.status(409, "AlreadyExists"));

    assertCannotAcquire(2, () -> true);
  }

  @Test
  void aResponseThatComesAfterTheRenewDeadlineMakesNoLeader() {
    server.failNext(
        1,
        request -> {
          if (CREATE.test(request)) {
            ticker.advance(ELECTION.renewDeadline());
          }
          return false;
        },
        Fault.cut());

    assertCannotAcquire(1, () -> true);
  }

  @Test
  void aReplicaWithoutAccessToTheLeaseIsNotReady() {
    createLeaseOfAnotherReplica();
    assertCannotAcquire(1, () -> true);

    server.failNext(1, request -> true, Fault.status(503, "Unavailable"));
    assertCannotAcquire(1, () -> true);
    assertThat(candidate.readiness().isOk()).as("in a short outage").isTrue();

    server.failNext(1, request -> true, Fault.status(403, "Forbidden"));
    assertCannotAcquire(1, () -> true);
    assertThat(candidate.readiness().message()).endsWith("grant that permission");
    assertThat(log.has("cannot be used (403")).isTrue();
  }

  @Test
  void aStandbyStaysReadyForAMinuteOfAnOutage() {
    createLeaseOfAnotherReplica();
    assertCannotAcquire(1, () -> true);
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "Unavailable"));

    ticker.advance(Duration.ofSeconds(59));
    assertCannotAcquire(1, () -> true);
    assertThat(candidate.readiness().isOk()).isTrue();

    ticker.advance(Duration.ofSeconds(1));
    assertCannotAcquire(1, () -> true);
    assertThat(candidate.readiness().message()).contains("cannot be used (503");
  }

  @Test
  void aReplicaThatHasNeverReachedTheLeaseIsNotReady() {
    server.failNext(1, request -> true, Fault.status(503, "Unavailable"));

    assertCannotAcquire(1, () -> true);

    assertThat(candidate.readiness().message()).contains("cannot be used (503");
  }

  @Test
  void aFormerLeaderTakesItsOwnLeaseBackAfterEachOutage() throws Exception {
    elector.await(() -> true);

    for (int outage = 0; outage < 2; outage++) {
      ticker.advance(ELECTION.renewDeadline());
      int losses = outage + 1;
      eventually("the loss is noticed", () -> lostTerms.get() == losses);
      elector.close();
      compete(ELECTION);
      server.failNext(3, UPDATE, Fault.status(503, "Unavailable"));
      elector.await(() -> true);
    }

    assertThat(log.has("the responses are lost")).isFalse();
  }

  // ---- Pauses, which a busy machine can only make longer

  @Test
  void aStandbyPausesBetweenItsAttempts() {
    compete(PAUSING);
    createLeaseOfAnotherReplica();
    var time = Stopwatch.createStarted();

    assertCannotAcquire(3, () -> true);

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(PAUSING.retryPeriod().multipliedBy(3));
  }

  @Test
  void aStandbyWaitsForARetryAfter() {
    server.failNext(1, request -> true, Fault.status(429, "Busy").withRetryAfter(1));
    var time = Stopwatch.createStarted();

    assertCannotAcquire(1, () -> true);

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void aLeaderPausesBetweenFailingRenewals() throws Exception {
    compete(PAUSING);
    elector.await(() -> true);
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "Unavailable"));
    server.clearRequests();
    var time = Stopwatch.createStarted();

    ticker.advance(PAUSING.retryPeriod());
    eventually("four attempts", () -> server.requests().size() >= 4);

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(PAUSING.retryPeriod().multipliedBy(3));
    eventually("it is logged", () -> log.has("cannot be used (503"));
  }

  // ---- Releasing

  @Test
  void aLeaderThatHasNotNoticedItsSuccessorReleasesNothing() throws Exception {
    elector.await(() -> true);
    patchSpec("\"holderIdentity\": \"other\"");
    String ofTheSuccessor = lease();

    elector.close();

    assertThat(lease()).isEqualTo(ofTheSuccessor);
  }

  /** After a pause of the process, the term can end before the renewing thread wakes up. */
  @Test
  void aLossIsReportedEvenIfTheElectorIsClosedBeforeItNotices() throws Exception {
    Duration hour = Duration.ofHours(1);
    compete(
        new ElectionSettings("shop", "lease", hour.multipliedBy(4), hour.multipliedBy(3), hour));
    elector.await(() -> true);
    Thread.sleep(100); // Lets that thread fall asleep. If it is late, it reports the loss itself.
    ticker.advance(hour.multipliedBy(3));

    elector.close();

    eventually("the loss is reported", () -> lostTerms.get() == 1);
    assertThat(lease()).as("it is left to expire").contains(candidate.identity());
  }

  @Test
  void aStandbyReleasesNothing() {
    createLeaseOfAnotherReplica();
    assertCannotAcquire(1, () -> true);
    server.clearRequests();

    elector.close();

    assertThat(server.requests()).isEmpty();
  }

  @Test
  void aReleaseIsRetriedAfterAConflict() throws Exception {
    elector.await(() -> true);
    server.failNext(2, UPDATE, Fault.status(409, "Conflict"));

    elector.close();

    assertThat(lease()).doesNotContain("holderIdentity");
    assertThat(elector.isHeld()).isFalse();
  }

  @Test
  void aReleaseGivesUpOnEndlessConflicts() throws Exception {
    elector.await(() -> true);
    server.failNext(10, UPDATE, Fault.status(409, "Conflict"));

    elector.close();

    assertThat(server.requests()).filteredOn(UPDATE).hasSize(3);
  }

  @Test
  void anInterruptedLeaderReleasesItsLeaseAndStaysInterrupted() throws Exception {
    elector.await(() -> true);

    Thread.currentThread().interrupt();
    elector.close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(lease()).doesNotContain("holderIdentity");
  }

  @Test
  void aLeaseThatWasWonWithoutAResponseIsReleased() {
    server.failNext(1, CREATE, Fault.answerLost());
    assertCannotAcquire(1, () -> true);
    assertThat(lease()).contains(candidate.identity());

    elector.close();

    assertThat(lease()).doesNotContain("holderIdentity");
  }

  @Test
  void oneLostResponseIsNoReasonToStepAside() throws Exception {
    server.failNext(1, CREATE, Fault.answerLost());

    elector.await(() -> true);

    assertThat(log.has("the responses are lost")).isFalse();
  }

  @Test
  void aReplicaWhoseWritesKeepLosingTheirResponsesStepsAside() {
    server.failNext(2, CREATE.or(UPDATE), Fault.answerLost());
    var competing =
        new Thread(
            () -> {
              try {
                elector.await(() -> !log.has("the responses are lost"));
              } catch (InterruptedException e) {
                // The test has ended.
              }
            });
    competing.start();
    try {
      eventually("it says so", () -> log.has("the responses are lost"));
      assertThat(lease()).doesNotContain("holderIdentity");
    } finally {
      competing.interrupt();
      eventuallyReturns(
          "it stops competing", () -> Uninterruptibles.joinUninterruptibly(competing));
    }
  }
}

package io.github.csihealth.runtime.internal.election;

import static io.github.csihealth.runtime.internal.election.ElectorFixture.CREATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.ELECTION;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.UPDATE;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.retryingEvery;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.timing;
import static io.github.csihealth.runtime.internal.election.ElectorFixture.win;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.common.base.Ticker;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a {@link LeaderElector} keeps its Lease, and when it loses it. */
@Timeout(600)
class LeaseRenewalTest {
  @AutoClose private final ElectorFixture fixture = new ElectorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final ManualTicker ticker = fixture.ticker();
  private final RecordingLogger log = fixture.log();

  private LeaderElector newLeader(ElectionSettings election) {
    LeaderElector leader = fixture.newElector(election);
    win(leader);
    return leader;
  }

  @ParameterizedTest
  @MethodSource("failedRenewals")
  void aLeaderSurvivesAFailedRenewal(String verb, Fault fault) {
    // So long that the test fails if a retry waits for the deadline.
    Duration renewDeadline = Duration.ofHours(2);
    var election =
        timing(Duration.ofHours(3), renewDeadline, /* retryPeriod= */ Duration.ofMillis(100));
    var time = new TickerAheadForTheTest();
    LeaderElector leader = fixture.newElector(election, Clients.plain(server.url()), time);
    win(leader);
    if (verb.equals("get")) { // A renewal reads only after a failure.
      server.failNext(1, UPDATE, Fault.status(409, "Conflict"));
    }
    server.failNext(1, request -> request.verb().equals(verb), fault);

    ticker.advance(renewDeadline.dividedBy(2));

    // Only this thread sees the first deadline pass, so the renewal may take any time.
    time.runAheadBy(renewDeadline.dividedBy(2));
    eventually("it is renewed", leader::isHeld);
    assertThat(fixture.losses()).isZero();
    assertThat(server.unusedFaults()).isEmpty();
  }

  static Stream<Arguments> failedRenewals() {
    return Stream.of(Fault.status(500, "InternalError"), Fault.hang(), Fault.answerLost())
        .flatMap(fault -> Stream.of(Arguments.of("get", fault), Arguments.of("update", fault)));
  }

  /**
   * The renew deadline is 10 s, as by default, and counts from the start of the last request that
   * succeeded. All further requests fail, so the one slow request must be enough.
   */
  @Test
  @Tag("slow")
  void aLeaderSurvivesARenewalThatTakesSixSeconds() {
    LeaderElector leader = newLeader(retryingEvery(Duration.ofSeconds(5)));
    Duration slowRequest = Duration.ofSeconds(6);
    delayNextRequestAndFailAllOthers(slowRequest);

    ticker.advance(Duration.ofMillis(3400)); // A renewal is due after a third of the 10 s.

    eventually("the next renewal", () -> server.requestCount("update", "leases", "") > 1);
    ticker.advance(ELECTION.renewDeadline().minus(slowRequest).minusMillis(1));
    assertThat(leader.isHeld()).isTrue();
    ticker.advance(Duration.ofMillis(1));
    assertThat(leader.isHeld()).as("10 s after the slow request began").isFalse();
  }

  private void delayNextRequestAndFailAllOthers(Duration delay) {
    var isNext = new AtomicBoolean(true);
    server.failNext(
        Integer.MAX_VALUE,
        request -> {
          if (isNext.getAndSet(false)) {
            ticker.advance(delay);
            return false;
          }
          return true;
        },
        Fault.status(503, "ServiceUnavailable"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLeaderThatCannotRenewLosesBeforeTheLeaseEnds(boolean requestsHang) {
    Duration renewDeadline = Duration.ofSeconds(2);
    LeaderElector leader =
        newLeader(
            timing(
                Duration.ofSeconds(3), renewDeadline, /* retryPeriod= */ Duration.ofMillis(100)));
    Fault fault = requestsHang ? Fault.hang() : Fault.status(403, "Forbidden");
    server.failNext(Integer.MAX_VALUE, request -> true, fault);

    long reads = server.requestCount("get", "leases", "");
    ticker.advance(renewDeadline.minusMillis(50));
    eventually(
        "a renewal has failed, so it reads the Lease",
        () -> server.requestCount("get", "leases", "") > reads);
    assertThat(leader.isHeld()).isTrue();

    ticker.advance(Duration.ofMillis(50));
    assertThat(leader.isHeld()).isFalse();
    fixture.awaitLoss();

    leader.close();
    assertThat(fixture.lease()).as("it is left to expire").contains("holderIdentity");
  }

  @Test
  void aLeaderLosesALeaseThatAnotherReplicaTook() {
    newLeader(ELECTION);

    fixture.giveLeaseToAnotherReplica();
    ticker.advance(ELECTION.retryPeriod());

    fixture.awaitLoss();
  }

  /**
   * This many renewals get a 409, and another replica takes the Lease during the last of them. The
   * next regular attempt is an hour away, so only an immediate read notices the loss.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aLeaderReadsAtOnceAfterAConflict(int conflicts) {
    Duration retryPeriod = Duration.ofHours(1);
    var updates = new AtomicInteger();
    fixture.beforeEachRequest(
        CREATE, () -> ticker.advance(retryPeriod)); // A renewal is then due at once.
    fixture.beforeEachRequest(
        UPDATE,
        () -> {
          if (updates.incrementAndGet() == conflicts) {
            server.delete("leases", "shop", "lease");
            fixture.createLeaseHeldBy("other");
          }
        });
    server.failNext(conflicts, UPDATE, Fault.status(409, "Conflict"));

    newLeader(timing(NEVER.multipliedBy(2), NEVER, retryPeriod));

    fixture.awaitLoss();
  }

  @Test
  void closingDoesNotInterruptTheCallbackForALoss() throws Exception {
    var isLost = new AtomicBoolean();
    var isClosed = new CountDownLatch(1);
    var wasInterrupted = new CompletableFuture<Boolean>();
    Runnable slowCallback =
        () -> {
          isLost.set(true);
          Uninterruptibles.awaitUninterruptibly(isClosed);
          wasInterrupted.complete(Thread.interrupted());
        };
    try (LeaderElector leader = fixture.newReplica(ELECTION, slowCallback)) {
      win(leader);
      fixture.giveLeaseToAnotherReplica();
      ticker.advance(ELECTION.retryPeriod());
      eventually("the Lease is lost", isLost::get);
    }
    isClosed.countDown();

    assertThat(wasInterrupted.get()).isFalse();
  }

  /** The timer thread sleeps for an hour, so it does not notice the deadline itself. */
  @Test
  void aLateRenewalDoesNotUndoALoss() {
    Duration renewDeadline = Duration.ofHours(10);
    var election =
        timing(Duration.ofHours(11), renewDeadline, /* retryPeriod= */ Duration.ofHours(1));
    var mayRespond = new CountDownLatch(1);
    // The creation takes half of the deadline, so a renewal is due at once. That takes the rest.
    fixture.beforeEachRequest(CREATE, () -> ticker.advance(renewDeadline.dividedBy(2)));
    fixture.beforeEachRequest(
        UPDATE,
        () -> {
          Uninterruptibles.awaitUninterruptibly(mayRespond);
          ticker.advance(renewDeadline.dividedBy(2));
        });
    var threads = new ThreadSpottingTicker();
    try (LeaderElector leader =
        fixture.newElector(election, Clients.plain(server.url()), threads)) {
      win(leader);
      eventually("the timer sleeps", threads::isTimerAsleep);

      mayRespond.countDown();

      eventually("the renewal has ended", threads::hasRenewalEnded);
      assertThat(leader.isHeld()).isFalse();
    }
    fixture.awaitLoss();
  }

  @Test
  void aLeaderPausesBetweenFailingRenewals() {
    Duration retryPeriod = Duration.ofMillis(200);
    newLeader(retryingEvery(retryPeriod));
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "Unavailable"));
    server.clearRequests();
    var time = Stopwatch.createStarted();

    ticker.advance(retryPeriod);
    eventually("four attempts", () -> server.requests().size() >= 4);

    assertThat(time.elapsed()).isGreaterThanOrEqualTo(retryPeriod.multipliedBy(3));
    eventually("it is logged", () -> log.has("cannot be used (503"));
  }

  /** Shows the test's thread a later time than the elector's threads. */
  private final class TickerAheadForTheTest extends Ticker {
    private final Thread test = Thread.currentThread();
    private Duration lead = Duration.ZERO;

    void runAheadBy(Duration time) {
      lead = time;
    }

    @Override
    public long read() {
      return ticker.read() + (Thread.currentThread().equals(test) ? lead.toNanos() : 0);
    }
  }

  /** Finds the elector's threads as they read the time: first its timer, and then a renewal. */
  private final class ThreadSpottingTicker extends Ticker {
    private final Thread test = Thread.currentThread();
    private final CopyOnWriteArrayList<Thread> threads = new CopyOnWriteArrayList<>();

    @Override
    public long read() {
      if (!Thread.currentThread().equals(test)) {
        threads.addIfAbsent(Thread.currentThread());
      }
      return ticker.read();
    }

    boolean isTimerAsleep() {
      return !threads.isEmpty() && threads.get(0).getState() == Thread.State.TIMED_WAITING;
    }

    /** The thread belongs to a pool, so only its stack shows that its task has ended. */
    boolean hasRenewalEnded() {
      return threads.size() > 1
          && Stream.of(threads.get(1).getStackTrace())
              .noneMatch(frame -> frame.getClassName().equals(LeaderElector.class.getName()));
    }
  }
}

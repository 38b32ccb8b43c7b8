package io.github.csihealth.runtime.internal.client;

import static io.github.csihealth.runtime.internal.monitor.DispatchFixture.SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.internal.monitor.DispatchFixture;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When the loop sleeps, what wakes it, and when it must not write. */
@Timeout(600)
class DispatchLoopTest {
  @AutoClose private final DispatchFixture fixture = new DispatchFixture();

  /** Provides the API server and the PVCs. Its monitor never runs. */
  private final MonitorFixture cluster = fixture.cluster();

  @Test
  @Tag("slow")
  void anIdleDispatcherRunsNoRoundAndIsNotStalled() throws InterruptedException {
    fixture.startAndAwaitSleep();
    var clockReads = new AtomicInteger();
    fixture.beforeEachClockRead(clockReads::incrementAndGet);

    // A round counts as stalled after a second plus the stall timeout. This waits 400 ms more.
    Thread.sleep(DispatchFixture.STALL_TIMEOUT.plusSeconds(1).plusMillis(400).toMillis());

    assertThat(clockReads).as("each round reads the clock").hasValue(0);
    assertThat(fixture.supervisor().problem()).isEmpty();
  }

  @Test
  void aPvcThatAWatchDeliversGetsTheWaitingReport() {
    fixture.startAndAwaitSleep();
    cluster.addClaim("late");
    fixture.controller().report("late", SLOW, fixture.now());
    Consumer<String> onWatchEvent = fixture.loop().waking(fixture::observe);

    onWatchEvent.accept("late");

    fixture.awaitSlowIsStored("late");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 5, 11})
  void noWriteBeginsAfterTheLeaseWasLost(int writesBeforeLoss) {
    int claims = 12;
    var controller = ClaimHealthController.forDriver(cluster.driver().name());
    for (int i = 0; i < claims; i++) {
      cluster.addClaim("claim-" + i);
      Claim claim = cluster.server().claim("shop", "claim-" + i);
      controller.observe(claim);
      controller.observe(Provisioned.volumeOf(cluster.server(), claim));
      controller.report("claim-" + i, SLOW, Instant.now());
    }
    var leaseChecks = new AtomicInteger();
    BooleanSupplier mayWrite = () -> leaseChecks.incrementAndGet() <= writesBeforeLoss;
    var supervisor = new Supervisor(new RecordingLogger(), Supervisor.DEFAULT_STALL_TIMEOUT);

    try (var loop = new DispatchLoop(controller, fixture.api(), mayWrite, supervisor)) {
      loop.start();
      eventually("all PVCs were tried", () -> leaseChecks.get() >= claims);
    }

    assertThat(cluster.server().requests()).hasSize(writesBeforeLoss);
  }

  @Test
  void aWriteIsRetriedWhenTheLeaseIsHeldAgain() {
    var isLeaseHeld = new AtomicBoolean();
    fixture.startAndAwaitSleep(isLeaseHeld::get);
    fixture.reportSlow("a");
    eventually("the write is held back", this::isRetryPlanned);

    isLeaseHeld.set(true);

    fixture.awaitSlowIsStored("a");
  }

  private boolean isRetryPlanned() {
    return fixture.controller().snapshot().failingWrites() > 0;
  }

  @Test
  void theEndOfATermIsNotMissedIfTheInterruptIsSwallowed() {
    fixture.startAndAwaitSleep();
    var isInRound = new CountDownLatch(1);
    var isStopped = new CountDownLatch(1);
    fixture.beforeEachClockRead(() -> {
      isInRound.countDown();
      Uninterruptibles.awaitUninterruptibly(isStopped);
      boolean unused = Thread.interrupted(); // Clears the flag, as a user's logger may.
    });
    fixture.loop().wake();
    Uninterruptibles.awaitUninterruptibly(isInRound);

    fixture.loop().stop();
    isStopped.countDown();

    eventually("the thread ends", () -> !fixture.isLoopAlive());
  }

  @Test
  void aRequestIsSentWhenTheClockJumpsPastItsTime() {
    startWithThePatchOfBDueInAnHour();

    fixture.setClockOffset(Duration.ofHours(2));

    fixture.awaitSlowIsStored("b");
  }

  @Test
  void aRequestIsNotDelayedWhenTheClockIsSetBackDuringTheSleep() {
    startWithThePatchOfBDueInAnHour();

    fixture.setClockOffset(Duration.ofDays(-1));

    eventually(
        "the patch is due within an hour of the new time",
        () -> {
          Instant due = fixture.controller().nextWakeUp().orElseThrow();
          return due.isBefore(fixture.now().plus(Duration.ofHours(1)));
        });
    assertThat(cluster.writes()).as("only that of a").isEqualTo(1);
  }

  private void startWithThePatchOfBDueInAnHour() {
    fixture.limitToOneWriteAnHour();
    fixture.startAndAwaitSleep();
    fixture.reportSlow("a");
    fixture.awaitSlowIsStored("a");
    fixture.reportSlow("b");
    eventually("the Events are sent", () -> fixture.controller().snapshot().pendingEvents() == 0);
    fixture.awaitSleep();
    assertThat(cluster.writes()).isEqualTo(1);
  }

  @Test
  void aRetryIsNotDelayedWhenTheClockIsSetBackJustBeforeTheSleep() {
    var isLeaseHeld = new AtomicBoolean();
    fixture.startAndAwaitSleep(isLeaseHeld::get);
    fixture.beforeEachClockRead(() -> {
      if (isRetryPlanned() && fixture.hasLoopFinishedItsRound()) {
        fixture.setClockOffset(Duration.ofDays(-1));
        isLeaseHeld.set(true);
      }
    });

    fixture.reportSlow("a");

    fixture.awaitSlowIsStored("a");
  }
}

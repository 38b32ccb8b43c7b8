package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ticker;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.Dispatcher;
import io.github.csihealth.runtime.internal.client.DispatchLoop;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.MonitorRig;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The dispatcher sleeps for up to a day here, so a test hangs if it relies on a periodic round. */
@Timeout(600)
class IdleDispatchTest {
  private static final Duration DAY = Duration.ofDays(1);
  private static final double ONCE_AN_HOUR = 1.0 / 3600;
  private static final String STORED = "Degraded/DiskSlow";
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(
          new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "DiskSlow", ""));

  private final MonitorRig rig = new MonitorRig();
  private final Supervisor supervisor = new Supervisor(rig.log, Duration.ofMillis(100));
  private final ClaimHealthController.Builder options =
      ClaimHealthController.builder(rig.fake.name()).eventHistory(false);
  private final AtomicInteger clockReads = new AtomicInteger();
  private final AtomicInteger refusedWrites = new AtomicInteger();

  private volatile Duration clockOffset = Duration.ZERO;
  private volatile boolean mayWrite = true;
  private volatile Thread dispatcherThread;
  private volatile Runnable onClockRead = () -> {};
  private ClaimHealthController controller;
  private DispatchLoop dispatcher;

  @AfterEach
  void close() throws Exception {
    if (dispatcher != null) {
      eventuallyReturns("the dispatcher closes", dispatcher::close);
    }
    rig.close();
  }

  @Test
  @Tag("slow")
  void anIdleDispatcherRunsNoRoundAndIsNotStalled() throws InterruptedException {
    startAndAwaitSleep();
    int reads = clockReads.get();
    Thread.sleep(1500);
    assertThat(clockReads).hasValue(reads);
    assertThat(supervisor.problem()).isEmpty();
  }

  @Test
  void aSingleReportIsWrittenBeforeItsPollEnds() {
    startAndAwaitSleep().report("a", SLOW);
    rig.awaitHealth("a", STORED);
  }

  @Test
  void theReportsOfAListAreWrittenBeforeItsPollEnds() {
    startAndAwaitSleep().reportAll(Map.of("a", SLOW));
    rig.awaitHealth("a", STORED);
  }

  @Test
  void aMissingVolumeIsWrittenBeforeItsPollEnds() {
    options.missingVolumeCondition(true);
    startAndAwaitSleep().reportMissing(Set.of("a"));
    eventually("the condition is stored", () -> !rig.conditions("a").isEmpty());
  }

  @Test
  void aPvcThatAWatchDeliversGetsTheWaitingReport() {
    startAndAwaitSleep();
    rig.claim("late");
    controller.report("late", SLOW, now());
    dispatcher.waking(this::observe).accept("late");
    rig.awaitHealth("late", STORED);
  }

  @Test
  void aWriteIsRetriedWhenTheLeaseIsHeldAgain() {
    mayWrite = false;
    startAndAwaitSleep().report("a", SLOW);
    eventually("the write is refused", () -> refusedWrites.get() > 0);
    mayWrite = true;
    rig.awaitHealth("a", STORED);
  }

  @Test
  void theEndOfATermIsNotMissedIfTheInterruptIsSwallowed() {
    startAndAwaitSleep();
    var isInRound = new CountDownLatch(1);
    var isStopped = new CountDownLatch(1);
    onClockRead =
        () -> {
          isInRound.countDown();
          Uninterruptibles.awaitUninterruptibly(isStopped);
          boolean unused = Thread.interrupted();
        };
    dispatcher.wake();
    Uninterruptibles.awaitUninterruptibly(isInRound);
    dispatcher.stop();
    isStopped.countDown();
    eventually("the thread ends", () -> !dispatcherThread.isAlive());
  }

  @Test
  void aRequestIsSentWhenTheClockJumpsPastItsTime() {
    startWithAPatchDueInAnHour();
    clockOffset = Duration.ofHours(2);
    rig.awaitHealth("b", STORED);
  }

  @Test
  void aRequestIsNotDelayedWhenTheClockIsSetBackDuringTheSleep() {
    startWithAPatchDueInAnHour();
    clockOffset = DAY.negated();
    eventually(
        "the patch is due within an hour of the new time",
        () -> controller.nextWakeUp().orElseThrow().isBefore(now().plus(Duration.ofHours(1))));
    assertThat(rig.writes()).isEqualTo(1);
  }

  private void startWithAPatchDueInAnHour() {
    options.rateLimit(ONCE_AN_HOUR, 1);
    PollContext poll = startAndAwaitSleep();
    poll.report("a", SLOW);
    rig.awaitHealth("a", STORED);
    poll.report("b", SLOW);
    eventually("the Events are sent", () -> controller.snapshot().pendingEvents() == 0);
    awaitSleep();
    assertThat(rig.writes()).isEqualTo(1);
  }

  @Test
  void aRetryIsNotDelayedWhenTheClockIsSetBackJustBeforeTheSleep() {
    mayWrite = false;
    PollContext poll = startAndAwaitSleep();
    onClockRead =
        () -> {
          boolean areRetriesPlanned = controller.snapshot().failingWrites() > 0;
          if (areRetriesPlanned && isInSleeper(Thread.currentThread())) {
            clockOffset = DAY.negated();
            mayWrite = true;
          }
        };
    poll.report("a", SLOW);
    rig.awaitHealth("a", STORED);
  }

  @Test
  void theSleepCountsForTheRateLimitIfTheClockIsSetBack() {
    createController(options.rateLimit(ONCE_AN_HOUR, 1));
    var ticker = new ManualTicker();
    var clock = new ControllerClock(controller, this::now, ticker);
    controller.report("a", SLOW, now());
    sendDue(clock);

    ticker.advance(Duration.ofMinutes(61));
    clockOffset = DAY.negated();
    controller.report("b", SLOW, now());
    sendDue(clock);
    assertThat(rig.conditions("b")).containsExactly(STORED);
  }

  @Test
  void thePublicDispatcherNeedsNoWake() {
    createController(options);
    try (var unwoken = new Dispatcher(controller, rig.api)) {
      unwoken.start();
      for (String name : Set.of("a", "b")) {
        eventually("it is idle", () -> controller.nextWakeUp().orElse(Instant.MAX).isAfter(now()));
        controller.report(name, SLOW, now());
        rig.awaitHealth(name, STORED);
      }
    }
  }

  private void sendDue(ControllerClock clock) {
    controller.sendDue(
        request ->
            rig.api.send(request.method(), request.path(), request.contentType(), request.body()),
        clock::advance);
  }

  private Instant now() {
    return Instant.now().plus(clockOffset);
  }

  private Instant readClock() {
    clockReads.incrementAndGet();
    dispatcherThread = Thread.currentThread();
    onClockRead.run();
    return now();
  }

  private boolean checkLease() {
    boolean isHeld = mayWrite;
    if (!isHeld) {
      refusedWrites.incrementAndGet();
    }
    return isHeld;
  }

  private void createController(ClaimHealthController.Builder builder) {
    controller = builder.build();
    for (String name : Set.of("a", "b")) {
      rig.claim(name);
      observe(name);
    }
  }

  private void observe(String name) {
    var claim = rig.server.claim("shop", name);
    controller.observe(claim);
    controller.observe(
        PersistentVolume.parse(
            rig.server.get("persistentvolumes", "", claim.volumeName()).orElseThrow()));
  }

  private PollContext startAndAwaitSleep() {
    createController(options);
    var clock = new ControllerClock(controller, this::readClock, Ticker.systemTicker());
    var timing = new DispatchLoop.Timing(clock::advance, DAY, DAY);
    dispatcher = new DispatchLoop(controller, rig.api, this::checkLease, supervisor, timing);
    dispatcher.start();
    awaitSleep();
    return new PollContext(settings(), controller, dispatcher);
  }

  private void awaitSleep() {
    eventually(
        "the dispatcher sleeps",
        () ->
            isInSleeper(dispatcherThread)
                && dispatcherThread.getState() == Thread.State.TIMED_WAITING);
  }

  private static boolean isInSleeper(Thread thread) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame -> frame.getClassName().endsWith(".Sleeper"));
  }

  private Settings settings() {
    return new Settings(
        /* api= */ null,
        rig.fake.name(),
        new CallbackSource(handles -> Map.of()),
        /* interval= */ DAY,
        /* timeout= */ DAY,
        /* claimSelector= */ "",
        /* annotations= */ false,
        /* election= */ Optional.empty(),
        Ticker.systemTicker(),
        /* heartbeatNamespace= */ Optional.empty(),
        /* withdrawalTimeout= */ DAY,
        /* controllerOptions= */ builder -> {},
        /* onLeadershipLost= */ () -> {},
        supervisor);
  }
}

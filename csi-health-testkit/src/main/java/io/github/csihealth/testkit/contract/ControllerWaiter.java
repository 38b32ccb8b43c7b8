package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import io.github.csihealth.testkit.contract.Violation.Symptom;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Lets the controller work until a condition holds, and decides how much simulated and real time it
 * gets for that. Here, a step is one call of a stepped controller. Each wait begins with a fixed
 * number of rounds. In each round, a stepped controller takes a step after a growing simulated
 * interval, and any other controller gets a few milliseconds. What follows depends on the
 * controller:
 *
 * <ul>
 *   <li>A stepped controller with <em>idle</em> steps, which neither poll nor read the clock, may
 *       be backing off by another clock. It gets the rest of a limit in real time.
 *   <li>A controller that runs in real time, or that has an informer, also gets the rest of the
 *       limit.
 *   <li>Any other controller runs wholly on the simulated clock, and gets no real time.
 * </ul>
 *
 * <p>Only the test's thread uses this class.
 */
final class ControllerWaiter {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(10);

  /** The simulated interval doubles with each round, up to this limit of about 11 minutes. */
  private static final Duration LONGEST_INTERVAL = POLL_INTERVAL.multipliedBy(64);

  /**
   * The intervals of this many rounds add up to over two hours, which outlasts any sensible
   * backoff.
   */
  private static final int INITIAL_ROUNDS = 20;

  /** The real time between two checks of the condition. */
  private static final Duration REAL_PAUSE = Duration.ofMillis(5);

  private final ContractEnvironment environment;
  private final ControllerLifecycle lifecycle;
  private final InformerDetector informer;
  private final Duration timeout;

  /** The number of idle steps so far. */
  private long idleSteps;

  /** Whether the steps have ever been idle for a whole timeout. */
  private boolean hasStoodStill;

  /** Whether idle steps earn real time. Only {@link #stopWaitingIfStoodStill} turns this off. */
  private boolean waitsForIdleSteps = true;

  ControllerWaiter(
      ContractEnvironment environment,
      ControllerLifecycle lifecycle,
      InformerDetector informer,
      Duration timeout) {
    this.environment = environment;
    this.lifecycle = lifecycle;
    this.informer = informer;
    this.timeout = timeout;
  }

  /**
   * Returns whether the condition came true in time.
   *
   * @param rule the rule to blame if the controller exits
   * @param limit the real time to wait, if the controller gets any
   */
  boolean await(ContractRule rule, BooleanSupplier condition, Duration limit) throws Exception {
    var elapsed = Stopwatch.createStarted();
    long idleBefore = idleSteps;
    if (awaitForInitialRounds(rule, condition)) {
      return true;
    }
    long newIdleSteps = idleSteps - idleBefore;
    if (newIdleSteps == 0 && environment.time().isSimulated()) {
      informer.awaitFirstWatch(); // The steps may have ended before an informer could connect.
    }
    if (!getsRealTime(newIdleSteps)) {
      return false;
    }
    long activityBefore = environment.activity();
    Duration timeLeft = limit.minusNanos(elapsed.elapsed(NANOSECONDS));
    if (awaitUntilLimit(rule, condition, timeLeft, newIdleSteps)) {
      return true;
    }
    recordIfStoodStill(activityBefore, limit);
    return false;
  }

  private boolean getsRealTime(long newIdleSteps) {
    if (newIdleSteps > 0) {
      return waitsForIdleSteps; // The controller may be backing off by another clock.
    }
    return needsRealTime();
  }

  /** Records a standstill, which is a wait of a whole timeout without a poll or a clock read. */
  private void recordIfStoodStill(long activityBefore, Duration limit) {
    boolean hadWholeTimeout = limit.compareTo(timeout) >= 0;
    if (environment.activity() == activityBefore && hadWholeTimeout) {
      hasStoodStill = true;
    }
  }

  /**
   * Stops giving real time to idle steps, if the controller has ever stood still. Call this once
   * the controller has broken an enabled rule, or else each later test would spend several timeouts
   * on the same bug.
   */
  void stopWaitingIfStoodStill() {
    if (hasStoodStill) {
      waitsForIdleSteps = false;
    }
  }

  private boolean awaitForInitialRounds(ContractRule rule, BooleanSupplier condition)
      throws Exception {
    Duration interval = POLL_INTERVAL;
    for (int round = 0; !condition.getAsBoolean(); round++) {
      if (round == INITIAL_ROUNDS) {
        return false;
      }
      work(rule, interval);
      interval = Comparators.min(interval.multipliedBy(2), LONGEST_INTERVAL);
    }
    return true;
  }

  /**
   * Lets the controller work until the condition holds or the limit has passed in real time.
   *
   * @param lostSteps how many steps of the initial rounds were idle. Once the controller is active
   *     again, it gets one long simulated interval for each
   */
  private boolean awaitUntilLimit(
      ContractRule rule, BooleanSupplier condition, Duration limit, long lostSteps)
      throws Exception {
    var elapsed = Stopwatch.createStarted();
    long stepsToMakeUp = lostSteps;
    while (!condition.getAsBoolean()) {
      if (elapsed.elapsed(NANOSECONDS) > NANOSECONDS.convert(limit)) {
        return false;
      }
      if (needsRealTime()) {
        workWithFastClock(rule);
      } else {
        boolean wasActive = workWithSlowClock(rule);
        if (wasActive && stepsToMakeUp > 0) {
          stepsToMakeUp--;
          environment.time().advance(LONGEST_INTERVAL);
        }
      }
    }
    return true;
  }

  /**
   * Runs one round for a controller that {@linkplain #needsRealTime needs real time}. Simulated
   * time says nothing about the lag of such a controller, so the simulated clock may advance
   * freely, even though that excuses any backoff.
   */
  private void workWithFastClock(ContractRule rule) throws Exception {
    work(rule, LONGEST_INTERVAL);
  }

  /**
   * Runs one round for a controller that gets real time only because of its idle steps. The
   * simulated clock advances as slowly as the real clock, because thousands of long intervals would
   * excuse a backoff of weeks.
   *
   * @return whether the controller polled or read the clock
   */
  private boolean workWithSlowClock(ContractRule rule) throws Exception {
    long idleBefore = idleSteps;
    Thread.sleep(REAL_PAUSE.toMillis());
    work(rule, REAL_PAUSE);
    return idleSteps == idleBefore;
  }

  /**
   * Lets the controller work for a moment, which is one step if it is stepped.
   *
   * @param simulatedTime how far the clock advances before the step
   */
  void work(ContractRule rule, Duration simulatedTime) throws Exception {
    lifecycle.restartOrFailIfExited(rule);
    if (environment.hasRejectedProtobufFor(TestClaim.PVC_RESOURCE)) {
      throw new Violation(rule, "the controller writes PVCs as protobuf", Symptom.STANDSTILL);
    }
    if (needsRealTime()) {
      Thread.sleep(REAL_PAUSE.toMillis());
    }
    if (lifecycle.isStepped()) {
      environment.time().advance(simulatedTime);
      long activityBefore = environment.activity();
      lifecycle.step();
      if (environment.activity() == activityBefore) {
        idleSteps++;
      }
    }
  }

  /** Whether the controller, or at least its informer, works in real time. */
  boolean needsRealTime() {
    return !environment.time().isSimulated() || informer.hasWatched();
  }
}

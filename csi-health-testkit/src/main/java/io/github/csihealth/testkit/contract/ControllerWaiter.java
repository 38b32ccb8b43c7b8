package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import io.github.csihealth.testkit.contract.Violation.Symptom;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Lets the controller work until a condition holds, and decides how much time it gets for that. A
 * <em>step</em> is one call of a stepped controller, and is <em>idle</em> if the controller neither
 * polls nor reads the clock. A <em>round</em> is one step after a simulated interval, or a few real
 * milliseconds for a controller that is not stepped.
 *
 * <p>Each wait begins with {@link #INITIAL_ROUNDS} rounds. If the condition does not hold by then,
 * the first case that applies decides whether the wait continues, up to a limit in real time:
 *
 * <ol>
 *   <li>Some steps were idle, so the controller may be backing off by another clock. The wait
 *       continues, unless {@link #stopWaitingIfStoodStill} has taken effect.
 *   <li>The controller runs in real time, or has an informer. The wait continues.
 *   <li>The controller runs wholly on the simulated clock. The wait fails.
 * </ol>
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
    long initialIdleSteps = idleSteps - idleBefore;
    if (initialIdleSteps == 0 && environment.time().isSimulated()) {
      informer.awaitFirstWatch(); // The steps may have ended before an informer could connect.
    }
    if (!getsRealTime(initialIdleSteps)) {
      return false;
    }
    long activityBefore = environment.activity();
    Duration timeLeft = limit.minusNanos(elapsed.elapsed(NANOSECONDS));
    if (awaitUntilLimit(rule, condition, timeLeft, initialIdleSteps)) {
      return true;
    }
    recordIfStoodStill(activityBefore, limit);
    return false;
  }

  /** Decides between the three cases of the class comment. */
  private boolean getsRealTime(long initialIdleSteps) {
    if (initialIdleSteps > 0) {
      return waitsForIdleSteps; // This case wins, even if the controller needs real time.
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
   * <p>For each idle step of the initial rounds, a later active step is followed by a long
   * simulated interval. A controller that was backing off by another clock may next wait on the
   * simulated clock, as for a rate limit. The intervals of the idle steps passed before that wait
   * began, and the slow clock alone would not end it in time.
   */
  private boolean awaitUntilLimit(
      ContractRule rule, BooleanSupplier condition, Duration limit, long initialIdleSteps)
      throws Exception {
    var elapsed = Stopwatch.createStarted();
    long longIntervalsGiven = 0;
    while (!condition.getAsBoolean()) {
      if (elapsed.elapsed(NANOSECONDS) > NANOSECONDS.convert(limit)) {
        return false;
      }
      if (needsRealTime()) {
        workWithFastClock(rule);
        continue;
      }
      boolean wasActive = workWithSlowClock(rule);
      if (wasActive && longIntervalsGiven < initialIdleSteps) {
        longIntervalsGiven++;
        environment.time().advance(LONGEST_INTERVAL);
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
    Thread.sleep(REAL_PAUSE);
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
      Thread.sleep(REAL_PAUSE);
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

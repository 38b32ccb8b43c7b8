package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * How much simulated time a stepped controller gets, and when it gets real time as well. It gets
 * real time if it may have an informer, which needs that to deliver events.
 */
@Timeout(600)
class ControllerRunnerTest {
  private static final Duration LONG_TIMEOUT = Duration.ofDays(1);
  private static final Duration SHORT_WAIT = Duration.ofMillis(1);

  /** More than the 20 rounds that {@link ControllerWaiter} plays before it needs real time. */
  private static final int BEYOND_SIMULATED_ROUNDS = 30;

  private final ScheduledExecutorService informer = Executors.newSingleThreadScheduledExecutor();
  private final List<Instant> polls = new ArrayList<>();

  /** Asked in each step. In an idle step the controller returns without polling. */
  private BooleanSupplier isIdle = () -> false;

  private ContractEnvironment env;
  private ControllerRunner runner;

  @BeforeEach
  void open() throws IOException {
    env = new ContractEnvironment("csi.example.com");
  }

  @AfterEach
  void close() throws IOException {
    informer.shutdownNow();
    env.close();
  }

  private void start(Duration timeout, ControllerUnderTest.Action inEachPoll) throws Exception {
    var controller =
        ControllerUnderTest.stepped(() -> {
          if (isIdle.getAsBoolean()) {
            return;
          }
          polls.add(env.clock().instant());
          env.vendorHealth(); // The runner counts this call as a poll.
          inEachPoll.run();
        });
    runner = new ControllerRunner(env, () -> controller, timeout);
    runner.start(REPORTS_ARE_STORED);
  }

  /** Returns {@code Void}, so that an executor can run it as a {@code Callable}. */
  private Void sendGet(String resource) throws IOException {
    URI.create(env.apiServerUrl() + "/api/v1/" + resource).toURL().openStream().close();
    return null;
  }

  /**
   * Waits for more polls than the simulated rounds give, and returns whether they have happened.
   */
  private boolean getsRealTime() throws Exception {
    int beyondSimulatedTime = polls.size() + BEYOND_SIMULATED_ROUNDS;
    return runner.await(REPORTS_ARE_STORED, () -> polls.size() > beyondSimulatedTime);
  }

  @Test
  void aReportIsLateAfterSixMinutesOfPollsEveryTenSeconds() throws Exception {
    start(LONG_TIMEOUT, () -> sendGet("persistentvolumeclaims"));
    Instant reported = env.time().now();

    assertThat(runner.awaitWithoutBackoff(REPORTS_ARE_STORED, () -> false)).isFalse();

    assertThat(intervalsInSeconds()).containsOnly(10L);
    Instant firstPollAfterSixMinutes = reported.plus(Duration.ofMinutes(6)).plusSeconds(10);
    assertThat(env.time().now()).isEqualTo(firstPollAfterSixMinutes);
  }

  @Test
  void aControllerThatPollsRarelyGetsTenPollsToStoreAReport() throws Exception {
    start(LONG_TIMEOUT, () -> sendGet("persistentvolumeclaims"));
    isIdle =
        () ->
            env.clock()
                .instant()
                .isBefore(polls.get(polls.size() - 1).plus(Duration.ofMinutes(10)));
    int before = polls.size();

    assertThat(runner.awaitWithoutBackoff(REPORTS_ARE_STORED, () -> false)).isFalse();

    assertThat(polls).hasSize(before + 10);
  }

  @Test
  void theIntervalsOfAWaitGrowToElevenMinutesAndOutlastTwoHours() throws Exception {
    start(LONG_TIMEOUT, () -> sendGet("persistentvolumeclaims"));
    Instant start = env.time().now();

    assertThat(runner.await(REPORTS_ARE_STORED, () -> false)).isFalse();

    long longest = 640; // 10 seconds, doubled six times. That is about 11 minutes.
    assertThat(intervalsInSeconds()).startsWith(10L, 20L, 40L).endsWith(longest, longest);
    assertThat(Duration.between(start, env.time().now()))
        .isBetween(Duration.ofHours(2), Duration.ofHours(3));
  }

  private List<Long> intervalsInSeconds() {
    return IntStream.range(1, polls.size())
        .mapToObj(i -> Duration.between(polls.get(i - 1), polls.get(i)).toSeconds())
        .toList();
  }

  @Test
  void aWatchFromAnEarlierHistoryStepCountsAsAnInformer() throws Exception {
    start(LONG_TIMEOUT, () -> sendGet("persistentvolumeclaims"));
    sendGet("persistentvolumes?watch=true");
    env.beginStep(); // The watch now belongs to an earlier step of the history.

    assertThat(getsRealTime()).isTrue();
  }

  @Test
  void anInformerMayConnectAfterTheSimulatedPolls() throws Exception {
    start(LONG_TIMEOUT, () -> {});
    sendGet("persistentvolumeclaims");
    sendGet("persistentvolumes");
    Future<?> watch =
        informer.schedule(
            () -> sendGet("persistentvolumes?watch=true"), 300, TimeUnit.MILLISECONDS);

    assertThat(getsRealTime()).isTrue();
    watch.get();
  }

  @Test
  void aControllerThatKeepsListingIsNotWaitedFor() throws Exception {
    start(LONG_TIMEOUT, () -> sendGet("persistentvolumeclaims"));

    assertThat(getsRealTime()).isFalse();
  }

  @Test
  void theWaitForAnInformerEndsWithTheTimeout() throws Exception {
    start(Duration.ofMillis(50), () -> {});

    assertThat(getsRealTime()).isFalse();
  }

  @Test
  void idleStepsExcuseNoLongPauseOnTheSimulatedClock() throws Exception {
    start(LONG_TIMEOUT, () -> {});
    var steps = new AtomicInteger();
    isIdle = () -> steps.incrementAndGet() % 2 == 0;

    // Every second step is idle, so this waits for 100 idle steps.
    assertThat(runner.await(REPORTS_ARE_STORED, () -> steps.get() > 200)).isTrue();
    // The simulated rounds take under 3 hours. 100 idle steps of 11 minutes would add 18 more.
    assertThat(env.time().now()).isBefore(polls.get(0).plus(Duration.ofHours(5)));
  }

  @Test
  void theSimulatedTimeOfIdleStepsIsMadeUp() throws Exception {
    start(LONG_TIMEOUT, () -> {});
    idleForSteps(BEYOND_SIMULATED_ROUNDS);

    assertThat(getsRealTime()).isTrue();
    // The simulated rounds take over two hours, and the controller gets them after its pause.
    Instant firstPollAfterThePause = polls.get(1);
    assertThat(env.time().now()).isAfter(firstPollAfterThePause.plus(Duration.ofHours(2)));
  }

  @Test
  void afterAStandstillPausesAreAwaitedUntilARuleFails() throws Exception {
    start(/* timeout= */ SHORT_WAIT, () -> {});
    idleUntilAWaitGivesUp(SHORT_WAIT); // To idle for a whole timeout is a standstill.
    assertThat(outwaitsAPause()).isTrue();

    runner.waiter().stopWaitingIfStoodStill(); // The contract calls this when a rule fails.
    assertThat(outwaitsAPause()).isFalse();
  }

  @Test
  void aPauseBelowTheTimeoutIsNoStandstill() throws Exception {
    start(LONG_TIMEOUT, () -> {});
    idleUntilAWaitGivesUp(SHORT_WAIT);

    runner.waiter().stopWaitingIfStoodStill(); // The contract calls this when a rule fails.
    assertThat(outwaitsAPause()).isTrue();
  }

  private void idleForSteps(int steps) {
    var left = new AtomicInteger(steps);
    isIdle = () -> left.getAndDecrement() > 0;
  }

  private void idleUntilAWaitGivesUp(Duration limit) throws Exception {
    isIdle = () -> true;
    assertThat(runner.await(REPORTS_ARE_STORED, () -> false, limit)).isFalse();
  }

  /**
   * Lets the controller idle for all simulated rounds, and returns whether its next poll is
   * awaited.
   */
  private boolean outwaitsAPause() throws Exception {
    idleForSteps(BEYOND_SIMULATED_ROUNDS);
    int before = polls.size();
    return runner.await(REPORTS_ARE_STORED, () -> polls.size() > before, LONG_TIMEOUT);
  }
}

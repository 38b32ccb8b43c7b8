package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A backend that is down from the start, for a long time, or for some of its 2,000 volumes. A poll
 * stops calling once failures in a row have used up the budget of {@code VolumeGroup}, and
 * <i>skips</i> the remaining volumes. Unless a test says otherwise, the driver has no list and all
 * volumes are healthy.
 *
 * <p>A success or a {@code NOT_FOUND} refills the budget. Volumes that began to fail at different
 * times form separate groups, so that one group's failures do not skip the volumes of another.
 *
 * <p>If the driver has a list, a poll retries the first failed list at once, unless it was
 * throttled. After two failed lists in a row, the poll <i>falls back</i> to a call for each volume.
 */
@Timeout(600)
class PollerOutageTest {
  private static final List<String> VOLUMES = volumes(i -> true);

  /** The budget allows this many ordinary failures. */
  private static final int MAX_FAILURES = 180;

  /** A timeout or a throttled call costs three times as much. */
  private static final int MAX_COSTLY_FAILURES = 60;

  /** A poll allows this many throttled calls for volumes whose previous call had failed too. */
  private static final int MAX_THROTTLED_RETRIES = 60;

  /** The manual promises fewer calls than this per poll of a total outage. */
  private static final int PROMISED_CALLS = 200;

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private HealthPoller poller = HealthPoller.on(driver.channel);
  private List<String> unhealthy = List.of();

  PollerOutageTest() {
    driver.offer(GET);
    scriptHealthy(VOLUMES);
  }

  private static List<String> volumes(IntPredicate included) {
    return IntStream.range(0, 2000).filter(included).mapToObj(i -> "v" + i).toList();
  }

  private void scriptHealthy(List<String> volumes) {
    driver.scriptGets(volumes, CsiMessages::healthy);
  }

  private void failCalls(List<String> volumes, Code code) {
    volumes.forEach(volume -> driver.scriptGet(volume, code.toStatus()));
  }

  /** Polls all volumes. Afterwards, the driver has only the calls of this poll on record. */
  @CanIgnoreReturnValue
  private Map<String, VolumeHealthReport> poll() {
    driver.gets.clear();
    driver.listRequests.clear();
    return poller.poll(VOLUMES, unhealthy);
  }

  /** Returns whether the running call is the first of its poll. Use it in an {@code onGet} hook. */
  private boolean isFirstCallOfPoll() {
    return driver.gets.size() == 1;
  }

  private List<String> confirmed() {
    return VOLUMES.stream().filter(poller::isConfirmed).toList();
  }

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "NOT_FOUND"})
  void whileAllCallsFailAPollMakesFewAndClearsNothing(Code code) {
    driver.offer(GET, LIST);
    driver.scriptPages(code.toStatus());
    failCalls(VOLUMES, code);
    unhealthy = VOLUMES;

    for (int i = 0; i < 3; i++) {
      assertThat(poll()).isEmpty();
      int slackForLists = 10;
      assertThat(driver.gets.size() + driver.listRequests.size())
          .isLessThan(MAX_FAILURES + slackForLists);
      assertThat(confirmed()).isEmpty();
      assertThat(poller.problem()).isPresent();
    }
  }

  /**
   * The first poll calls the volumes in a random order, so successes keep refilling its budget.
   * Later polls have the failing volumes in a separate group.
   */
  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"})
  void everyPollReachesTheWorkingHalfInAnyOrder(Code code) {
    // The first half, the second, every other volume, and every other block of 250.
    List<IntPredicate> halves =
        List.of(i -> i < 1000, i -> i >= 1000, i -> i % 2 == 0, i -> i / 250 % 2 == 0);
    for (IntPredicate isDown : halves) {
      poller = HealthPoller.on(driver.channel);
      failCalls(volumes(isDown), code);
      scriptHealthy(volumes(isDown.negate()));
      for (int i = 0; i < 4; i++) {
        poll();
        assertThat(confirmed()).isEqualTo(volumes(isDown.negate()));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "DEADLINE_EXCEEDED"})
  void anArrayThatRecoversIsFoundWhileTheOtherIsDown(Code code) {
    List<String> first = volumes(i -> i < 1000);
    List<String> second = volumes(i -> i >= 1000);
    failCalls(second, code);
    poll();
    scriptHealthy(second);
    failCalls(first, code);

    poll();
    poll();
    assertThat(confirmed()).as("within two polls").isEqualTo(second);
  }

  @Test
  void anOlderOutageEndsWhileANewerOneLasts() {
    List<String> older = volumes(i -> i % 3 == 0);
    failCalls(older, Code.UNAVAILABLE);
    poll();
    failCalls(volumes(i -> i % 3 == 1), Code.UNAVAILABLE);
    poll();
    scriptHealthy(older);

    poll();
    poll();
    assertThat(confirmed()).as("within two polls").containsAll(older);
  }

  @ParameterizedTest
  @ValueSource(strings = {"NOT_FOUND", "PERMISSION_DENIED", "UNAVAILABLE"})
  void theVolumesOfOtherNodesNeverKeepTheOwnOneFromItsCall(Code code) {
    List<String> own = List.of("v1999");
    poller.poll(own, /* unhealthy= */ List.of()); // Finds it before the others are bound.
    failCalls(volumes(i -> i != 1999), code);
    for (int i = 0; i < 5; i++) {
      poll();
      assertThat(confirmed()).isEqualTo(own);
    }

    failCalls(own, Code.DEADLINE_EXCEEDED);
    poll();
    scriptHealthy(own);
    poll();
    assertThat(confirmed()).as("after one timeout").isEqualTo(own);
  }

  @Test
  void notFoundDoesNotUseUpTheBudget() {
    failCalls(volumes(i -> i != 1999), Code.NOT_FOUND);
    assertThat(poll()).containsOnlyKeys("v1999");
    assertThat(driver.gets).containsExactlyInAnyOrderElementsOf(VOLUMES);
  }

  /**
   * Only the first call succeeds, which rules out a total outage. The poll then exceeds its budget
   * for the volumes that it has never called, unless calls time out or are throttled.
   */
  @ParameterizedTest
  @CsvSource({
    // code, calls
    "INTERNAL, 2000",
    "UNAVAILABLE, 2000",
    "DEADLINE_EXCEEDED, " + (1 + MAX_COSTLY_FAILURES),
    "RESOURCE_EXHAUSTED, " + (1 + MAX_COSTLY_FAILURES)
  })
  void afterOneReportEachVolumeGetsItsFirstCallUnlessThatIsCostly(Code code, int calls) {
    driver.onGet(volume ->
        driver.scriptGet(volume, isFirstCallOfPoll() ? healthy(volume) : code.toStatus()));
    poll();
    assertThat(driver.gets).hasSize(calls);
  }

  /**
   * A success refills the budget, but does not reset the count toward {@link
   * #MAX_THROTTLED_RETRIES}. The driver grants every second call, so a poll makes at most twice
   * that many retries.
   */
  @Test
  void theCallsThatARateLimiterGrantsDoNotRefundThrottledRetries() {
    driver.onGet(volume ->
        driver.scriptGet(
            volume, driver.gets.size() % 2 == 0 ? healthy(volume) : Status.RESOURCE_EXHAUSTED));
    Set<String> granted = poll().keySet();
    poll();
    assertThat(driver.gets)
        .filteredOn(volume -> !granted.contains(volume))
        .as("retries of the volumes that the first poll did not check")
        .hasSizeBetween(1, 2 * MAX_THROTTLED_RETRIES);
  }

  /**
   * If all calls of a poll return {@code UNIMPLEMENTED}, the same is assumed for the skipped
   * volumes. For such volumes, two lists that omit them prove the recovery.
   */
  @Test
  void withoutGetTwoListsStillProveTheRecoveryOfEveryVolume() {
    driver.offer(GET, LIST);
    driver.scriptPages(lastPage());
    failCalls(VOLUMES, Code.UNIMPLEMENTED);
    unhealthy = VOLUMES;

    assertThat(poll()).isEmpty();
    assertThat(poll().values()).hasSameSizeAs(VOLUMES).containsOnly(HEALTHY);
    assertThat(driver.gets).hasSize(MAX_FAILURES);
  }

  @Test
  void aSkippedVolumeIsNotClearedIfAnyCallFailedInAnotherWay() {
    driver.offer(GET, LIST);
    driver.scriptPages(lastPage());
    failCalls(VOLUMES, Code.UNIMPLEMENTED);
    List<String> failing = volumes(i -> i % 2 == 0);
    failCalls(failing, Code.INTERNAL);
    unhealthy = VOLUMES;

    for (int i = 0; i < 3; i++) {
      assertThat(poll().keySet()).doesNotContainAnyElementsOf(failing);
    }
  }

  @Test
  void aSkippedVolumeIsNotClearedIfAnyCallSucceeded() {
    driver.offer(GET, LIST);
    driver.scriptPages(lastPage());
    driver.onGet(volume ->
        driver.scriptGet(
            volume, isFirstCallOfPoll() ? degraded(volume, "A") : Status.UNIMPLEMENTED));
    unhealthy = VOLUMES;
    poll();
    assertThat(poll().keySet()).as("only called volumes have a report").isSubsetOf(driver.gets);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "UNIMPLEMENTED"})
  void listsProveNoRecoveryWhileCallsFailWithAnotherCode(Code code) {
    driver.offer(GET, LIST);
    driver.scriptPages(lastPage());
    unhealthy = List.of("v7");
    failCalls(unhealthy, code);

    for (int i = 0; i < 4; i++) {
      assertThat(poll()).isEmpty();
      assertThat(poller.isConfirmed("v7")).isFalse();
    }
  }

  @Test
  void aListThatFailsOnceCostsOnlyAnotherList() {
    driver.offer(GET, LIST);
    for (int i = 0; i < 2; i++) { // The failures of two polls do not add up to a fallback.
      driver.scriptPages(page("t1"), Status.INTERNAL, page("t1"), lastPage(degraded("v7", "A")));

      assertThat(poll()).containsOnlyKeys("v7");
      assertThat(driver.tokens()).containsExactly("", "t1", "", "t1");
      assertThat(driver.gets).as("only the audit's calls").hasSize(i + 1);
      assertThat(confirmed()).isEqualTo(VOLUMES);
      assertThat(poller.problem()).isEmpty();
    }
  }

  @Test
  void theFirstListAfterAPartialOutageEndsThePerVolumeCalls() {
    driver.offer(GET, LIST);
    driver.scriptPages(Status.INTERNAL);
    failCalls(volumes(i -> i < 1000), Code.INTERNAL);
    for (int i = 0; i < 8; i++) { // The lists fail, so these polls call each volume.
      poll();
    }
    driver.scriptPages(lastPage(degraded("v7", "A")));

    assertThat(poll()).containsOnlyKeys("v7");
    assertThat(driver.gets).as("only the audit's call").hasSize(1);
  }

  @Test
  void theFaultsInBothFailedListsAreReported() {
    driver.offer(GET, LIST);
    driver.scriptPages(
        page("t1", degraded("v1", "A")),
        Status.INTERNAL,
        page("t1", degraded("v2", "A")),
        Status.INTERNAL);
    failCalls(VOLUMES, Code.INTERNAL);

    assertThat(poll()).containsOnlyKeys("v1", "v2");
  }

  @Test
  void listsThatStayThrottledHideNoFault() {
    driver.offer(GET, LIST);
    driver.scriptPages(Status.RESOURCE_EXHAUSTED);
    driver.scriptGet("v7", degraded("v7", "A"));

    assertThat(poll()).as("one throttled list causes no fallback yet").isEmpty();
    assertThat(driver.listRequests).hasSize(1);
    assertThat(driver.gets).isEmpty();
    for (int i = 0; i < 5; i++) {
      assertThat(poll().get("v7").isHealthy()).isFalse();
      assertThat(driver.listRequests).hasSize(1);
    }
  }

  /**
   * A volume that backs off skips 1, 3 and then 7 polls. The excluded errors cause no backoff. A
   * timeout, {@code UNAVAILABLE} and {@code RESOURCE_EXHAUSTED} describe the whole backend instead
   * of one volume, and a call that is {@code UNIMPLEMENTED} puts no load on the backend.
   */
  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "DEADLINE_EXCEEDED", "UNAVAILABLE", "RESOURCE_EXHAUSTED", "UNIMPLEMENTED"})
  void anErrorThatDoesNotDescribeTheBackendCausesABackoff(Code code) {
    assertThat(callsIn16FailingPolls(code)).as("in polls 1, 2, 4, 8 and 16").isEqualTo(5);
  }

  @ParameterizedTest
  @EnumSource(names = {"DEADLINE_EXCEEDED", "UNAVAILABLE", "RESOURCE_EXHAUSTED"})
  void anErrorThatDescribesTheBackendCausesNoBackoff(Code code) {
    assertThat(callsIn16FailingPolls(code)).isEqualTo(16);
  }

  private int callsIn16FailingPolls(Code code) {
    failCalls(List.of("v1"), code);
    for (int i = 0; i < 16; i++) {
      poller.poll(List.of("v1"), /* unhealthy= */ List.of());
    }
    return driver.gets.size();
  }

  @Test
  void volumesThatBeganToFailAtDifferentTimesShareTheLimitOfAnOutage() {
    poll();
    failCalls(volumes(i -> i < 1000), Code.INTERNAL);
    poll();
    failCalls(VOLUMES, Code.INTERNAL);
    for (int i = 0; i < 10; i++) {
      poll();
      assertThat(driver.gets).hasSizeLessThan(PROMISED_CALLS);
    }
  }
}

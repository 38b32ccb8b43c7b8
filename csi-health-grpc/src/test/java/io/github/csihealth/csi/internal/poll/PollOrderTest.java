package io.github.csihealth.csi.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A volume that keeps failing backs off: from its second failure, it skips 1, 3, then 7 polls. */
class PollOrderTest {

  private final PollOrder<String> order = PollOrder.ofController();

  /** Begins a poll, and returns the volumes that it would call, in order. */
  private List<String> beginPoll(List<String> volumes) {
    return order.beginPoll(volumes).stream()
        .flatMap(group -> group.waitingVolumes().stream())
        .toList();
  }

  @Test
  void aFailingVolumeIsRetriedWithExponentialBackoff() {
    var pollsWithACall = new ArrayList<Integer>();
    for (int poll = 1; poll <= 32; poll++) {
      if (beginPoll(List.of("v1")).isEmpty()) {
        assertThat(order.backingOff()).containsExactly("v1");
      } else {
        assertThat(order.backingOff()).isEmpty();
        order.recordFailure("v1", Failure.OTHER);
        pollsWithACall.add(poll);
      }
    }
    assertThat(pollsWithACall).containsExactly(1, 2, 4, 8, 16, 24, 32);
  }

  @Test
  void aSuccessfulCallResetsTheBackoff() {
    // The volume fails in polls 1 and 2, and skips poll 3.
    for (int poll = 1; poll <= 3; poll++) {
      if (!beginPoll(List.of("v1")).isEmpty()) {
        order.recordFailure("v1", Failure.OTHER);
      }
    }
    assertThat(beginPoll(List.of("v1"))).containsExactly("v1");
    order.recordSuccess("v1");
    assertThat(beginPoll(List.of("v1"))).containsExactly("v1");
    order.recordFailure("v1", Failure.OTHER);
    assertThat(beginPoll(List.of("v1"))).as("a first failure skips no poll").containsExactly("v1");
  }

  @Test
  void unreachedVolumesComeBeforeFailedOnes() {
    List<String> volumes = List.of("v1", "v2", "v3");
    assertThat(beginPoll(volumes)).containsExactlyInAnyOrder("v1", "v2", "v3");
    order.recordFailure("v1", Failure.OTHER); // The poll ends before v2 and v3 are called.
    assertThat(beginPoll(volumes)).containsExactlyInAnyOrder("v1", "v2", "v3").endsWith("v1");
  }

  @Test
  void tiesAreShuffledInTheSameWayOnEachRun() {
    List<String> volumes = List.of("v1", "v2", "v3", "v4", "v5");
    assertThat(beginPoll(volumes)).containsExactly("v4", "v5", "v1", "v2", "v3");
  }

  @Test
  void theBackoffAfterNotFoundDoesNotPutAVolumeAheadOfWorkingOnes() {
    beginPoll(List.of("own", "foreign"));
    order.recordSuccess("own");
    order.recordFailure("foreign", Failure.NOT_FOUND);
    for (int poll = 2; poll <= 16; poll++) {
      List<String> called = beginPoll(List.of("own", "foreign"));
      assertThat(called).startsWith("own");
      order.recordSuccess("own");
      if (called.contains("foreign")) {
        order.recordFailure("foreign", Failure.NOT_FOUND);
      }
    }
  }

  @Test
  void aVolumeThatIsGoneIsForgotten() {
    beginPoll(List.of("v1", "v2"));
    order.recordFailure("v1", Failure.OTHER);
    assertThat(beginPoll(List.of("v3"))).containsExactly("v3");
    // The duplicate is ignored.
    assertThat(beginPoll(List.of("v1", "v2", "v1"))).containsExactlyInAnyOrder("v1", "v2");
    assertThat(order.wasNeverCalled("v1")).isTrue();
  }

  /**
   * Timeouts, UNAVAILABLE and throttling concern the whole backend, and NOT_IMPLEMENTED puts no
   * load on it. A node backs off after timeouts anyway, because each call for a hung mount may cost
   * the driver a thread.
   */
  @ParameterizedTest
  @CsvSource({
    // failure, backsOffOnController, backsOffOnNode
    "TIMED_OUT, false, true",
    "UNAVAILABLE, false, false",
    "THROTTLED, false, false",
    "NOT_IMPLEMENTED, false, false",
    "NOT_FOUND, true, true",
    "UNAUTHENTICATED, true, true",
    "TOO_LARGE, true, true",
    "OTHER, true, true"
  })
  void failuresOfTheBackendStartNoBackoff(
      Failure failure, boolean backsOffOnController, boolean backsOffOnNode) {
    assertThat(backsOff(PollOrder.ofController(), failure)).isEqualTo(backsOffOnController);
    assertThat(backsOff(PollOrder.ofNode(), failure)).isEqualTo(backsOffOnNode);
  }

  /** Returns whether a volume skips the poll after two such failures. */
  private static boolean backsOff(PollOrder<String> order, Failure failure) {
    for (int poll = 1; poll <= 2; poll++) {
      order.beginPoll(List.of("v1"));
      order.recordFailure("v1", failure);
    }
    return order.beginPoll(List.of("v1")).isEmpty();
  }

  /**
   * If the volumes that have waited longest get no response in a poll, the order of the next poll
   * is shuffled. A poll that throws gets no response either, but must cause no shuffle.
   *
   * <p>Each round ends a normal poll, begins a poll that throws on a null volume, and then checks
   * the order of the next poll. It takes many rounds, because a shuffle could keep the order by
   * chance.
   */
  @Test
  void aPollThatThrowsDoesNotShuffleTheNextOne() {
    beginPoll(List.of("known"));
    for (int round = 1; round <= 20; round++) {
      order.recordSuccess("known");
      List<String> withNull = Arrays.asList("known", null);
      assertThatNullPointerException().isThrownBy(() -> beginPoll(withNull));
      // "known" has waited longer than the new volume, so it comes first unless the order is
      // shuffled.
      assertThat(beginPoll(List.of("known", "new-" + round)))
          .as("the order in round %s", round)
          .startsWith("known");
    }
  }
}

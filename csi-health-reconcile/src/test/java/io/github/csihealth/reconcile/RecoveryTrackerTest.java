package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.RecoveryTracker.Poll;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** <em>The count</em> is the number of complete lists in a row that have omitted a volume. */
class RecoveryTrackerTest {

  private static final Map<String, VolumeHealthReport> FAULT = Map.of("v1", degraded("A"));
  private static final Map<String, VolumeHealthReport> RECOVERY = Map.of("v1", HEALTHY);

  private final RecoveryTracker tracker = RecoveryTracker.of();
  private List<String> bound = List.of("v1");

  /** Starts a poll whose list is complete. */
  private Poll list(Map<String, VolumeHealthReport> entries) {
    Poll poll = tracker.startPoll(bound);
    poll.listed(entries);
    poll.pageEnded("");
    return poll;
  }

  /** Starts a poll whose list fails after one page. */
  private Poll failedList(Map<String, VolumeHealthReport> entries) {
    Poll poll = tracker.startPoll(bound);
    poll.listed(entries);
    poll.pageEnded("2");
    poll.listFailed();
    return poll;
  }

  private Map<String, VolumeHealthReport> omit() {
    return list(Map.of()).finish();
  }

  private void listAFault() {
    assertThat(list(FAULT).finish()).isEqualTo(FAULT);
  }

  private void assertRecoversAfterTwoLists() {
    assertThat(omit()).isEmpty();
    assertThat(omit()).isEqualTo(RECOVERY);
  }

  private static void assertPartlyUnknown(VolumeHealthReport report, VolumeHealthReport found) {
    assertThat(report.faults()).isEqualTo(found.faults());
    assertThat(report.isUnknown()).as("unknown, so that stored conditions stay").isTrue();
  }

  @Test
  void aFaultThatReturnsNeedsTwoListsEachTime() {
    for (int i = 0; i < 3; i++) {
      listAFault();
      assertRecoversAfterTwoLists();
    }
  }

  @Test
  void aFaultFromBeforeARestartRecovers() {
    assertRecoversAfterTwoLists();
  }

  @Test
  void aRecoveryIsRepeatedInCaseItsPatchFailsButNotAfterAFailedList() {
    listAFault();
    assertRecoversAfterTwoLists();
    assertThat(omit()).isEqualTo(RECOVERY);
    assertThat(failedList(Map.of()).finish()).isEmpty();
    assertRecoversAfterTwoLists();
  }

  @Test
  void aFaultRecoversEvenIfItsVolumeIsNotPassedAndIsThenForgotten() {
    bound = List.of();
    listAFault();
    assertRecoversAfterTwoLists();
    assertThat(list(Map.of()).volumesToCall(List.of())).isEmpty();
  }

  @Test
  void eachVolumeHasItsOwnCountHoweverOftenItIsPassed() {
    bound = List.of("v1", "v1");
    assertThat(omit()).isEmpty();
    bound = List.of("v1", "v2");
    assertThat(omit()).isEqualTo(RECOVERY);
  }

  @Test
  void aPollThatIsAbandonedOrHasNoListStartsTheCountAgain() {
    assertThat(omit()).isEmpty();
    tracker.startPoll(bound).pageEnded("2");
    assertThat(omit()).isEmpty();
    assertThat(tracker.startPoll(bound).finish()).isEmpty();
    assertRecoversAfterTwoLists();
  }

  @Test
  void aListThatIsRetriedWithinAPollStartsTheCountAgain() {
    assertThat(omit()).isEmpty();
    Poll poll = failedList(Map.of("v2", degraded("A"), "v3", degraded("A"), "v4", HEALTHY));
    poll.listed("v2", degraded("B"));
    poll.pageEnded(null);
    var reports = poll.finish();
    assertThat(reports).containsOnlyKeys("v2", "v3").containsEntry("v2", degraded("B"));
    assertPartlyUnknown(reports.get("v3"), degraded("A"));
    assertThat(omit()).isEqualTo(RECOVERY);
  }

  @Test
  void theEntriesOfAVolumeOnSeveralPagesAreMerged() {
    Poll poll = tracker.startPoll(bound);
    for (var entry : List.of(degraded("A"), degraded("B"), HEALTHY)) {
      poll.listed(Map.of("v1", entry));
      poll.pageEnded("more");
    }
    poll.pageEnded("");
    assertThat(poll.finish()).isEqualTo(Map.of("v1", degraded("A", "B")));
  }

  @Test
  void failedListsAddFaultsAndClearNone() {
    Poll poll = failedList(Map.of("v1", degraded("A"), "v2", HEALTHY, "v3", UNRECOGNIZED));
    poll.listed("v1", degraded("B"));
    poll.listFailed();
    var reports = poll.finish();
    assertThat(reports).containsOnlyKeys("v1");
    assertPartlyUnknown(reports.get("v1"), degraded("A", "B"));
  }

  @Test
  void anUnknownEntryIsNoOmission() {
    assertThat(omit()).isEmpty();
    assertThat(list(Map.of("v1", UNRECOGNIZED)).finish()).isEqualTo(Map.of("v1", UNRECOGNIZED));
    assertThat(list(Map.of()).volumesToCall(List.of())).containsExactly("v1");
    assertRecoversAfterTwoLists();
  }

  @Test
  void aCallProvesARecoveryAtOnce() {
    bound = List.of("v1", "v2", "v3");
    assertThat(list(Map.of("v1", degraded("A"), "v2", HEALTHY, "v3", degraded("A"))).finish())
        .hasSize(3);
    Poll poll = list(Map.of("v3", degraded("A")));
    assertThat(poll.volumesToCall(List.of())).containsExactly("v1");
    poll.callSucceeded("v1", HEALTHY);
    assertThat(poll.finish()).isEqualTo(Map.of("v1", HEALTHY, "v3", degraded("A")));
    assertThat(failedList(Map.of("v3", degraded("A"))).volumesToCall(List.of()))
        .containsExactly("v3");
  }

  @Test
  void aCallThatFindsAFaultOverridesTheOmissions() {
    assertThat(omit()).isEmpty();
    Poll poll = list(Map.of());
    poll.callSucceeded("v1", degraded("A"));
    assertThat(poll.finish()).isEqualTo(FAULT);
    assertRecoversAfterTwoLists();
  }

  @Test
  void onlyAnUnknownResponseKeepsWhatThePollHasFound() {
    Poll poll = failedList(Map.of("v1", degraded("A"), "v2", degraded("A")));
    poll.callSucceeded("v1", UNRECOGNIZED);
    poll.callSucceeded("v2", HEALTHY);
    poll.callSucceeded("v3", degraded("B"));
    poll.callSucceeded("v3", UNRECOGNIZED);
    var reports = poll.finish();
    assertPartlyUnknown(reports.get("v1"), degraded("A"));
    assertThat(reports).containsEntry("v2", HEALTHY);
    assertPartlyUnknown(reports.get("v3"), degraded("B"));
  }

  @Test
  void anEarlierResponseHidesNoListedFault() {
    Poll poll = tracker.startPoll(bound);
    poll.callSucceeded("v1", HEALTHY);
    poll.listed(FAULT);
    poll.pageEnded("");
    assertThat(poll.finish()).isEqualTo(FAULT);
  }

  @Test
  void anOutageThatEmptiesTheListClearsNothingHoweverLong() {
    listAFault();
    for (int i = 0; i < 300; i++) {
      Poll poll = list(Map.of());
      poll.volumesToCall(List.of()).forEach(poll::callFailed);
      assertThat(poll.finish()).isEmpty();
    }
    assertRecoversAfterTwoLists();
  }

  @Test
  void aCallThatIsThrottledForGoodDelaysNoRecovery() {
    listAFault();
    Poll first = list(Map.of());
    first.callRejected("v1");
    assertThat(first.finish()).isEmpty();
    Poll second = list(Map.of());
    second.callRejected("v1");
    assertThat(second.finish()).isEqualTo(RECOVERY);
  }

  @Test
  void aVolumeThatIsListedAgainNeedsNoCall() {
    listAFault();
    assertThat(omit()).isEmpty();
    assertThat(list(FAULT).volumesToCall(List.of())).isEmpty();
  }

  @Test
  void aDeletedVolumeIsForgottenAfter100Polls() {
    listAFault();
    bound = List.of();
    for (int i = 0; i < 100; i++) {
      Poll poll = i % 2 == 0 ? list(Map.of()) : failedList(Map.of("v2", degraded("A")));
      assertThat(poll.volumesToCall(List.of())).contains("v1");
      poll.callFailed("v1");
      assertThat(poll.finish()).doesNotContainKey("v1");
    }
    assertThat(list(Map.of()).volumesToCall(List.of())).doesNotContain("v1");
  }

  @Test
  void noOutageMakesAVolumeForgotten() {
    bound = List.of();
    listAFault();
    for (int i = 0; i < 300; i++) {
      assertThat(failedList(Map.of()).finish()).isEmpty();
    }
    assertRecoversAfterTwoLists();
  }

  @Test
  void aPollForEachPageIsRejected() {
    Poll poll = tracker.startPoll(bound);
    poll.pageEnded("2");
    assertThatIllegalStateException()
        .isThrownBy(poll::finish)
        .withMessageContaining("all of its pages to one poll");
    assertThatIllegalStateException().isThrownBy(() -> poll.volumesToCall(List.of()));
  }

  private static Stream<Consumer<Poll>> listOutcomes() {
    return Stream.of(
        poll -> poll.listed("v1", HEALTHY),
        poll -> poll.listed(Map.of()),
        poll -> poll.pageEnded(""),
        Poll::listFailed);
  }

  @Test
  void aCompleteListTakesNothingMore() {
    Poll poll = list(Map.of());
    listOutcomes()
        .forEach(outcome ->
            assertThatIllegalStateException()
                .isThrownBy(() -> outcome.accept(poll))
                .withMessageContaining("list is complete"));
  }

  @Test
  void aPollThatIsFinishedOrOvertakenTakesNothingMore() {
    Poll overtaken = tracker.startPoll(bound);
    Poll finished = tracker.startPoll(bound);
    assertThatIllegalStateException().isThrownBy(overtaken::finish);
    assertThat(finished.finish()).isEmpty();
    assertThatIllegalStateException().isThrownBy(finished::finish);
    Stream<Consumer<Poll>> calls =
        Stream.of(
            poll -> poll.callSucceeded("v1", HEALTHY),
            poll -> poll.callRejected("v1"),
            poll -> poll.callFailed("v1"));
    Stream.concat(listOutcomes(), calls)
        .forEach(outcome ->
            assertThatIllegalStateException()
                .isThrownBy(() -> outcome.accept(finished))
                .withMessageContaining("Call startPoll"));
  }

  @Test
  void onlyAMutableListIsCopied() {
    var entries = new HashMap<>(FAULT);
    Poll poll = list(entries);
    entries.clear();
    assertThat(poll.finish()).isEqualTo(FAULT);

    var immutable = ImmutableMap.copyOf(FAULT);
    assertThat(list(immutable).finish()).isSameAs(immutable);
    assertThat(list(immutable).volumesToCall(List.of())).isEqualTo(Set.of());
  }

  @Test
  void allBoundVolumesNeedACallFromTheSecondFailedListUntilAListIsComplete() {
    var tracker = RecoveryTracker.of();
    var volumes = List.of("v1", "v2");
    var calls = new ArrayList<Set<String>>();
    for (boolean fails : List.of(true, true, true, false, true)) {
      var poll = tracker.startPoll(volumes);
      if (fails) {
        poll.listFailed();
      } else {
        poll.pageEnded("");
      }
      calls.add(poll.volumesToCall(List.of()));
      assertThat(poll.finish()).isEmpty();
    }
    assertThat(calls)
        .containsExactly(Set.of(), Set.of("v1", "v2"), Set.of("v1", "v2"), Set.of(), Set.of());
  }

  @Test
  void aFaultFromBeforeARestartNeedsACallIfTheListOmitsIt() {
    bound = List.of("v1", "v2", "v3");
    for (int i = 0; i < 3; i++) {
      Poll poll = list(Map.of("v2", degraded("A")));
      assertThat(poll.volumesToCall(List.of("v1", "v2"))).containsExactly("v1");
      poll.callFailed("v1");
      assertThat(poll.finish()).doesNotContainKey("v1");
    }
  }

  @Test
  void anAbandonedPollCountsAsOneFailedList() {
    var tracker = RecoveryTracker.of();
    tracker.startPoll(List.of("v1")).pageEnded("next");
    var second = tracker.startPoll(List.of("v1"));
    second.listFailed();
    assertThat(second.volumesToCall(List.of())).containsExactly("v1");
  }

  @Test
  void allBoundVolumesNeedACallInAPollWithoutAList() {
    assertThat(RecoveryTracker.of().startPoll(List.of("v1")).volumesToCall(List.of()))
        .containsExactly("v1");
  }
}

package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.legacyAbnormal;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.legacyPage;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.CsiMessages.withoutCondition;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * After two failed lists in a row, the poller calls each volume instead. A poll retries the first
 * failed list at once, unless it was throttled. Unless a test says otherwise, the calls find v1
 * degraded and v2 healthy. The fake driver repeats the last response that is scripted for a page.
 *
 * <p>A list that keeps timing out, or a volume that keeps failing, backs off: it is tried in polls
 * 1, 2, 4 and 8, and then in every eighth.
 *
 * <p>If the call for an unhealthy volume returns {@code UNIMPLEMENTED}, its recovery is proven by
 * two complete lists in a row that omit it.
 *
 * <p>{@code poller.needsListInterval()} tells the caller to pause for the list interval. It is true
 * while lists are in use, and also after a fallback whose calls may have used up a quota, which
 * must refill.
 */
@Timeout(600)
class ListFallbackTest {
  private static final List<String> VOLUMES = List.of("v1", "v2");

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();

  /** Has no audit, so that each per-volume call stands in for a list, or follows up on one. */
  private final HealthPoller poller = HealthPoller.on(driver.channel).withAuditSize(0);

  ListFallbackTest() {
    driver.scriptGet("v1", degraded("v1", "A"));
    driver.scriptGet("v2", healthy("v2"));
  }

  private void pollTimes(int times) {
    for (int i = 0; i < times; i++) {
      poller.poll(VOLUMES, /* unhealthy= */ List.of());
    }
  }

  /** Polls this many times. Returns for each list request which of these polls made it, from 1. */
  private List<Integer> pollAndRecordLists(int times) {
    var pollOfEachList = new ArrayList<Integer>();
    for (int poll = 1; poll <= times; poll++) {
      driver.listRequests.clear();
      pollTimes(1);
      pollOfEachList.addAll(Collections.nCopies(driver.listRequests.size(), poll));
    }
    return pollOfEachList;
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "UNAVAILABLE", "DEADLINE_EXCEEDED", "UNIMPLEMENTED"})
  void aFailedListFallsBackToPerVolumeCallsInTheSamePoll(Status.Code code) {
    driver.scriptPages(code.toStatus());
    var reports = poller.poll(VOLUMES, /* unhealthy= */ List.of());
    assertThat(reports).containsOnlyKeys(VOLUMES).containsEntry("v2", VolumeHealthReport.HEALTHY);
    assertThat(VOLUMES).allMatch(poller::isConfirmed);
    assertThat(poller.needsListInterval()).isFalse();
    assertThat(poller.problem()).hasValue("ControllerListVolumeHealth: " + code);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of()))
        .as("a poll that finds no change returns the same map")
        .isSameAs(reports);
  }

  @Test
  void listsThatTimeOutBackOffAndResume() {
    driver.scriptPages(Status.DEADLINE_EXCEEDED);
    int pollsOfOutage = 23; // The next list is due in poll 24.
    assertThat(pollAndRecordLists(pollsOfOutage))
        .as("poll 1 retries")
        .containsExactly(1, 1, 2, 4, 8, 16);
    assertThat(driver.gets).hasSize(pollsOfOutage * VOLUMES.size());
    driver.scriptPages(lastPage());
    assertThat(pollAndRecordLists(3)).containsExactly(1, 2, 3);
    assertThat(driver.gets).as("no further calls").hasSize(pollsOfOutage * VOLUMES.size());
    assertThat(poller.needsListInterval()).isTrue();
  }

  @Test
  void aRecoveryIsFoundInTheFirstPollAfterAnOutage() {
    driver.scriptPages(Status.UNAVAILABLE);
    driver.scriptGets(VOLUMES, id -> Status.UNAVAILABLE);
    pollTimes(9); // Longer than any backoff.
    assertThat(poller.needsListInterval()).as("a pause, because all calls fail too").isTrue();
    driver.scriptPages(lastPage());
    driver.scriptGet("v1", healthy("v1"));
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")))
        .containsEntry("v1", VolumeHealthReport.HEALTHY);
  }

  @Test
  void sixtyPollsSkipTheListAfterOneWithoutHealth() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
    driver.scriptGets(VOLUMES, id -> legacyResponse(legacyHealthy(id)));
    driver.scriptPages(
        lastLegacyPage(withoutCondition("v1"), withoutCondition("v2")),
        lastLegacyPage(legacyHealthy("v1"), legacyHealthy("v2")));
    assertThat(pollAndRecordLists(63)).as("polls 2 to 61 skip it").containsExactly(1, 62, 63);
    assertThat(driver.gets).as("calls in polls 1 to 61").hasSize(61 * VOLUMES.size());
  }

  /** The listed volumes are not passed to poll, so the next failed list drops their reports. */
  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED"})
  void entriesOfFailedListsDoNotAccumulate(Status.Code code) {
    for (int i = 0; i < 5; i++) {
      driver.scriptPages(page("next", degraded("new-" + i, "A")), code.toStatus());
      assertThat(poller.poll(List.of(), /* unhealthy= */ List.of())).containsOnlyKeys("new-" + i);
    }
  }

  @Test
  void aCompleteListRestartsTheCountOfFailedLists() {
    driver.scriptPages(Status.RESOURCE_EXHAUSTED, lastPage(), Status.RESOURCE_EXHAUSTED);
    pollTimes(3); // One list each, because a throttled list is not retried.
    assertThat(driver.gets).isEmpty();
    assertThat(poller.needsListInterval()).isTrue();
  }

  /** A throttled list is not retried in the same poll, so the second row takes two polls. */
  @ParameterizedTest
  @CsvSource({
    // first, second, polls
    "INTERNAL, RESOURCE_EXHAUSTED, 1",
    "RESOURCE_EXHAUSTED, INTERNAL, 2"
  })
  void twoListsThatFailInDifferentWaysCauseTheFallback(
      Status.Code first, Status.Code second, int polls) {
    driver.scriptPages(first.toStatus(), second.toStatus());
    pollTimes(polls);
    assertThat(driver.listRequests).hasSize(2);
    assertThat(driver.gets).containsExactly("v1", "v2");
  }

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "DEADLINE_EXCEEDED"})
  void eachPollTriesOneListUnlessListsTimeOut(Status.Code code) {
    driver.scriptPages(code.toStatus());
    pollTimes(2); // By now, the poller has fallen back.
    assertThat(pollAndRecordLists(5)).containsExactly(1, 2, 3, 4, 5);
  }

  @Test
  void aCompleteListResetsTheBackoffOfLists() {
    driver.scriptPages(Status.DEADLINE_EXCEEDED);
    pollTimes(7); // The next list is due in poll 8.
    driver.scriptPages(lastPage(), Status.DEADLINE_EXCEEDED);
    pollTimes(1); // Gets the complete list.
    assertThat(pollAndRecordLists(2)).as("a new backoff, with a retry").containsExactly(1, 1, 2);
  }

  @Test
  void listsThatTimeOutDoNotBackOffWhileAllCallsFail() {
    driver.scriptPages(Status.DEADLINE_EXCEEDED);
    pollTimes(4); // The next list would be due in poll 8.
    driver.scriptGets(VOLUMES, id -> Status.UNAVAILABLE);
    pollTimes(1); // Skips the list, and finds that all calls fail.
    assertThat(pollAndRecordLists(3)).containsExactly(1, 2, 3);
  }

  /**
   * If the call for a working volume begins to fail, a quota may be used up, so the caller should
   * pause. {@code NOT_FOUND} is no sign of a quota.
   */
  @ParameterizedTest
  @CsvSource({
    // code, pauses
    "RESOURCE_EXHAUSTED, true",
    "INTERNAL, true",
    "UNAVAILABLE, true",
    "NOT_FOUND, false"
  })
  void aNewFailureDuringTheFallbackCausesOnePause(Status.Code code, boolean pauses) {
    driver.scriptPages(Status.INTERNAL);
    pollTimes(1);
    driver.scriptGet("v1", code.toStatus());
    pollTimes(1);
    assertThat(poller.needsListInterval()).isEqualTo(pauses);
    assertThat(VOLUMES).filteredOn(poller::isConfirmed).containsExactly("v2");
    pollTimes(1);
    assertThat(poller.needsListInterval()).as("the failure of v1 is no longer new").isFalse();
  }

  @Test
  void onlyTheFirstCompleteListAfterAnOutageResetsTheBackoffOfVolumes() {
    driver.scriptPages(Status.INTERNAL);
    driver.scriptGet("v1", Status.INTERNAL);
    pollTimes(8); // Brings v1 to its longest backoff.
    driver.scriptPages(lastPage());

    var pollsWithACall = new ArrayList<Integer>();
    for (int poll = 1; poll <= 8; poll++) {
      driver.gets.clear();
      poller.poll(VOLUMES, /* unhealthy= */ List.of("v1"));
      if (!driver.gets.isEmpty()) {
        pollsWithACall.add(poll);
      }
    }
    assertThat(pollsWithACall).as("a new backoff, as v1 still fails").containsExactly(1, 2, 4, 8);
  }

  @Test
  void theFaultsOfAVolumeInBothFailedListsAreReported() {
    driver.scriptGet("v1", Status.INTERNAL);
    driver.scriptPages(
        page("t1", degraded("v1", "A")), Status.INTERNAL,
        page("t1", degraded("v1", "B")), Status.INTERNAL);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of()).get("v1").faults()).hasSize(2);
  }

  /**
   * v1 is passed as unhealthy, so the caller has stored faults for it. The report is partly unknown
   * and so keeps them, because the pages that did not arrive may have listed those faults.
   */
  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED"})
  void aFailedListDoesNotReplaceStoredFaults(Status.Code code) {
    driver.scriptGet("v1", Status.INTERNAL);
    driver.scriptPages(page("t1", degraded("v1", "B")), code.toStatus());
    VolumeHealthReport report = poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")).get("v1");
    assertThat(report.faults()).extracting(VolumeHealthCondition::reason).containsExactly("B");
    assertThat(report.isUnknown()).isTrue();
    assertThat(poller.isConfirmed("v1")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {LEGACY_LIST, LEGACY_GET})
  void aFailedLegacyListAddsToStoredFaults(int capability) {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, capability);
    driver.scriptGets(VOLUMES, volume -> Status.INTERNAL);
    driver.scriptPages(legacyPage("t1", legacyAbnormal("v1", "full")), Status.INTERNAL);
    VolumeHealthReport report = poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")).get("v1");
    assertThat(report.faults()).singleElement().asString().contains("full");
    assertThat(report.isUnknown()).isTrue();
  }

  @Test
  void anUnknownResponseIsPublishedOnceWithTheFaultsOfTheFailedList() {
    var published = new ArrayList<VolumeHealthReport>();
    HealthPoller publishing = poller.onReport((volume, report) -> published.add(report));
    driver.scriptGet("v1", HealthMapping.toMessage("v1", PartialReports.ofVolume(faults("A"))));
    driver.scriptPages(page("t1", degraded("v1", "B")), Status.INTERNAL);
    VolumeHealthReport report = publishing.poll(List.of("v1"), List.of("v1")).get("v1");
    assertThat(report.faults()).isEqualTo(faults("A", "B"));
    assertThat(report.isUnknown()).isTrue();
    assertThat(published).containsExactly(report);
  }

  private static List<VolumeHealthCondition> faults(String... reasons) {
    return Stream.of(reasons)
        .map(reason -> new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, reason, ""))
        .toList();
  }

  static Stream<Arguments> restartsThatFail() {
    Status tooLarge =
        Status.RESOURCE_EXHAUSTED.withDescription("gRPC message exceeds maximum size 4194304");
    return Stream.of(
        Arguments.of(Status.ABORTED, Status.INTERNAL),
        Arguments.of(tooLarge, Status.INTERNAL),
        Arguments.of(Status.ABORTED, page("repeated token")));
  }

  @ParameterizedTest
  @MethodSource("restartsThatFail")
  void aListThatFailsAfterARestartKeepsTheFaultsFromBeforeIt(Status restart, Object failure) {
    driver.scriptGet("v1", Status.INTERNAL);
    driver.scriptPages(page("t1", degraded("v1", "B")), restart, failure);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of()))
        .containsEntry("v1", VolumeHealthReport.of(faults("B")));
  }

  @Test
  void aFailedListOfADriverThatOnlyListsAddsFaultsAndRemovesNone() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST);
    driver.scriptPages(
        // Poll 1 gets a complete list.
        lastLegacyPage(legacyAbnormal("v1", "slow"), legacyHealthy("v2")),
        // Poll 2 gets the first page of a list, and the second page fails.
        legacyPage("t1", legacyHealthy("v1"), legacyAbnormal("v2", "full")),
        Status.INTERNAL);
    pollTimes(1);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")).values())
        .as("v1 keeps its fault, and v2 gains one")
        .hasSize(2)
        .noneMatch(VolumeHealthReport::isHealthy);
    assertThat(VOLUMES).noneMatch(poller::isConfirmed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED"})
  void omissionsBeforeAndAfterAFailedPollProveNoRecovery(Status.Code code) {
    driver.scriptGet("v1", Status.UNIMPLEMENTED);
    for (Object list : List.of(lastPage(), code.toStatus(), lastPage())) {
      driver.scriptPages(list);
      assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1"))).doesNotContainKey("v1");
    }
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")))
        .containsEntry("v1", VolumeHealthReport.HEALTHY);
  }

  @Test
  void aPollWithoutCapabilitiesIsNoSecondOmission() {
    driver.scriptGet("v1", Status.UNIMPLEMENTED);
    driver.scriptPages(lastPage());
    poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")); // The first omission.
    driver.failGetCapabilities(Status.INTERNAL);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1"))).isEmpty();
    driver.offer(GET, LIST);
    assertThat(poller.poll(VOLUMES, /* unhealthy= */ List.of("v1")))
        .as("the two omissions are not in a row")
        .isEmpty();
  }

  @Test
  void aMalformedResponseProvesNoRecoveryOfAnOmittedVolume() {
    driver.scriptPages(lastPage());
    driver.scriptGet("v1", ControllerGetVolumeHealthResponse.getDefaultInstance());
    driver.scriptGet("v2", healthy("")); // It has no volume ID.
    for (int i = 0; i < 4; i++) {
      assertThat(poller.poll(VOLUMES, /* unhealthy= */ VOLUMES)).isEmpty();
      assertThat(VOLUMES).noneMatch(poller::isConfirmed);
    }
    assertThat(driver.gets).as("calls in polls 1, 2 and 4").hasSize(3 * VOLUMES.size());
  }
}

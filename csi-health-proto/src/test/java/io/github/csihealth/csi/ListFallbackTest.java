package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.GET;
import static io.github.csihealth.csi.ScriptedDriver.OLD_CONDITION;
import static io.github.csihealth.csi.ScriptedDriver.OLD_GET;
import static io.github.csihealth.csi.ScriptedDriver.OLD_LIST;
import static io.github.csihealth.csi.ScriptedDriver.degraded;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static io.github.csihealth.csi.ScriptedDriver.oldAnswer;
import static io.github.csihealth.csi.ScriptedDriver.oldPage;
import static io.github.csihealth.csi.ScriptedDriver.page;
import static io.github.csihealth.csi.ScriptedDriver.volume;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
class ListFallbackTest {
  private static final List<String> VOLUMES = List.of("v1", "v2");

  @AutoClose private final ScriptedDriver driver = new ScriptedDriver();
  private final HealthPoller poller = HealthPoller.on(driver.channel);

  ListFallbackTest() {
    driver.answers.putAll(Map.of("v1", degraded("v1", "A"), "v2", health("v2")));
  }

  private void poll(int times) {
    for (int i = 0; i < times; i++) {
      poller.poll(VOLUMES, List.of());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "UNAVAILABLE", "DEADLINE_EXCEEDED", "UNIMPLEMENTED"})
  void aFailedListFallsBackToPerVolumeCallsInTheSamePoll(Status.Code code) {
    driver.lists(code.toStatus());
    var reports = poller.poll(VOLUMES, List.of());
    assertThat(reports).containsOnlyKeys(VOLUMES).containsEntry("v2", VolumeHealthReport.HEALTHY);
    assertThat(VOLUMES).allMatch(poller::isConfirmed);
    assertThat(poller.lists()).isFalse();
    assertThat(poller.problem()).hasValue("ControllerListVolumeHealth: " + code);
    assertThat(poller.poll(VOLUMES, List.of())).isSameAs(reports);
  }

  @Test
  void listsThatTimeOutBackOffAndResume() {
    driver.lists(Status.DEADLINE_EXCEEDED);
    poll(23);
    assertThat(driver.lists).hasSize(6);
    assertThat(driver.gets).hasSize(46);
    driver.lists(page(""));
    poll(3);
    assertThat(driver.lists).hasSize(9);
    assertThat(driver.gets).hasSize(46);
    assertThat(poller.lists()).isTrue();
  }

  @Test
  void aRecoveryIsFoundInTheFirstPollAfterAnOutage() {
    driver.lists(Status.UNAVAILABLE);
    driver.answers.replaceAll((id, response) -> Status.UNAVAILABLE);
    poll(9);
    assertThat(poller.lists()).isTrue();
    driver.lists(page(""));
    driver.answers.put("v1", health("v1"));
    assertThat(poller.poll(VOLUMES, List.of("v1"))).containsEntry("v1", VolumeHealthReport.HEALTHY);
  }

  @Test
  void listsWithoutHealthAreRarelyFetched() {
    driver.capabilities = List.of(OLD_CONDITION, OLD_LIST, OLD_GET);
    driver.answers.replaceAll((id, response) -> oldAnswer(volume(id, "")));
    driver.lists(
        oldPage("", volume("v1"), volume("v2")), oldPage("", volume("v1", ""), volume("v2", "")));
    poll(61);
    assertThat(driver.lists).hasSize(1);
    poll(2);
    assertThat(driver.lists).hasSize(3);
    assertThat(driver.gets).hasSize(2 * 61);
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED"})
  void entriesOfFailedListsDoNotAccumulate(Status.Code code) {
    for (int i = 0; i < 5; i++) {
      driver.lists(page("next", degraded("new-" + i, "A")), code.toStatus());
      assertThat(poller.poll(List.of(), List.of())).containsOnlyKeys("new-" + i);
    }
  }

  @Test
  void extremeOptionsWork() {
    driver.lists(Status.INTERNAL);
    Duration forever = ChronoUnit.FOREVER.getDuration();
    var extreme =
        HealthPoller.on(driver.channel, forever)
            .withMaxCalls(Integer.MAX_VALUE)
            .spreadOver(forever);
    assertThat(extreme.pollNow(VOLUMES, List.of())).containsOnlyKeys(VOLUMES);
    assertThat(extreme.poll(List.of("v1"), List.of())).containsOnlyKeys("v1");
  }

  @Test
  void theProblemIsOneShortLine() {
    driver.capabilities = List.of(GET);
    var volumes = List.of("a".repeat(128), "b".repeat(128), "c".repeat(128));
    volumes.forEach(
        id ->
            driver.answers.put(
                id, Status.INTERNAL.withDescription("panic" + "\r\n\tat frame".repeat(500))));
    poller.poll(volumes, List.of());
    assertThat(poller.problem().orElseThrow())
        .hasSize(300)
        .contains("and 2 more: INTERNAL: panic at frame at")
        .endsWith("...");
  }

  @Test
  void aCompleteListRestartsTheCountOfFailedLists() {
    driver.lists(Status.RESOURCE_EXHAUSTED, page(""), Status.RESOURCE_EXHAUSTED);
    poll(3);
    assertThat(driver.gets).isEmpty();
    assertThat(poller.lists()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"INTERNAL, RESOURCE_EXHAUSTED, 1", "RESOURCE_EXHAUSTED, INTERNAL, 2"})
  void twoListsThatFailInDifferentWaysCauseTheFallback(
      Status.Code first, Status.Code second, int polls) {
    driver.lists(first.toStatus(), second.toStatus());
    poll(polls);
    assertThat(driver.lists).hasSize(2);
    assertThat(driver.gets).containsExactly("v1", "v2");
  }

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "DEADLINE_EXCEEDED"})
  void eachPollTriesOneListUnlessListsTimeOut(Status.Code code) {
    driver.lists(code.toStatus());
    poll(2);
    driver.lists.clear();
    poll(5);
    assertThat(driver.lists).hasSize(5);
  }

  @Test
  void aCompleteListResetsTheBackoffOfLists() {
    driver.lists(Status.DEADLINE_EXCEEDED);
    poll(7);
    driver.lists(page(""), Status.DEADLINE_EXCEEDED);
    poll(1);
    driver.lists.clear();
    poll(2);
    assertThat(driver.lists).hasSize(3);
  }

  @Test
  void listsThatTimeOutDoNotBackOffWhileAllCallsFail() {
    driver.lists(Status.DEADLINE_EXCEEDED);
    poll(4);
    driver.answers.replaceAll((id, response) -> Status.UNAVAILABLE);
    poll(1);
    driver.lists.clear();
    poll(3);
    assertThat(driver.lists).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource({
    "RESOURCE_EXHAUSTED, true",
    "INTERNAL, true",
    "UNAVAILABLE, true",
    "NOT_FOUND, false"
  })
  void aVolumeThatBeginsToFailInPlaceOfAListCausesOnePause(Status.Code code, boolean pauses) {
    driver.lists(Status.INTERNAL);
    poll(1);
    driver.answers.put("v1", code.toStatus());
    poll(1);
    assertThat(poller.lists()).isEqualTo(pauses);
    assertThat(VOLUMES).filteredOn(poller::isConfirmed).containsExactly("v2");
    poll(1);
    assertThat(poller.lists()).isFalse();
  }

  @Test
  void theListThatEndsAnOutageEndsTheBackoffOfVolumesOnce() {
    driver.lists(Status.INTERNAL);
    driver.answers.put("v1", Status.INTERNAL);
    poll(8);
    driver.lists(page(""));

    var pollsWithACall = new ArrayList<Integer>();
    for (int poll = 1; poll <= 8; poll++) {
      driver.gets.clear();
      poller.poll(VOLUMES, List.of("v1"));
      if (!driver.gets.isEmpty()) {
        pollsWithACall.add(poll);
      }
    }
    assertThat(pollsWithACall).containsExactly(1, 2, 4, 8);
  }

  @Test
  void theFaultsOfAVolumeInBothFailedListsAreReported() {
    driver.answers.put("v1", Status.INTERNAL);
    driver.lists(
        page("t1", degraded("v1", "A")), Status.INTERNAL,
        page("t1", degraded("v1", "B")), Status.INTERNAL);
    assertThat(poller.poll(VOLUMES, List.of()).get("v1").conditions()).hasSize(2);
  }

  /** The pages that did not arrive may have had the stored faults of the volume. */
  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED"})
  void aFailedListDoesNotReplaceStoredFaults(Status.Code code) {
    driver.answers.put("v1", Status.INTERNAL);
    driver.lists(page("t1", degraded("v1", "B")), code.toStatus());
    assertThat(poller.poll(VOLUMES, List.of("v1"))).doesNotContainKey("v1");
  }

  @Test
  void aFailedListOfADriverThatOnlyListsAddsFaultsAndRemovesNone() {
    driver.capabilities = List.of(OLD_CONDITION, OLD_LIST);
    driver.lists(
        oldPage("", volume("v1", "slow"), volume("v2", "")),
        oldPage("t1", volume("v1", ""), volume("v2", "full")),
        Status.INTERNAL);
    poll(1);
    assertThat(poller.poll(VOLUMES, List.of("v1")).values())
        .hasSize(2)
        .noneMatch(VolumeHealthReport::isHealthy);
    assertThat(VOLUMES).noneMatch(poller::isConfirmed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"INTERNAL", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED"})
  void omissionsBeforeAndAfterAFailedPollProveNoRecovery(Status.Code code) {
    driver.answers.put("v1", Status.UNIMPLEMENTED);
    for (Object list : List.of(page(""), code.toStatus(), page(""))) {
      driver.lists(list);
      assertThat(poller.poll(VOLUMES, List.of("v1"))).doesNotContainKey("v1");
    }
    assertThat(poller.poll(VOLUMES, List.of("v1"))).containsEntry("v1", VolumeHealthReport.HEALTHY);
  }

  @Test
  void aPollWithoutCapabilitiesIsNoSecondOmission() {
    driver.answers.put("v1", Status.UNIMPLEMENTED);
    driver.lists(page(""));
    poller.poll(VOLUMES, List.of("v1"));
    driver.capabilities = Status.INTERNAL;
    assertThat(poller.poll(VOLUMES, List.of("v1"))).isEmpty();
    driver.capabilities = List.of(GET, ScriptedDriver.LIST);
    assertThat(poller.poll(VOLUMES, List.of("v1"))).isEmpty();
  }

  @Test
  void aMalformedResponseProvesNoRecoveryOfAnOmittedVolume() {
    driver.lists(page(""));
    driver.answers.put("v1", ControllerGetVolumeHealthResponse.getDefaultInstance());
    driver.answers.put("v2", health(""));
    for (int i = 0; i < 4; i++) {
      assertThat(poller.poll(VOLUMES, VOLUMES)).isEmpty();
      assertThat(VOLUMES).noneMatch(poller::isConfirmed);
    }
    assertThat(driver.gets).as("both back off").hasSize(2 * 3);
  }

  @Test
  void aDriverCannotBreakTheLineOfTheProblem() {
    driver.lists(Status.INTERNAL.withDescription("a\u0085b\u2028c\u2029d\033e\bf"));
    poll(1);
    assertThat(poller.problem()).hasValue("ControllerListVolumeHealth: INTERNAL: a b c d e f");
  }
}

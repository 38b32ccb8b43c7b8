package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.DeletionFixture.LONGEST_BACKOFF;
import static io.github.csihealth.csi.DeletionFixture.MANY_POLLS;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.EnumSource.Mode.EXCLUDE;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.grpc.Status;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a deleted volume counts as missing, for a driver with the health RPCs of CSI v1.13. It takes
 * two {@code NOT_FOUND} responses, but an outage proves no deletion. A poll looks like an outage if
 * it finds no volume, by a list or a call, while several seem deleted. If the driver has no list,
 * such a poll also restarts the count of {@code NOT_FOUND} responses.
 *
 * <p>A volume whose calls fail backs off: it is called in polls 1, 2, 4 and 8 of its failures. So
 * four polls give it three calls, which is one more than a proof takes.
 *
 * <p>A <i>central</i> controller knows every polled volume. With any other controller, a volume can
 * become missing only if it was once found, and only if the driver has a list.
 *
 * <p>A volume that leaves the list gets its own call. With a central controller, the poller also
 * calls the other unlisted volumes, to check that they exist. In the tests with {@code canList},
 * the list is always empty, so the volumes get their calls with or without it.
 */
@Timeout(600)
class MissingVolumesTest {
  private static final List<String> VOLUMES = List.of("v1", "v2");

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final DeletionFixture fixture = new DeletionFixture(driver);

  @ParameterizedTest
  @CsvSource({
    // isCentral, hasFault
    "false, false",
    "false, true",
    "true, false",
    "true, true"
  })
  void aHealthEntryWithoutAnIdDoesNotHideAnOutage(boolean isCentral, boolean hasFault) {
    fixture.restartPoller(isCentral);
    driver.scriptPages(
        lastPage(healthy("v1"), healthy("v2")),
        lastPage(hasFault ? degraded("", "BackendDown") : healthy("")));
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
    assertThat(fixture.poller().poll(VOLUMES, /* unhealthy= */ List.of())).doesNotContainKey("");
  }

  @Test
  void aVolumeThatLeavesAHealthListIsChecked() {
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", healthy("v2"));
    driver.scriptPages(lastPage(healthy("v1"), healthy("v2")), lastPage());
    assertThat(fixture.missingAfterPolls(3)).as("listed, then two NOT_FOUND").containsExactly("v1");
    assertThat(driver.gets)
        .filteredOn("v2"::equals)
        .as("one call shows that v2 still exists, and the next poll audits it")
        .hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void withoutAListOnlyACentralControllerProvesADeletion(boolean isCentral) {
    fixture.restartPoller(isCentral);
    driver.offer(GET);
    driver.scriptGet("v1", healthy("v1"));
    driver.scriptGet("v2", healthy("v2"));
    fixture.pollTimes(1);
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    assertThat(fixture.missingAfterPolls(1)).isEqualTo(isCentral ? Set.of("v1") : Set.of());
    assertThat(driver.gets).as("each volume in three polls").hasSize(3 * VOLUMES.size());
    driver.scriptGet("v1", healthy("v1"));
    assertThat(fixture.missingAfterPolls(2)).as("one poll of backoff, and a call").isEmpty();
  }

  @Test
  void anOutageThatBeginsAndEndsWithinPollsProvesNoDeletion() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.offer(GET);
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", healthy("v2"));
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(1)).as("an outage, which restarts the count").isEmpty();
    driver.scriptGet("v2", healthy("v2"));
    assertThat(fixture.missingAfterPolls(2)).as("one poll of backoff, and one NOT_FOUND").isEmpty();
    assertThat(fixture.missingAfterPolls(LONGEST_BACKOFF)).containsExactly("v1");
  }

  @ParameterizedTest
  @EnumSource(
      mode = EXCLUDE,
      names = {"OK", "NOT_FOUND"})
  void noOtherErrorProvesADeletion(Status.Code code) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(/* canList= */ false);
    driver.scriptGet("v1", code.toStatus());
    assertThat(fixture.missingAfterPolls(4)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMalformedResponseProvesNoDeletion(boolean canList) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(canList);
    driver.scriptGet("v1", ControllerGetVolumeHealthResponse.getDefaultInstance());
    driver.scriptGet("v2", healthy("v3")); // It has the wrong volume ID.
    assertThat(fixture.missingAfterPolls(4)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anotherErrorBetweenTwoNotFoundsNeitherCountsNorRestartsTheCount(boolean canList) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(canList);
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    driver.scriptGet("v1", Status.UNAVAILABLE); // This code causes no backoff.
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(1)).containsExactly("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReportOfAFaultRestartsTheCountOfNotFound(boolean canList) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(canList);
    driver.scriptGet("v1", Status.NOT_FOUND);
    fixture.pollTimes(1);
    driver.scriptGet("v1", degraded("v1", "A"));
    fixture.pollTimes(1);
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(1)).isEmpty();
    assertThat(fixture.missingAfterPolls(1)).containsExactly("v1");
  }

  /**
   * v2 is found again in the poll in which v1 gets its second {@code NOT_FOUND}. The responses for
   * both volumes may then have come from a short outage, so v1 needs a third {@code NOT_FOUND}.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterAMissingVolumeIsFoundTheOthersNeedAThirdNotFound(boolean canList) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(canList);
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(2)).containsExactly("v2");
    driver.scriptGet("v1", Status.NOT_FOUND);
    fixture.pollTimes(1); // The first NOT_FOUND of v1. v2 backs off until the next poll.

    driver.scriptGet("v2", healthy("v2"));
    assertThat(fixture.missingAfterPolls(2))
        .as("the second NOT_FOUND of v1, and one poll of backoff")
        .isEmpty();
    assertThat(fixture.missingAfterPolls(1)).as("the third NOT_FOUND of v1").containsExactly("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingVolumeStaysMissingInAnOutage(boolean canList) {
    fixture.restartAsCentralAndPollThreeHealthyVolumes(canList);
    driver.scriptGet("v1", Status.NOT_FOUND);
    fixture.pollTimes(2); // Proves the deletion.
    driver.scriptGets(List.of("v1", "v2", "v3"), volume -> Status.NOT_FOUND);
    for (int i = 0; i < 10; i++) {
      assertThat(fixture.missingAfterPolls(1)).containsExactly("v1");
      assertThat(fixture.poller().isConfirmed("v1")).isFalse();
    }
  }

  @Test
  void anOutageRestartsTheCountOfAVolumeThatIsBackingOff() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.offer(GET);
    driver.scriptGet("v1", Status.INTERNAL);
    driver.scriptGet("v2", healthy("v2"));
    fixture.pollTimes(1); // v1 fails once, so that its next failure starts a backoff.
    driver.scriptGet("v1", Status.NOT_FOUND);
    fixture.pollTimes(1); // The first NOT_FOUND of v1.
    driver.scriptGet("v2", Status.NOT_FOUND);
    fixture.pollTimes(1); // Looks like an outage. v1 is backing off, and is not called.

    driver.scriptGet("v2", healthy("v2"));
    assertThat(fixture.missingAfterPolls(1)).as("a second NOT_FOUND, counted as first").isEmpty();
    assertThat(fixture.missingAfterPolls(LONGEST_BACKOFF)).containsExactly("v1");
  }

  @Test
  void volumesThatOthersReplaceInAHealthListAreMissing() {
    fixture.bind(List.of("v1", "v2", "v5"));
    driver.scriptGet("v5", healthy("v5")); // Its audit shows that the backend works.
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", Status.NOT_FOUND);
    driver.scriptPages(
        lastPage(degraded("v1", "A"), degraded("v2", "A")),
        lastPage(degraded("v3", "A"), degraded("v4", "A")));
    assertThat(fixture.missingAfterPolls(2)).as("listed, then one NOT_FOUND").isEmpty();
    assertThat(fixture.missingAfterPolls(1)).containsExactlyInAnyOrder("v1", "v2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVolumeThatOnlyItsOwnCallHasFoundCanGoMissing(boolean listFailsAtFirst) {
    driver.scriptPages(listFailsAtFirst ? Status.INTERNAL : lastPage());
    driver.scriptGet("v1", degraded("v1", "A"));
    driver.scriptGet("v2", Status.NOT_FOUND);
    fixture.poller().poll(VOLUMES, /* unhealthy= */ VOLUMES);

    driver.scriptPages(lastPage(healthy("v3"))); // The entry rules out an outage.
    driver.scriptGet("v1", Status.NOT_FOUND);
    for (int i = 0; i < 4; i++) {
      fixture.poller().poll(VOLUMES, /* unhealthy= */ VOLUMES);
    }
    assertThat(fixture.poller().missingVolumes())
        .as("v2 was never found, so it may be on another node")
        .containsExactly("v1");
  }

  @Test
  void noVolumeIsMissingIfAHealthListIsEmptyInAnOutageAtStartup() {
    fixture.restartAsCentralWithEmptyList();
    driver.scriptGets(VOLUMES, volume -> Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @Test
  void theOnlyVolumeOfACentralControllerMayBeDeletedBeforeStartup() {
    fixture.restartAsCentralWithEmptyList();
    fixture.bind(List.of("v1"));
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(2)).as("with a health list").containsExactly("v1");

    fixture.restartPoller(/* isCentral= */ true);
    driver.offer(GET);
    assertThat(fixture.missingAfterPolls(2)).as("without a list").containsExactly("v1");
  }
}

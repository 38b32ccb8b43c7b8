package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.lastLegacyPage;
import static io.github.csihealth.csi.CsiMessages.legacyAbnormal;
import static io.github.csihealth.csi.CsiMessages.legacyHealthy;
import static io.github.csihealth.csi.CsiMessages.legacyResponse;
import static io.github.csihealth.csi.CsiMessages.withoutCondition;
import static io.github.csihealth.csi.DeletionFixture.MANY_POLLS;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_CONDITION;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LEGACY_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When a deleted volume counts as missing, for a driver from before CSI v1.13. It takes two {@code
 * NOT_FOUND} responses and a list that omits the volume. The poller decides only when a call
 * returns {@code NOT_FOUND}, so if the list comes last, it takes one more call.
 *
 * <p>An earlier list must have included the volume. That is not required if the controller is
 * <i>central</i>, which means that it knows every polled volume, and its list is <i>trusted</i>. A
 * list is not trusted if it has entries but no polled volume, because it may use other IDs. It is
 * also not trusted while it has never included a volume that a call has found.
 *
 * <p>If neither a list entry nor a call finds any volume while several seem deleted, the poll looks
 * like an outage, and proves nothing.
 *
 * <p>A poll calls a volume only if no list of that poll has the volume's health. A volume that is
 * not found backs off: it is called in polls 1, 2, 4 and 8, and then in every eighth. After a list
 * without health, 60 polls skip the list, unless a volume gets its second {@code NOT_FOUND} and
 * needs a list to confirm its deletion.
 *
 * <p>Each test starts with a driver whose calls <b>do not find v1</b>, and find v2 healthy. In some
 * tests, the driver lists these volumes under the other IDs "1" and "2".
 */
@Timeout(600)
class MissingLegacyVolumesTest {
  private static final List<String> VOLUMES = List.of("v1", "v2");

  /**
   * Outlasts the backoff after failed calls or lists. Only {@code MANY_POLLS} also outlasts the 60
   * polls after a list without health.
   */
  private static final int SEVERAL_POLLS = 10;

  @AutoClose private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private final DeletionFixture fixture = new DeletionFixture(driver);

  MissingLegacyVolumesTest() {
    driver.offer(LEGACY_CONDITION, LEGACY_LIST, LEGACY_GET);
    driver.scriptGet("v1", Status.NOT_FOUND);
    driver.scriptGet("v2", legacyResponse(legacyHealthy("v2")));
  }

  /** Scripts one list in which v1 and v2 are healthy, and the response to all later lists. */
  private void scriptBothListedOnceThen(Object next) {
    driver.scriptPages(lastLegacyPage(legacyHealthy("v1"), legacyHealthy("v2")), next);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeletedVolumeIsMissingUntilItIsReported(boolean isCentral) {
    fixture.restartPoller(isCentral);
    scriptBothListedOnceThen(lastLegacyPage(legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(2)).as("a list with v1, and one NOT_FOUND").isEmpty();
    assertThat(fixture.missingAfterPolls(1)).containsExactly("v1");
    driver.scriptPages(Status.RESOURCE_EXHAUSTED);
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).as("as lists fail").containsExactly("v1");
    scriptBothListedOnceThen(Status.INTERNAL);
    assertThat(fixture.missingAfterPolls(1)).as("after a list with v1").isEmpty();
  }

  @Test
  void theOnlyVolumeOfADriverIsMissingUntilItIsUnbound() {
    // v2 is never listed, so it may be on another node, and its NOT_FOUND suggests no outage.
    driver.scriptGet("v2", Status.NOT_FOUND);
    driver.scriptPages(lastLegacyPage(legacyHealthy("v1")), lastLegacyPage());
    assertThat(fixture.missingAfterPolls(3)).containsExactly("v1");
    fixture.poller().poll(List.of("v2"), /* unhealthy= */ List.of());
    assertThat(fixture.poller().missingVolumes()).isEmpty();
  }

  @Test
  void theVolumesOfOtherNodesAreNotMissing() {
    driver.scriptPages(lastLegacyPage(legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noVolumeIsMissingWhileListsFail(boolean isCentral) {
    fixture.restartPoller(isCentral);
    scriptBothListedOnceThen(Status.INTERNAL);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  /** Lists that time out back off, so most of those polls do not try one. */
  @ParameterizedTest
  @CsvSource({
    // isCentral, code
    "false, INTERNAL",
    "true, INTERNAL",
    "false, DEADLINE_EXCEEDED",
    "true, DEADLINE_EXCEEDED"
  })
  void anOmittedVolumeDoesNotBecomeMissingWhileListsFail(boolean isCentral, Status.Code code) {
    fixture.restartPoller(isCentral);
    scriptBothListedOnceThen(lastLegacyPage(legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(2)).isEmpty();

    driver.scriptPages(code.toStatus());
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();

    driver.scriptPages(lastLegacyPage(legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).containsExactly("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noVolumeIsMissingInAnOutageThatHidesAllVolumes(boolean isCentral) {
    fixture.restartPoller(isCentral);
    scriptBothListedOnceThen(lastLegacyPage());
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLegacyEntryWithoutAnIdDoesNotHideAnOutage(boolean isCentral) {
    fixture.restartPoller(isCentral);
    scriptBothListedOnceThen(
        lastLegacyPage(
            withoutCondition(""), legacyHealthy(""), legacyAbnormal("", "the backend is down")));
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEntryWithoutAnIdInAListWithoutHealthDoesNotHideAnOutage(boolean isCentral) {
    fixture.restartPoller(isCentral);
    driver.scriptPages(
        lastLegacyPage(withoutCondition("v1"), withoutCondition("v2")),
        lastLegacyPage(withoutCondition("")));
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aListedVolumeIsNotMissingDespiteNotFound(boolean isCentral) {
    fixture.restartPoller(isCentral);
    driver.scriptPages(lastLegacyPage(withoutCondition("v1"), withoutCondition("v2")));
    // Poll 1 lists, and so does poll 3, after the second NOT_FOUND. The next list is in poll 64.
    assertThat(fixture.missingAfterPolls(50)).isEmpty();
    assertThat(driver.listRequests).hasSize(2);
    driver.scriptPages(lastLegacyPage(withoutCondition("v2")));
    assertThat(fixture.missingAfterPolls(30))
        .as("polls 51 to 80, in which the list of poll 64 omits v1")
        .containsExactly("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aListWithoutHealthIsFetchedToConfirmADeletion(boolean isCentral) {
    fixture.restartPoller(isCentral);
    driver.scriptPages(
        lastLegacyPage(withoutCondition("v1"), withoutCondition("v2")),
        lastLegacyPage(withoutCondition("v2")));
    // Polls 1 and 2 get NOT_FOUND. Poll 3 lists while v1 backs off, and poll 4 calls v1 again.
    assertThat(fixture.missingAfterPolls(4)).containsExactly("v1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noVolumeIsMissingIfTheListUsesOtherIds(boolean isCentral) {
    fixture.restartPoller(isCentral);
    driver.scriptPages(lastLegacyPage(withoutCondition("1"), withoutCondition("2")));
    driver.scriptGet("v1", legacyResponse(legacyHealthy("1")));
    fixture.pollTimes(1);
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @Test
  void aCentralControllerRevealsAVolumeDeletedBeforeStartup() {
    for (var other : List.of(legacyHealthy("v2"), withoutCondition("v2"))) {
      fixture.restartPoller(/* isCentral= */ true);
      driver.scriptPages(lastLegacyPage(other));
      assertThat(fixture.missingAfterPolls(1)).isEmpty();
      // Only a list after the first NOT_FOUND counts. If the lists have health, that is the list
      // of poll 2. Otherwise poll 3 lists while v1 backs off, and poll 4 calls v1 again.
      assertThat(fixture.missingAfterPolls(3)).containsExactly("v1");
    }
  }

  @Test
  void noVolumeIsMissingInAnOutageAtStartup() {
    driver.scriptGet("v2", Status.NOT_FOUND);
    for (var list :
        List.of(lastLegacyPage(), lastLegacyPage(withoutCondition("1"), withoutCondition("2")))) {
      fixture.restartPoller(/* isCentral= */ true);
      driver.scriptPages(list);
      assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
    }
  }

  @Test
  void aVolumeListedUnderAnotherIdIsNotMissing() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.scriptPages(lastLegacyPage(legacyHealthy("1"), legacyHealthy("v2")));
    driver.scriptGet("v1", legacyResponse(legacyHealthy("1")));
    fixture.pollTimes(1); // Finds v1 although the list omits it, so the list is not trusted.
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @Test
  void aLegacyDriverWithoutAListProvesNoDeletion() {
    fixture.restartPoller(/* isCentral= */ true);
    driver.offer(LEGACY_CONDITION, LEGACY_GET);
    assertThat(fixture.missingAfterPolls(MANY_POLLS)).isEmpty();
  }

  @Test
  void anEarlierDeletionDoesNotMakeTheNextLookLikeAnOutage() {
    scriptBothListedOnceThen(lastLegacyPage(legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(3)).containsExactly("v1");
    driver.scriptPages(lastLegacyPage());
    driver.scriptGet("v2", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(2)).containsExactlyInAnyOrder("v1", "v2");
  }

  @Test
  void aVolumeThatReturnsToTheListWithoutHealthIsNotMissing() {
    scriptBothListedOnceThen(lastLegacyPage(legacyHealthy("v2")));
    fixture.pollTimes(2); // A list with v1, and one NOT_FOUND.
    driver.scriptPages(lastLegacyPage(withoutCondition("v1"), legacyHealthy("v2")));
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).isEmpty();
  }

  @Test
  void anyEntryOfALegacyListEndsAnOutage() {
    scriptBothListedOnceThen(lastLegacyPage());
    driver.scriptGet("v2", Status.NOT_FOUND);
    // Poll 2 looks like an outage. Its NOT_FOUND responses still count toward the proof in poll 3.
    fixture.pollTimes(2);
    driver.scriptPages(lastLegacyPage(withoutCondition("v3")));
    assertThat(fixture.missingAfterPolls(1)).containsExactlyInAnyOrder("v1", "v2");
  }

  @Test
  void aSuccessfulCallDoesNotLetANeverListedVolumeBecomeMissing() {
    driver.scriptPages(lastLegacyPage(legacyHealthy("v2")));
    driver.scriptGet("v1", legacyResponse(legacyHealthy("v1")));
    fixture.pollTimes(1);
    driver.scriptGet("v1", Status.NOT_FOUND);
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).isEmpty();
  }

  /** v1 was never listed, so it can become missing only while the list is trusted. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCentralListIsTrustedAgainOnceTheVolumeThatItOmittedIsListedOrUnbound(boolean isListed) {
    fixture.restartPoller(/* isCentral= */ true);
    fixture.bind(List.of("v1", "v2", "v3"));
    driver.scriptPages(lastLegacyPage(legacyHealthy("v2")));
    driver.scriptGet("v3", legacyResponse(legacyHealthy("v3")));
    assertThat(fixture.missingAfterPolls(4)).as("the list omits v3, which exists").isEmpty();

    if (isListed) {
      driver.scriptPages(lastLegacyPage(legacyHealthy("v2"), legacyHealthy("v3")));
    } else {
      fixture.bind(VOLUMES);
    }
    // The NOT_FOUND responses of polls 1, 2 and 4 do not count, because the list was not trusted
    // then. So it takes those of polls 8 and 16.
    assertThat(fixture.missingAfterPolls(12)).containsExactly("v1");
  }

  @Test
  void aCentralListWithOtherIdsProvesNoDeletion() {
    fixture.restartPoller(/* isCentral= */ true);
    fixture.bind(List.of("v1"));
    // The list has an entry, but no polled volume, so it is not trusted.
    driver.scriptPages(lastLegacyPage(legacyHealthy("1")));
    assertThat(fixture.missingAfterPolls(SEVERAL_POLLS)).isEmpty();
  }

  @Test
  void aCentralControllerRevealsThatItsOnlyVolumeWasDeletedBeforeStartup() {
    fixture.restartPoller(/* isCentral= */ true);
    fixture.bind(List.of("v1"));
    driver.scriptPages(lastLegacyPage());
    assertThat(fixture.missingAfterPolls(2)).containsExactly("v1");
  }

  @Test
  void aPollThatSkipsTheListAndFindsNoVolumeProvesNoDeletion() {
    scriptBothListedOnceThen(lastLegacyPage(withoutCondition("v3")));
    driver.scriptGet("v2", Status.NOT_FOUND);
    // The list of poll 2 has no health, so poll 3 skips the list. Both volumes get their second
    // NOT_FOUND in poll 3, which finds no volume, and so looks like an outage.
    assertThat(fixture.missingAfterPolls(3)).isEmpty();
  }
}

package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Each call is one poll of a driver, which can list the health of its volumes, and may have a Get
 * for single volumes. The arguments are:
 *
 * <ul>
 *   <li>{@code completed(entries of the list, responses to Get, volumes that the list omits)}. The
 *       last argument is only for a driver without Get.
 *   <li>{@code failed(entries before the list failed, volumes with stored conditions)}
 *   <li>{@code failed(entries, responses to Get, all bound volumes, volumes with stored
 *       conditions)}
 * </ul>
 *
 * <p>Without Get, a volume is healthy once two complete lists in a row have omitted it. <em>The
 * count</em> is the number of such lists so far.
 */
class ProvenHealthTest {

  private static final Map<String, VolumeHealthReport> NO_REPORTS = Map.of();
  private static final List<String> NO_VOLUMES = List.of();

  private final ProvenHealth health = new ProvenHealth();

  /** Records a poll of a driver without Get, whose list is complete and empty. */
  private Map<String, VolumeHealthReport> completeAListThatOmits(String... volumes) {
    return health.completed(NO_REPORTS, NO_REPORTS, List.of(volumes));
  }

  @Test
  void aCompleteListAndGetResponsesAreProven() {
    assertThat(health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NO_VOLUMES))
        .isEqualTo(Map.of("v1", degraded("A"), "v2", HEALTHY));
  }

  @Test
  void theSameMapIsReturnedIfNothingChanged() {
    var first = health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NO_VOLUMES);
    assertThat(health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NO_VOLUMES))
        .isSameAs(first);
    assertThat(health.failed(Map.of("v1", degraded("A")), NO_VOLUMES)).isSameAs(first);
    assertThat(health.failed(NO_REPORTS, NO_VOLUMES)).isSameAs(first);
  }

  @Test
  void anOutageThatEmptiesTheListClearsNothingHoweverLong() {
    health.completed(Map.of("v1", degraded("A")), NO_REPORTS, NO_VOLUMES);
    for (int i = 0; i < 100; i++) {
      // The list is empty, and each Get fails, so there is no response.
      assertThat(health.completed(NO_REPORTS, NO_REPORTS, NO_VOLUMES)).doesNotContainKey("v1");
    }
  }

  @Test
  void withoutGetTwoCompleteListsInARowProveARecovery() {
    assertThat(completeAListThatOmits("v1")).isEmpty();
    assertThat(completeAListThatOmits("v1")).isEqualTo(Map.of("v1", HEALTHY));
    assertThat(completeAListThatOmits("v1")).isEqualTo(Map.of("v1", HEALTHY));
  }

  @Test
  void aFailedListOrAListWithTheVolumeStartsTheCountAgain() {
    completeAListThatOmits("v1");
    health.failed(NO_REPORTS, List.of("v1"));
    assertThat(completeAListThatOmits("v1")).isEmpty();
    health.completed(Map.of("v1", degraded("A")), NO_REPORTS, NO_VOLUMES);
    assertThat(completeAListThatOmits("v1")).isEmpty();
  }

  @Test
  void aFailedListAddsConditionsAndRemovesNone() {
    health.completed(Map.of("v1", degraded("A"), "v2", degraded("A")), NO_REPORTS, NO_VOLUMES);
    var part = Map.of("v1", degraded("B"), "v2", HEALTHY, "v3", degraded("C"), "v4", HEALTHY);
    assertThat(health.failed(part, List.of("v1", "v2")))
        .isEqualTo(Map.of("v1", degraded("A", "B"), "v2", degraded("A"), "v3", degraded("C")));
    assertThat(health.completed(Map.of("v1", degraded("B")), NO_REPORTS, NO_VOLUMES))
        .isEqualTo(Map.of("v1", degraded("B")));
  }

  /** A report replaces all stored conditions, and the entry of a failed list may lack some. */
  @Test
  void aFailedListAddsToStoredConditionsThatWereNeverReported() {
    var first = health.failed(Map.of("v1", degraded("B")), List.of("v1"));
    assertPartlyUnknown(first.get("v1"), degraded("B"));
    assertThat(health.failed(Map.of("v1", degraded("B")), List.of("v1"))).isSameAs(first);

    var later = health.failed(Map.of("v1", degraded("C")), List.of("v1"));
    assertPartlyUnknown(later.get("v1"), degraded("B", "C"));
    assertThat(health.completed(Map.of("v1", degraded("C")), NO_REPORTS, NO_VOLUMES))
        .isEqualTo(Map.of("v1", degraded("C")));
  }

  @Test
  void aFailedListAfterAnUnknownReportClearsNoStoredCondition() {
    health.completed(Map.of("v1", UNRECOGNIZED), NO_REPORTS, NO_VOLUMES);
    var reports = health.failed(Map.of("v1", degraded("B")), List.of("v1"));
    assertPartlyUnknown(reports.get("v1"), degraded("B"));
  }

  @Test
  void anEntryWithoutAFaultSaysNothingAboutStoredConditions() {
    assertThat(health.failed(Map.of("v1", HEALTHY, "v2", UNRECOGNIZED), List.of("v1", "v2")))
        .isEmpty();
  }

  @Test
  void onlyAnUnknownResponseKeepsTheFaultsOfAFailedList() {
    var part = Map.of("v1", degraded("A"), "v2", degraded("A"));
    var responses = Map.of("v1", UNRECOGNIZED, "v2", HEALTHY, "v3", UNRECOGNIZED);
    var reports = health.failed(part, responses, Set.of("v1", "v2", "v3"), NO_VOLUMES);
    assertPartlyUnknown(reports.get("v1"), degraded("A"));
    assertThat(reports).containsEntry("v2", HEALTHY).containsEntry("v3", UNRECOGNIZED);
  }

  private static void assertPartlyUnknown(VolumeHealthReport report, VolumeHealthReport found) {
    assertThat(report.conditions()).isEqualTo(found.conditions());
    assertThat(report.isUnknown()).as("unknown, so that stored conditions stay").isTrue();
  }

  @Test
  void repeatingAFailedListChangesNothing() {
    health.completed(Map.of("v1", degraded("A:1")), NO_REPORTS, NO_VOLUMES);
    var first = health.failed(Map.of("v1", degraded("A:2", "B")), NO_VOLUMES);
    assertThat(first.get("v1").problems()).isEmpty();
    assertThat(health.failed(Map.of("v1", degraded("A:2", "B")), NO_VOLUMES)).isSameAs(first);
  }

  @Test
  void anUnknownReportIsKeptAsUnknown() {
    assertThat(
            health
                .completed(Map.of("v1", UNRECOGNIZED), NO_REPORTS, NO_VOLUMES)
                .get("v1")
                .isUnknown())
        .isTrue();
  }

  @Test
  void laterChangesOfTheCallersMapDoNotCount() {
    var list = new HashMap<>(Map.of("v1", degraded("A")));
    var reports = health.completed(list, NO_REPORTS, NO_VOLUMES);
    list.clear();
    assertThat(reports).containsKey("v1");
  }

  @Test
  void aResponseAfterAFailedListReplacesWhatWasKnown() {
    health.completed(Map.of("v1", degraded("A")), NO_REPORTS, NO_VOLUMES);
    assertThat(health.failed(NO_REPORTS, Map.of("v1", HEALTHY), Set.of("v1"), NO_VOLUMES))
        .isEqualTo(Map.of("v1", HEALTHY));
  }

  /** Each volume but "gone" is named after the reason why its report is kept. */
  @Test
  void aReportFromOnlyFailedListsIsForgottenOnceItsVolumeIsGone() {
    var slow = degraded("A");
    health.completed(Map.of("completed", slow), NO_REPORTS, NO_VOLUMES);
    health.failed(Map.of("bound", slow, "stored", slow, "gone", slow), NO_VOLUMES);
    assertThat(
            health.failed(Map.of("listed", slow), NO_REPORTS, Set.of("bound"), List.of("stored")))
        .containsOnlyKeys("completed", "bound", "stored", "listed");
  }

  @Test
  void aRepeatedHandleIsOneAbsence() {
    assertThat(completeAListThatOmits("v1", "v1")).isEmpty();
  }

  @Test
  void aVolumeWithAReportIsNotAbsent() {
    for (int poll = 0; poll < 3; poll++) {
      assertThat(
              health.completed(
                  Map.of("v1", degraded("A")), Map.of("v2", degraded("B")), List.of("v1", "v2")))
          .isEqualTo(Map.of("v1", degraded("A"), "v2", degraded("B")));
    }
    assertThat(completeAListThatOmits("v1", "v2")).isEmpty();
  }

  @Test
  void aListAfterWhichTheGetFailsOrFindsAFaultStartsTheCountAgain() {
    var failedGet = NO_REPORTS;
    var getWithFault = Map.of("v1", degraded("A"));
    for (var responses : List.of(failedGet, getWithFault)) {
      assertThat(completeAListThatOmits("v1")).isEmpty();
      health.completed(NO_REPORTS, responses, NO_VOLUMES);
    }
    assertThat(completeAListThatOmits("v1")).isEmpty();
  }

  @Test
  void aFailedPollWithReportsOfOtherVolumesStartsTheCountAgain() {
    completeAListThatOmits("v1");
    health.failed(Map.of("v2", degraded("A")), Map.of("v3", HEALTHY), Set.of(), NO_VOLUMES);
    assertThat(completeAListThatOmits("v1")).isEmpty();
  }

  @Test
  void eachVolumeHasItsOwnCountOfAbsences() {
    completeAListThatOmits("v1");
    assertThat(health.completed(Map.of("v3", degraded("A")), NO_REPORTS, List.of("v1", "v2")))
        .isEqualTo(Map.of("v1", HEALTHY, "v3", degraded("A")));
  }

  @Test
  void anUnknownEntryOfAFailedListChangesNothing() {
    var before = health.completed(Map.of("v1", degraded("A")), NO_REPORTS, NO_VOLUMES);
    assertThat(health.failed(Map.of("v1", UNRECOGNIZED, "v2", UNRECOGNIZED), NO_VOLUMES))
        .isSameAs(before);
  }
}

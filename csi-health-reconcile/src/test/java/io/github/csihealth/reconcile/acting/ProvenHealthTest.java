package io.github.csihealth.reconcile.acting;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNKNOWN;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ProvenHealthTest {

  private static final Map<String, VolumeHealthReport> NOTHING = Map.of();
  private static final List<String> NOBODY = List.of();

  private final ProvenHealth health = new ProvenHealth();

  @Test
  void aCompleteListAndGetResponsesAreProven() {
    assertThat(health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NOBODY))
        .isEqualTo(Map.of("v1", degraded("A"), "v2", HEALTHY));
  }

  @Test
  void theSameMapIsReturnedIfNothingChanged() {
    var first = health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NOBODY);
    assertThat(health.completed(Map.of("v1", degraded("A")), Map.of("v2", HEALTHY), NOBODY))
        .isSameAs(first);
    assertThat(health.failed(Map.of("v1", degraded("A")), NOBODY)).isSameAs(first);
    assertThat(health.failed(NOTHING, NOBODY)).isSameAs(first);
  }

  @Test
  void anOutageThatEmptiesTheListClearsNothingHoweverLong() {
    health.completed(Map.of("v1", degraded("A")), NOTHING, NOBODY);
    for (int i = 0; i < 100; i++) {
      // Each Get fails, so there is no answer.
      assertThat(health.completed(NOTHING, NOTHING, NOBODY)).doesNotContainKey("v1");
    }
  }

  @Test
  void withoutGetTwoCompleteListsInARowProveARecovery() {
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEqualTo(Map.of("v1", HEALTHY));
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEqualTo(Map.of("v1", HEALTHY));
  }

  @Test
  void aFailedListOrAListWithTheVolumeStartsTheCountAgain() {
    health.completed(NOTHING, NOTHING, List.of("v1"));
    health.failed(NOTHING, List.of("v1"));
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
    health.completed(Map.of("v1", degraded("A")), NOTHING, NOBODY);
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
  }

  @Test
  void aFailedListAddsConditionsAndRemovesNone() {
    health.completed(Map.of("v1", degraded("A"), "v2", degraded("A")), NOTHING, NOBODY);
    var part = Map.of("v1", degraded("B"), "v2", HEALTHY, "v3", degraded("C"), "v4", HEALTHY);
    assertThat(health.failed(part, List.of("v1", "v2")))
        .isEqualTo(Map.of("v1", degraded("A", "B"), "v2", degraded("A"), "v3", degraded("C")));
    assertThat(health.completed(Map.of("v1", degraded("B")), NOTHING, NOBODY))
        .isEqualTo(Map.of("v1", degraded("B")));
  }

  @Test
  void aFailedListSaysNothingAboutStoredConditionsThatWereNeverReported() {
    assertThat(health.failed(Map.of("v1", degraded("B")), List.of("v1"))).isEmpty();
  }

  @Test
  void repeatingAFailedListChangesNothing() {
    health.completed(Map.of("v1", degraded("A:1")), NOTHING, NOBODY);
    var first = health.failed(Map.of("v1", degraded("A:2", "B")), NOBODY);
    assertThat(first.get("v1").problems()).isEmpty();
    assertThat(health.failed(Map.of("v1", degraded("A:2", "B")), NOBODY)).isSameAs(first);
  }

  @Test
  void anUnknownReportIsKeptAsUnknown() {
    assertThat(health.completed(Map.of("v1", UNKNOWN), NOTHING, NOBODY).get("v1").isUnknown())
        .isTrue();
  }

  @Test
  void laterChangesOfTheCallersMapDoNotCount() {
    var list = new HashMap<>(Map.of("v1", degraded("A")));
    var reports = health.completed(list, NOTHING, NOBODY);
    list.clear();
    assertThat(reports).containsKey("v1");
  }

  @Test
  void aResponseAfterAFailedListReplacesWhatWasKnown() {
    health.completed(Map.of("v1", degraded("A")), NOTHING, NOBODY);
    assertThat(health.failed(NOTHING, Map.of("v1", HEALTHY), Set.of("v1"), NOBODY))
        .isEqualTo(Map.of("v1", HEALTHY));
  }

  @Test
  void aReportFromOnlyFailedListsIsForgottenOnceItsVolumeIsGone() {
    var slow = degraded("A");
    health.completed(Map.of("completed", slow), NOTHING, NOBODY);
    health.failed(Map.of("bound", slow, "stored", slow, "gone", slow), NOBODY);
    assertThat(health.failed(Map.of("listed", slow), NOTHING, Set.of("bound"), List.of("stored")))
        .containsOnlyKeys("completed", "bound", "stored", "listed");
  }

  @Test
  void aRepeatedHandleIsOneAbsence() {
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1", "v1"))).isEmpty();
  }

  @Test
  void aVolumeWithAReportIsNotAbsent() {
    for (int poll = 0; poll < 3; poll++) {
      assertThat(
              health.completed(
                  Map.of("v1", degraded("A")), Map.of("v2", degraded("B")), List.of("v1", "v2")))
          .isEqualTo(Map.of("v1", degraded("A"), "v2", degraded("B")));
    }
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1", "v2"))).isEmpty();
  }

  @Test
  void aListAfterWhichTheCallFailsOrFindsAFaultStartsTheCountAgain() {
    for (var responses : List.of(NOTHING, Map.of("v1", degraded("A")))) {
      assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
      health.completed(NOTHING, responses, NOBODY);
    }
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
  }

  @Test
  void aFailedPollWithReportsOfOtherVolumesStartsTheCountAgain() {
    health.completed(NOTHING, NOTHING, List.of("v1"));
    health.failed(Map.of("v2", degraded("A")), Map.of("v3", HEALTHY), Set.of(), NOBODY);
    assertThat(health.completed(NOTHING, NOTHING, List.of("v1"))).isEmpty();
  }

  @Test
  void eachVolumeHasItsOwnCountOfAbsences() {
    health.completed(NOTHING, NOTHING, List.of("v1"));
    assertThat(health.completed(Map.of("v3", degraded("A")), NOTHING, List.of("v1", "v2")))
        .isEqualTo(Map.of("v1", HEALTHY, "v3", degraded("A")));
  }

  @Test
  void anUnknownEntryOfAFailedListChangesNothing() {
    var before = health.completed(Map.of("v1", degraded("A")), NOTHING, NOBODY);
    assertThat(health.failed(Map.of("v1", UNKNOWN, "v2", UNKNOWN), NOBODY)).isSameAs(before);
  }
}

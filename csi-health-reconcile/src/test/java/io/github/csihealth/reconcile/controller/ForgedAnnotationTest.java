package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.HealthPlace.ANNOTATION;
import static io.github.csihealth.model.HealthPlace.STATUS;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Anyone who can edit a PVC can write its health annotation. What only the annotation says never
 * reaches the status, and raises no alert.
 */
class ForgedAnnotationTest {
  private static final VolumeHealthReport UNKNOWN = VolumeHealthReport.UNKNOWN;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void start(boolean annotates) {
    fixture.options.annotations(annotates);
    fixture.restart();
  }

  private void forgeDataLoss() {
    fixture.annotateByAnotherWriter("data", LOST);
    fixture.runSeconds(10);
  }

  private void reportMissing() {
    fixture.controller().reportMissing(List.of("data"), fixture.now());
    fixture.runSeconds(10);
  }

  private List<String> reasonsIn(HealthPlace place) {
    return fixture.api.claim("data").healthIn(place).conditions().stream()
        .map(VolumeHealthCondition::reason)
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnknownReportAtStartupLeavesTheHealthInTheAnnotation(boolean annotates) {
    forgeDataLoss();
    start(annotates);

    fixture.reportAndSettle("data", UNKNOWN);

    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost");
    assertThat(fixture.sent(PATCHES)).isEmpty();
    assertThat(fixture.controller().snapshot().pendingWrites()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartlyUnknownReportStoresOnlyItsOwnFaultInTheStatus(boolean annotates) {
    start(annotates);
    forgeDataLoss();

    fixture.reportAndSettle("data", UNKNOWN, withFailedCheck(SLOW));

    assertThat(reasonsIn(STATUS)).containsExactly("Slow");
    assertThat(reasonsIn(ANNOTATION)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingVolumeStoresOnlyItsOwnConditionInTheStatus(boolean annotates) {
    start(annotates);
    forgeDataLoss();

    reportMissing();

    assertThat(reasonsIn(STATUS)).containsExactly("VolumeNotFound");
    assertThat(reasonsIn(ANNOTATION)).isEmpty();
  }

  /** An earlier monitor may have written the annotation, before the feature gate was enabled. */
  @Test
  void anAnnotationFromBeforeStartupGetsNewFaultsUntilACompleteReportMovesThem() {
    forgeDataLoss();
    start(/* annotates= */ true);

    fixture.reportAndSettle("data", withFailedCheck(SLOW));
    reportMissing();
    assertThat(reasonsIn(STATUS)).isEmpty();
    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost", "VolumeNotFound", "Slow");
    assertThat(fixture.healthInSnapshot("data")).hasSize(3);

    fixture.reportAndSettle("data", SLOW);
    assertThat(reasonsIn(STATUS)).containsExactly("Slow");
    assertThat(reasonsIn(ANNOTATION)).isEmpty();
  }

  @Test
  void withoutAnnotationsOneFromBeforeStartupKeepsNoFaultOutOfTheStatus() {
    forgeDataLoss();
    start(/* annotates= */ false);

    fixture.reportAndSettle("data", withFailedCheck(SLOW));

    assertThat(reasonsIn(STATUS)).containsExactly("Slow");
  }

  /** Without the feature gate, the other writer may be a monitor that knows more. */
  @Test
  void withoutTheFeatureGateAPartlyUnknownReportKeepsTheFaultOfAnotherWriter() {
    fixture.api.disableGate();
    start(/* annotates= */ true);
    fixture.reportAndSettle("data", withFailedCheck(SLOW));

    forgeDataLoss();
    fixture.reportAndSettle("data", withFailedCheck(SLOW));

    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost", "Slow");
    assertThat(fixture.healthInSnapshot("data")).isEqualTo(SLOW.faults());
  }

  @Test
  void anAnnotationIsForgottenOnceAnotherWriterHasStoredHealthInTheStatus() {
    forgeDataLoss();
    start(/* annotates= */ true);
    fixture.reportAndSettle("data", UNKNOWN);

    String healthy = VolumeHealthStatus.reportedHealthy(fixture.now()).toJson();
    fixture.api.patch("data", "{'status': {'healthStatus': %s}}".formatted(healthy));
    fixture.runSeconds(60);

    assertThat(reasonsIn(STATUS)).isEmpty();
    assertThat(fixture.healthInSnapshot("data")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUnknownReportRemovesAForgery(boolean annotates) {
    start(annotates);
    forgeDataLoss();
    fixture.reportAndSettle("data", UNKNOWN);
    assertThat(fixture.api.claim("data").healthByPlace()).isEmpty();

    forgeDataLoss(); // This time, the check is unknown already.
    fixture.reportAndSettle("data", UNKNOWN);
    assertThat(fixture.api.claim("data").healthByPlace()).isEmpty();
    assertThat(fixture.eventMessages("data")).singleElement().asString().doesNotContain("Lost");
  }

  @Test
  void aForgeryThatMayNotBeRemovedDoesNotTurnAnUnknownReportIntoHealthy() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    fixture.forbidAnnotations("");
    forgeDataLoss();

    fixture.reportAndSettle("data", UNKNOWN);

    assertThat(fixture.sent(PATCHES))
        .isNotEmpty()
        .noneMatch(sent -> sent.request().body().contains("Healthy"));
  }

  @Test
  void withoutTheFeatureGateAnUnknownReportKeepsTheFaultOfAnotherWriter() {
    fixture.api.disableGate();
    start(/* annotates= */ true);
    fixture.reportAndSettle("data", SLOW, HEALTHY, UNKNOWN);

    forgeDataLoss();
    fixture.reportAndSettle("data", UNKNOWN);

    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost");
  }

  /** The other writer may be the monitor of the node to which the volume has moved. */
  @Test
  void aVolumeThatIsMissingHereKeepsTheFaultOfAnotherWriter() {
    fixture.api.disableGate();
    fixture.options.missingVolumeCondition(false);
    start(/* annotates= */ true);
    reportMissing();

    forgeDataLoss();
    fixture.touch("data");
    reportMissing();

    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost");
  }

  @Test
  void aForgeryThatIsTakenBackIsNotRestored() {
    start(/* annotates= */ true);
    forgeDataLoss();
    fixture.reportAndSettle("data", UNKNOWN);

    fixture.annotateByAnotherWriter("data", HEALTHY);
    fixture.runSeconds(600);

    assertThat(fixture.api.claim("data").healthByPlace()).isEmpty();
  }

  @Test
  void anAnnotationFromBeforeStartupIsRestoredButNotInTheStatus() {
    forgeDataLoss();
    start(/* annotates= */ true);
    fixture.reportAndSettle("data", UNKNOWN);

    fixture.annotateByAnotherWriter("data", HEALTHY);
    fixture.runSeconds(600);

    assertThat(fixture.api.claim("data").healthByPlace()).containsOnlyKeys(ANNOTATION);
  }

  @Test
  void anAnnotationFromBeforeStartupStaysOutOfTheStatusIfItCannotBeRestored() {
    forgeDataLoss();
    start(/* annotates= */ true);
    fixture.reportAndSettle("data", UNKNOWN);
    fixture.forbidAnnotations("");

    fixture.annotateByAnotherWriter("data", HEALTHY);
    fixture.runSeconds(600);

    assertThat(fixture.sent(PATCHES))
        .isNotEmpty()
        .allMatch(sent -> ClaimControllerFixture.isAnnotationPatch(sent.request()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDenialThatIsOverDropsNoFaultOfAnotherWriter(boolean endsWithRecovery) {
    fixture.api.disableGate();
    fixture.forbidAnnotations("");
    fixture.reportAndSettle("data", withFailedCheck(SLOW));
    if (endsWithRecovery) {
      fixture.reportAndSettle("data", HEALTHY, UNKNOWN);
    }
    fixture.healNetwork();
    fixture.runSeconds(60);

    forgeDataLoss();
    fixture.reportAndSettle("data", withFailedCheck(SLOW));

    assertThat(reasonsIn(ANNOTATION)).containsExactly("Lost", "Slow");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void metricsDoNotShowAForgery(boolean annotates) {
    start(annotates);
    forgeDataLoss();
    assertThat(fixture.healthInSnapshot("data")).isEmpty();

    fixture.reportAndSettle("data", UNKNOWN);
    assertThat(fixture.healthInSnapshot("data")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAnnotationFromBeforeStartupShowsInMetricsOnlyIfTheFirstPollFails(boolean fails) {
    forgeDataLoss();
    fixture.forbidAnnotations("");
    fixture.restart();
    assertThat(fixture.healthInSnapshot("data")).isEmpty();

    if (!fails) {
      fixture.report("data", HEALTHY);
    }
    fixture.controller().confirm(volume -> !fails, fixture.now(), fixture.now());
    assertThat(fixture.healthInSnapshot("data")).isEqualTo(fails ? LOST.faults() : List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHeartbeatDoesNotVouchForAForgery(boolean isCheckUnknown) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    start(/* annotates= */ true);
    fixture.forbidAnnotations("");
    forgeDataLoss();

    fixture.report("data", isCheckUnknown ? UNKNOWN : HEALTHY);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(60);

    assertThat(fixture.freshness("data")).isEqualTo(Freshness.STALE);
  }
}

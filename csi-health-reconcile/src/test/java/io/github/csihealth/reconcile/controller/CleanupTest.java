package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.Shop;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CleanupTest {
  private final ControllerRig rig = new ControllerRig("data");

  private void store(VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(10);
  }

  private void storeInAnnotation() {
    rig.api.gateEnabled = false;
    rig.options.annotations(true);
    rig.restart();
    store(OFFLINE);
  }

  private void leaveAnnotation() {
    storeInAnnotation();
    rig.options.annotations(false);
    rig.restart();
  }

  @Test
  void anAnnotationMovesToTheStatusWithItsTime() {
    leaveAnnotation();
    rig.api.gateEnabled = true;
    store(OFFLINE);
    assertThat(rig.api.addedAnnotations("data")).isEmpty();
    assertThat(rig.stored("data")).isEqualTo(new VolumeHealthStatus(OFFLINE.conditions(), T0));
  }

  @Test
  void anAnnotationThatIsTheOnlyRecordStaysUntilItIsOutdated() {
    leaveAnnotation();
    store(OFFLINE);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
    store(HEALTHY);
    assertThat(rig.api.addedAnnotations("data")).isEmpty();
  }

  @Test
  void aForbiddenRemovalIsLoggedAndBlocksNothing() {
    leaveAnnotation();
    rig.api.gateEnabled = true;
    rig.network =
        request ->
            request.path().endsWith("/data") ? SimulatedApi.status(403) : rig.api.handle(request);
    store(HEALTHY);
    store(LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
    assertThat(rig.warnings)
        .anyMatch(
            line ->
                line.contains(
                    "PVC shop/data is not written: cannot remove its unmaintained health"));
  }

  @Test
  void anAnnotationThatKeepsComingBackIsRemovedWithBackoff() {
    leaveAnnotation();
    ObjectNode putBack = Shop.json("{}");
    putBack
        .putObject("metadata")
        .set("annotations", rig.api.claims.get("data").at("/metadata/annotations").deepCopy());
    rig.api.gateEnabled = true;
    rig.network =
        request -> {
          ApiAnswer response = rig.api.handle(request);
          rig.api.patch("data", putBack);
          return response;
        };
    rig.sent.clear();

    rig.report("data", OFFLINE);
    rig.run(300);

    assertThat(rig.sent(PATCHES)).hasSizeLessThan(15);
    assertThat(rig.warnings).anyMatch(line -> line.contains("keep being undone"));
  }

  @Test
  void healthIsRemovedOnlyOnceThePvcItselfIsLost() {
    store(OFFLINE);
    rig.controller.forgetVolume("data");
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isNotEmpty();
    assertThat(rig.warnings).singleElement().asString().contains("its PV is missing");
    rig.api.patch("data", "{'status': {'phase': 'Lost'}}");
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isEmpty();
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aLostPvcLosesItsAnnotationAfterFiveSeconds() {
    storeInAnnotation();
    rig.api.patch("data", "{'status': {'phase': 'Lost'}}");

    rig.run(4);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());

    rig.run(1);
    assertThat(rig.api.addedAnnotations("data")).isEmpty();
  }

  @Test
  void aLostPvcIsNoLongerMarkedHealthy() {
    rig.options.explicitHealth(true);
    rig.restart();
    store(HEALTHY);
    rig.api.patch("data", "{'status': {'phase': 'Lost'}}");
    rig.run(10);
    assertThat(rig.stored("data")).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(rig.warnings).singleElement().asString().contains("shop/data", "lost its volume");
  }

  @Test
  void aLostPvcLosesBothItsStatusAndItsAnnotation() {
    storeInAnnotation();
    var health = new VolumeHealthStatus(OFFLINE.conditions(), T0);
    rig.api.gateEnabled = true;
    rig.api.patch(
        "data", "{'status': {'phase': 'Lost', 'healthStatus': %s}}".formatted(health.toJson()));
    rig.run(10);
    assertThat(rig.api.claim("data").healthByPlace()).isEmpty();
  }

  @Test
  void aPvcThatIsBrieflyLostKeepsItsHealth() {
    store(OFFLINE);
    for (String phase : List.of("Lost", "Bound", "Lost", "Bound", "Bound")) {
      rig.api.patch("data", "{'status': {'phase': '%s'}}".formatted(phase));
      rig.run(4);
    }
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
    assertThat(rig.warnings).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPvcWhosePvIsReleasedOrBoundToAnotherKeepsItsHealthAndIsLoggedOnce(boolean isBound) {
    store(OFFLINE);
    String claimUid = isBound ? "another" : rig.api.claim("data").uid();
    var volume =
        new PersistentVolume(
            "data",
            SimulatedApi.DRIVER,
            "data",
            claimUid,
            isBound,
            Set.of(),
            VolumeMode.FILESYSTEM);
    for (int i = 0; i < 3; i++) {
      rig.controller.observe(volume);
      store(HEALTHY);
    }
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
    assertThat(rig.warnings).singleElement().asString().contains("shop/data", "not bound to it");
  }

  @Test
  void aPvThatIsMissingSinceBeforeARestartIsLogged() {
    store(OFFLINE);
    rig.controller = rig.options.build();
    rig.controller.observe(rig.api.claim("data"));
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
    assertThat(rig.warnings).singleElement().asString().contains("its PV is missing");
  }

  @Test
  void eachPvcWithLeftoverHealthIsLoggedAndNoOther() {
    store(HEALTHY);
    rig.reportMany(12, OFFLINE);
    rig.run(10);
    rig.api.claims.keySet().forEach(rig.controller::forgetVolume);
    rig.run(10);
    assertThat(rig.warnings).hasSize(12).allMatch(line -> line.contains("shop/many-"));
  }

  @Test
  void aPvcThatIsDeselectedJustAfterItIsLostKeepsItsHealth() {
    store(OFFLINE);
    rig.api.patch("data", "{'status': {'phase': 'Lost'}}");
    rig.run(1);
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPvcThatIsDeselectedOrHasNoPvKeepsItsAnnotation(boolean isDeselected) {
    storeInAnnotation();
    if (isDeselected) {
      rig.controller.forgetClaim(rig.api.claim("data").uid());
    } else {
      rig.controller.forgetVolume("data");
    }

    rig.run(3600);

    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
    assertThat(rig.warnings).singleElement().asString().contains("The health stays");
  }

  @Test
  void aDeselectedPvcKeepsItsHealthAndIsLogged() {
    store(OFFLINE);
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    rig.run(10);
    assertThat(rig.sent(PATCHES)).hasSize(1);
    assertThat(rig.warnings).singleElement().asString().contains("shop/data", "selector");
  }

  @Test
  void anOrdinaryDeletionLogsNoWarning() {
    store(OFFLINE);
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    rig.run(1);
    rig.controller.forgetVolume("data");
    assertThat(rig.controller.nextWakeUp()).isEmpty();
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void anAnnotationStaysUntilThereIsAReportAndTheStatusStoresIt() {
    leaveAnnotation();
    rig.run(10);
    assertThat(rig.api.addedAnnotations("data")).isNotEmpty();
    rig.network =
        request ->
            request.path().endsWith("/status") ? SimulatedApi.status(422) : rig.api.handle(request);
    store(LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
  }

  @Test
  void anOutdatedAnnotationIsRemovedIfTheStatusCannotReplaceIt() {
    leaveAnnotation();
    store(LOST);
    assertThat(rig.api.addedAnnotations("data")).isEmpty();
  }

  @Test
  void aLostPvcThatWasNeverMonitoredKeepsItsHealth() {
    store(OFFLINE);
    rig.api.patch("data", "{'status': {'phase': 'Lost'}}");
    rig.restart();
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isEqualTo(OFFLINE.conditions());
  }
}

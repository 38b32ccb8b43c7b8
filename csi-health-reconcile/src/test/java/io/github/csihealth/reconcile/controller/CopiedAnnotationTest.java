package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A PVC that is restored from a backup has the health annotation of the original. */
class CopiedAnnotationTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyIsRemovedWithoutAReport(boolean annotates) {
    fixture.options.annotations(annotates);
    fixture.copyAnnotationOfAnotherPvc("data", LOST);

    fixture.restart();
    fixture.runSeconds(600);

    assertThat(fixture.api.addedAnnotations("data")).isEmpty();
    assertThat(fixture.sent(PATCHES)).hasSize(1);
    assertThat(fixture.events("data")).isEmpty();
    assertThat(fixture.warnings()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyIsRemovedWhateverTheDriverReports(boolean annotates) {
    fixture.options.annotations(annotates);
    fixture.restart();
    for (var report : List.of(HEALTHY, UNRECOGNIZED, SLOW)) {
      fixture.reportAndSettle("data", report);

      fixture.copyAnnotationOfAnotherPvc("data", LOST);
      fixture.runSeconds(60);

      assertThat(fixture.api.addedAnnotations("data")).isEmpty();
      assertThat(fixture.stored("data").conditions()).isEqualTo(report.faults());
    }
  }

  @Test
  void aFaultReplacesACopyWithoutACleanup() {
    fixture.api.disableGate();
    fixture.forbidAnnotations("");
    fixture.copyAnnotationOfAnotherPvc("data", LOST);
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.sent(PATCHES))
        .as("no removal between the attempts")
        .noneMatch(sent -> sent.request().body().contains("null"));

    fixture.healNetwork();
    fixture.runSeconds(30);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @Test
  void aCopyOnAPvcOfAnotherDriverStays() {
    fixture.observeVolume("data", "other.example.com", "data", /* isBound= */ true);

    fixture.copyAnnotationOfAnotherPvc("data", LOST);
    fixture.runSeconds(600);

    assertThat(fixture.sent(PATCHES)).isEmpty();
  }
}

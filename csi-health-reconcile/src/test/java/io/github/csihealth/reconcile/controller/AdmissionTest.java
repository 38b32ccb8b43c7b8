package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A webhook that drops or rejects the health of some PVCs holds up no others. The PVC legacy.0 is
 * in the namespace legacy, and a PVC without a dot is in shop. The controller sends five patches
 * per second.
 *
 * <p>Dropped writes of two PVCs pause the writes in their namespace, and drops in three namespaces
 * pause them in the whole cluster. During a pause, one write in five minutes tests whether health
 * is stored again. That write is a <em>trial</em>.
 */
class AdmissionTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture();

  private void disableAnnotations() {
    fixture.options.annotations(false);
    fixture.restart();
  }

  /**
   * The webhook drops the health of all PVCs but one, which is created an hour later.
   *
   * @param selected the namespaces or the PVC that the webhook selects, separated by spaces
   * @param namespaces the namespaces of the selected PVCs, separated by spaces
   */
  @ParameterizedTest
  @CsvSource({
    // selected, namespaces, pvcsPerNamespace, unselectedPvc, annotates
    "legacy,     legacy,     20, data,         false",
    "legacy,     legacy,     20, data,         true",
    "legacy old, legacy old, 20, data,         false",
    "legacy.0,   legacy,     1,  legacy.other, false",
    "legacy.0,   legacy,     1,  legacy.other, true"
  })
  void pvcsThatAWebhookDoesNotSelectAreWrittenAtOnce(
      String selected,
      String namespaces,
      int pvcsPerNamespace,
      String unselectedPvc,
      boolean annotates) {
    fixture.options.annotations(annotates);
    fixture.restart();
    fixture.api.strippingWebhook().select(selected.split(" "));
    for (String namespace : namespaces.split(" ")) {
      for (int i = 0; i < pvcsPerNamespace; i++) {
        fixture.createAndReport(namespace + "." + i, LOST);
      }
    }
    fixture.runSeconds(3600);
    fixture.createAndReport(unselectedPvc, SLOW);
    fixture.runSeconds(1);
    assertThat(fixture.api.claim(unselectedPvc).healthIn(HealthPlace.STATUS).conditions())
        .isEqualTo(SLOW.faults());

    fixture.runSeconds(3600);
    assertThat(fixture.api.claim(unselectedPvc).healthByPlace())
        .containsOnlyKeys(HealthPlace.STATUS);
    assertThat(fixture.warnings()).anyMatch(line -> line.contains("mutating admission webhook"));
    int selectedPvcs = fixture.api.claimNames().size() - 1; // All but unselectedPvc.
    assertThat(fixture.controller().snapshot().pendingWrites())
        .isEqualTo(annotates ? 0 : selectedPvcs);
  }

  /**
   * Drops in three namespaces pause the cluster. A PVC of a fourth gets the next trial, ahead of
   * their 150 PVCs, and its success ends the pause for good.
   */
  @Test
  void namespacesTakeTurnsAtTrialsAndRepeatedDropsDoNotPauseTheClusterAgain() {
    disableAnnotations();
    for (int namespace = 0; namespace < 3; namespace++) {
      fixture.api.strippingWebhook().select("ns" + namespace);
      for (int i = 0; i < 50; i++) {
        fixture.createAndReport("ns" + namespace + "." + i, LOST);
      }
    }
    fixture.runSeconds(3600);
    fixture.createAndReport("data", SLOW);
    fixture.runSeconds(305); // Trials are five minutes apart.
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    fixture.runSeconds(3600);
    fixture.createAndReport("new.data", SLOW);
    fixture.runSeconds(1);
    assertThat(fixture.stored("new.data").conditions()).isEqualTo(SLOW.faults());
  }

  /**
   * In the first row, enough writes are dropped to pause the cluster. In the second row, enough are
   * dropped to pause the namespace ns0.
   */
  @ParameterizedTest
  @CsvSource({
    // namespaces, pvcsPerNamespace
    "9, 2",
    "1, 12"
  })
  void onceHealthWasStoredNoPvcWaitsForAnother(int namespaces, int pvcsPerNamespace) {
    disableAnnotations();
    fixture.createAndReport("first", SLOW);
    fixture.runSeconds(1);
    int dropped = namespaces * pvcsPerNamespace;
    for (int i = 0; i < dropped; i++) {
      String name = "ns" + i % namespaces + "." + i;
      fixture.api.strippingWebhook().select(name);
      fixture.createAndReport(name, LOST);
    }
    fixture.runSeconds(30);
    assertThat(fixture.controller().snapshot().pendingWrites()).isEqualTo(dropped);
    assertThat(fixture.controller().snapshot().failingWrites()).isEqualTo(dropped);
    fixture.createAndReport("ns0.other", SLOW);
    fixture.runSeconds(1);
    assertThat(fixture.stored("ns0.other").conditions()).isEqualTo(SLOW.faults());
  }

  /** The first two PVCs pause their namespace. The third PVC gets the next trial. */
  @Test
  void pvcsOfOneNamespaceTakeTurnsAtTrials() {
    disableAnnotations();
    fixture.api.strippingWebhook().select("one", "two");
    fixture.createAndReport("one", LOST);
    fixture.createAndReport("two", LOST);
    fixture.runSeconds(60);
    fixture.createAndReport("data", SLOW);
    fixture.runSeconds(305); // Trials are five minutes apart.
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @Test
  void aDisabledFeatureGateCostsFewWritesHoweverManyNamespacesThereAre() {
    disableAnnotations();
    fixture.api.disableGate();
    for (int i = 0; i < 200; i++) {
      fixture.createAndReport("ns" + i % 50 + "." + i, SLOW);
    }
    fixture.runSeconds(3599);
    // Drops in three namespaces pause the cluster. Then there is one trial in five minutes.
    assertThat(fixture.sent(PATCHES)).hasSize(3 + 3599 / 300);
    assertThat(fixture.controller().snapshot().pendingWrites())
        .as("a write that the cluster cannot store is not pending")
        .isZero();
    assertThat(fixture.onlyWarning()).contains("feature gate");
    fixture.api.enableGate();
    fixture.runSeconds(360); // Until the next trial, and 40 seconds for the writes at 5 per second.
    assertThat(fixture.controller().snapshot().writesTotal()).isEqualTo(200);
  }

  /** The retries of 500 PVCs are enough to use up the rate limit. */
  @Test
  void retriesOfRejectedWritesDoNotCrowdOutOthers() {
    fixture.api.rejectingWebhook().select("legacy");
    for (int i = 0; i < 500; i++) {
      fixture.createAndReport("legacy." + i, LOST);
    }
    fixture.runSeconds(120);
    fixture.createAndReportMany(20, OFFLINE);
    fixture.runSeconds(6); // Alone, the 20 writes would take four seconds.
    assertThat(fixture.controller().snapshot().writesTotal()).isEqualTo(20);
  }

  @Test
  void aPolicyForOneNamespaceDoesNotStopHealthyElsewhere() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    fixture.api.rejectingWebhook().select("legacy");
    for (int i = 0; i < 30; i++) {
      fixture.createAndReport("legacy." + i, HEALTHY);
    }
    fixture.runSeconds(60);
    fixture.createAndReport("data", HEALTHY);
    fixture.runSeconds(1);
    assertThat(fixture.stored("data").isReportedHealthy()).isTrue();
  }
}

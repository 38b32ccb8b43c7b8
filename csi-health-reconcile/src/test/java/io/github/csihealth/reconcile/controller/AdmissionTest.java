package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A webhook that drops or rejects the health of some PVCs holds up no others. */
class AdmissionTest {
  private final ControllerRig rig = new ControllerRig();

  private void fail(String name, VolumeHealthReport report) {
    rig.create(name);
    rig.report(name, report);
  }

  @ParameterizedTest
  @CsvSource({
    // selected, pvcsPerNamespace, annotates
    "legacy, 20, false",
    "legacy, 20, true",
    "legacy old, 20, false",
    "legacy.0, 1, false",
    "legacy.0, 1, true"
  })
  void pvcsThatAWebhookDoesNotSelectAreWrittenAtOnce(
      String selected, int pvcsPerNamespace, boolean annotates) {
    rig.options.annotations(annotates);
    rig.restart();
    for (String scope : selected.split(" ")) {
      rig.api.stripped.add(scope);
      for (int i = 0; i < pvcsPerNamespace; i++) {
        fail(scope.replace(".0", "") + "." + i, LOST);
      }
    }
    rig.run(3600);
    String other = selected.contains(".") ? "legacy.other" : "data";
    fail(other, SLOW);
    rig.run(1);
    assertThat(rig.api.claim(other).healthIn(HealthPlace.STATUS).conditions())
        .isEqualTo(SLOW.conditions());

    rig.run(3600);
    assertThat(rig.api.claim(other).healthByPlace()).containsOnlyKeys(HealthPlace.STATUS);
    assertThat(rig.warnings).anyMatch(line -> line.contains("mutating admission webhook"));
    assertThat(rig.controller.snapshot().pendingWrites())
        .isEqualTo(annotates ? 0 : rig.api.claims.size() - 1);
  }

  @Test
  void namespacesTakeTurnsAtTrialsAndRepeatedDropsDoNotPauseTheClusterAgain() {
    for (int namespace = 0; namespace < 3; namespace++) {
      rig.api.stripped.add("ns" + namespace);
      for (int i = 0; i < 50; i++) {
        fail("ns" + namespace + "." + i, LOST);
      }
    }
    rig.run(3600);
    fail("data", SLOW);
    rig.run(305);
    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
    rig.run(3600);
    fail("new.data", SLOW);
    rig.run(1);
    assertThat(rig.stored("new.data").conditions()).isEqualTo(SLOW.conditions());
  }

  @ParameterizedTest
  @CsvSource({"9, 2", "1, 12"})
  void onceHealthWasStoredNoPvcWaitsForAnother(int namespaces, int pvcsPerNamespace) {
    fail("first", SLOW);
    rig.run(1);
    int dropped = namespaces * pvcsPerNamespace;
    for (int i = 0; i < dropped; i++) {
      String name = "ns" + i % namespaces + "." + i;
      rig.api.stripped.add(name);
      fail(name, LOST);
    }
    rig.run(30);
    assertThat(rig.controller.snapshot().pendingWrites()).isEqualTo(dropped);
    assertThat(rig.controller.snapshot().failingWrites()).isEqualTo(dropped);
    fail("ns0.other", SLOW);
    rig.run(1);
    assertThat(rig.stored("ns0.other").conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void pvcsOfOneNamespaceTakeTurnsAtTrials() {
    rig.api.stripped.addAll(List.of("one", "two"));
    fail("one", LOST);
    fail("two", LOST);
    rig.run(60);
    fail("data", SLOW);
    rig.run(305);
    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void aDisabledFeatureGateCostsFewWritesHoweverManyNamespacesThereAre() {
    rig.api.gateEnabled = false;
    for (int i = 0; i < 200; i++) {
      fail("ns" + i % 50 + "." + i, SLOW);
    }
    rig.run(3599);
    assertThat(rig.sent(PATCHES)).hasSize(3 + 11);
    assertThat(rig.controller.snapshot().pendingWrites()).isZero();
    assertThat(rig.warnings).singleElement().asString().contains("feature gate");
    rig.api.gateEnabled = true;
    rig.run(360);
    assertThat(rig.controller.snapshot().writesTotal()).isEqualTo(200);
  }

  @Test
  void retriesOfRejectedWritesDoNotCrowdOutOthers() {
    rig.api.rejected.add("legacy");
    for (int i = 0; i < 500; i++) {
      fail("legacy." + i, LOST);
    }
    rig.run(120);
    rig.reportMany(20, OFFLINE);
    rig.run(6);
    assertThat(rig.controller.snapshot().writesTotal()).isEqualTo(20);
  }

  @Test
  void aPolicyForOneNamespaceDoesNotStopHealthyElsewhere() {
    rig.options.explicitHealth(true);
    rig.restart();
    rig.api.rejected.add("legacy");
    for (int i = 0; i < 30; i++) {
      fail("legacy." + i, HEALTHY);
    }
    rig.run(60);
    fail("data", HEALTHY);
    rig.run(1);
    assertThat(rig.stored("data").isReportedHealthy()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # status | message | advice
          403 | pvc "a" is forbidden: User "b" cannot patch resource "c" | ; allow patch on persistentvolumeclaims/status
          403 | pvc "a" is forbidden: User "system:anonymous" cannot patch resource "c" | ; check the credentials
          403 | admission webhook "a" denied the request: no | to let the request pass
          422 | pvc "a" is forbidden: ValidatingAdmissionPolicy "b" denied request | to let the request pass
          500 | Internal error occurred: failed calling webhook "a" | to let the request pass
          403 | pvc "a" is forbidden: exceeded quota: b | ; raise that ResourceQuota
          403 | "a" is forbidden: unable to create new content in namespace b because it is being terminated | is gone
          403 | pvc "a" is forbidden: node "b" is not allowed to update fields | update fields
          415 | unsupported | contentType()
          """)
  void theAdviceForAFailedWriteMatchesItsCause(int status, String message, String advice) {
    String body = JsonNodeFactory.instance.objectNode().put("message", message).toString();
    rig.fail(PATCHES, new ApiAnswer(status, Map.of(), body));
    fail("data", SLOW);
    rig.run(0);
    assertThat(rig.warnings).singleElement().asString().contains(message).endsWith(advice);
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A setup that can never work says so once, and one that can is silent. */
class SetupCheckTest {
  private final ControllerRig rig = new ControllerRig();

  @BeforeEach
  void createPvc() {
    rig.isWatching = false;
    rig.api.create("data");
  }

  private List<String> warningsWith(Map<String, VolumeHealthReport> reports) {
    for (int poll = 0; poll < 60; poll++) {
      rig.controller.report(reports, rig.now);
      rig.run(30);
    }
    return rig.warnings;
  }

  private void observeBoth() {
    rig.controller.observeAll(List.of(rig.api.claim("data")), List.of(rig.api.volume("data")));
  }

  @Test
  void aWrongDriverNameIsLoggedOnce() {
    rig.controller = ClaimHealthController.builder("dsik.example.com").log(rig::log).build();
    observeBoth();
    assertThat(warningsWith(Map.of()))
        .singleElement()
        .asString()
        .contains("dsik.example.com", SimulatedApi.DRIVER, "spec.csi.driver");
  }

  @Test
  void pvsThatAreNeverObservedAreLoggedOnce() {
    rig.controller.observe(rig.api.claim("data"));
    assertThat(warningsWith(Map.of())).singleElement().asString().contains("no PersistentVolume");
  }

  @Test
  void aWrongSetupIsLoggedAMinuteAfterTheStart() {
    rig.controller.observe(rig.api.claim("data"));
    rig.run(59);
    rig.run(0); // An idle controller checks its setup only when it is called.
    assertThat(rig.warnings).isEmpty();

    rig.run(1);
    rig.run(0);
    assertThat(rig.warnings).hasSize(1);
  }

  @Test
  void pvcsThatAreNeverObservedAreLoggedOnce() {
    rig.controller.observe(rig.api.volume("data"));
    assertThat(warningsWith(Map.of("data", SLOW)))
        .singleElement()
        .asString()
        .contains("no PVC was observed");
  }

  @Test
  void reportsUnderTheWrongKeyAreLoggedOnce() {
    observeBoth();
    assertThat(warningsWith(Map.of("shop/data", SLOW)))
        .singleElement()
        .asString()
        .contains("\"shop/data\"", "volumeHandle", "\"data\"");
  }

  @Test
  void anEmptyClusterAHealthyOneAndALateInformerCauseNoWarning() {
    assertThat(warningsWith(Map.of())).isEmpty();
    rig.controller.observe(rig.api.claim("data"));
    rig.run(30);
    observeBoth();
    rig.isWatching = true;
    assertThat(warningsWith(Map.of())).isEmpty();
    assertThat(warningsWith(Map.of("data", SLOW, "of-another-cluster", SLOW))).isEmpty();
  }

  @Test
  void twoBriefProblemsCauseNoWarning() {
    for (int i = 0; i < 2; i++) {
      rig.controller.observeAll(List.of(rig.api.claim("data")), List.of());
      rig.now = rig.now.plusSeconds(60);
      rig.run(0);
      observeBoth();
      assertThat(warningsWith(Map.of())).isEmpty();
    }
  }

  @Test
  void aSelectorThatMatchesOnlySomePvcsCausesNoWarning() {
    observeBoth();
    rig.api.create("other");
    rig.controller.observe(rig.api.volume("other"));
    assertThat(warningsWith(Map.of())).isEmpty();
    assertThat(warningsWith(Map.of("other", SLOW, "without-a-pv", SLOW))).isEmpty();
  }

  @Test
  void aSecondMistakeIsNotLogged() {
    observeBoth();
    assertThat(warningsWith(Map.of("wrong", SLOW))).hasSize(1);
    assertThat(warningsWith(Map.of("also-wrong", SLOW))).hasSize(1);
  }

  @Test
  void aReportForTheVolumeOfAnotherDriverProvesNothing() {
    observeBoth();
    rig.controller.observe(
        new PersistentVolume(
            "pv",
            "other.example.com",
            "foreign",
            "",
            /* isBound= */ false,
            Set.of(),
            VolumeMode.BLOCK));
    assertThat(warningsWith(Map.of("foreign", SLOW)))
        .singleElement()
        .asString()
        .contains("no report matches");
  }

  @Test
  void aWrongNodeNameAndAMissingCsiNodeAreEachLoggedOnce() {
    var node = new NodeRig();
    node.controller =
        NodeHealthController.builder("node-2")
            .status(KubernetesVersion.V1_37)
            .log(node::log)
            .build();
    node.createPod("web");
    for (int i = 0; i < 2; i++) {
      node.report("web", "data", Map.of("mount", SLOW));
      node.controller.reportStorage("disk", StorageHealthReport.HEALTHY, node.now);
    }
    assertThat(node.warnings)
        .satisfiesExactly(
            line -> assertThat(line).contains("no pod of node \"node-2\""),
            line -> assertThat(line).contains("observeCsiNode"));
  }

  @Test
  void objectsOfAnotherKindAreIgnoredAndLoggedOnce() {
    var node = new NodeRig();
    node.controller = node.options.status(KubernetesVersion.V1_37).build();
    node.createPod("web");
    for (int i = 0; i < 2; i++) {
      node.controller.observePod(stored("PersistentVolumeClaim", "shop", "web"));
      node.controller.observeCsiNode(stored("Node", "", NodeRig.NODE));
      node.controller.reportStorage("disk", StorageHealthReport.HEALTHY, node.now);
    }
    assertThat(node.controller.pods()).hasSize(1);
    assertThat(node.warnings)
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .contains("observePod ignores a PersistentVolumeClaim; pass it a Pod"),
            line -> assertThat(line).contains("observeCsiNode ignores a Node; pass it a CSINode"),
            line -> assertThat(line).contains("no storage health can be written"));
  }

  @Test
  void anObjectWithoutAKindCausesNoWarning() {
    var node = new NodeRig();
    node.controller.observePod(stored("", "shop", "web").without("kind"));
    node.controller.observeCsiNode(stored("", "", NodeRig.NODE).putNull("kind"));
    assertThat(node.warnings).isEmpty();
  }

  private static ObjectNode stored(String kind, String namespace, String name) {
    ObjectNode object = JsonNodeFactory.instance.objectNode().put("kind", kind);
    object
        .putObject("metadata")
        .put("namespace", namespace)
        .put("name", name)
        .put("uid", "other")
        .put("resourceVersion", "1");
    return object;
  }

  @Test
  void aPendingPvcOrAPvWithoutCsiCausesNoWarningUntilThereIsAReport() {
    rig.controller.observe(Claim.parse("{\"metadata\": {\"uid\": \"pending\"}}"));
    assertThat(warningsWith(Map.of())).isEmpty();
    rig.controller.observe(PersistentVolume.parse("{\"metadata\": {\"name\": \"nfs\"}}"));
    assertThat(warningsWith(Map.of())).isEmpty();
    assertThat(warningsWith(Map.of("data", SLOW)))
        .singleElement()
        .asString()
        .contains("no PV has the driver");
  }

  @Test
  void aReleasedPvWithAReportCausesNoWarning() {
    rig.controller.observe(
        new PersistentVolume(
            "pv",
            SimulatedApi.DRIVER,
            "old",
            "",
            /* isBound= */ false,
            Set.of(),
            VolumeMode.BLOCK));
    assertThat(warningsWith(Map.of("old", SLOW))).isEmpty();
  }
}

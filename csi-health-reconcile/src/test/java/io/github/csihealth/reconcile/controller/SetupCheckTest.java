package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.NodeControllerFixture;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A controller warns once if its setup can never work, and is silent otherwise. The PVC controller
 * checks its setup once a minute, and warns if two checks in a row find a problem.
 */
class SetupCheckTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture();

  @BeforeEach
  void createPvc() {
    fixture.pauseWatch(); // Each test decides which objects the controller sees.
    fixture.api.create("data");
  }

  /** Polls for half an hour with these reports, and returns all warnings so far. */
  private List<String> warningsAfterPolling(Map<String, VolumeHealthReport> reports) {
    for (int poll = 0; poll < 60; poll++) {
      fixture.controller().report(reports, fixture.now());
      fixture.runSeconds(30);
    }
    return fixture.warnings();
  }

  private void observePvcAndPv() {
    fixture
        .controller()
        .observeAll(List.of(fixture.api.claim("data")), List.of(fixture.api.volume("data")));
  }

  @Test
  void aWrongDriverNameIsLoggedOnce() {
    fixture.replaceController(ClaimHealthController.builder("dsik.example.com"));
    observePvcAndPv();
    assertThat(warningsAfterPolling(Map.of()))
        .singleElement()
        .asString()
        .contains("dsik.example.com", FakeApiServer.DRIVER, "spec.csi.driver");
  }

  @Test
  void pvsThatAreNeverObservedAreLoggedOnce() {
    fixture.controller().observe(fixture.api.claim("data"));
    assertThat(warningsAfterPolling(Map.of()))
        .singleElement()
        .asString()
        .contains("no PersistentVolume");
  }

  @Test
  void aWrongSetupIsLoggedAMinuteAfterTheStart() {
    fixture.controller().observe(fixture.api.claim("data"));
    fixture.runSeconds(59);
    fixture.runNow(); // An idle controller checks its setup only when it is called.
    assertThat(fixture.warnings()).isEmpty();

    fixture.runSeconds(1);
    fixture.runNow();
    assertThat(fixture.warnings()).hasSize(1);
  }

  @Test
  void pvcsThatAreNeverObservedAreLoggedOnce() {
    fixture.controller().observe(fixture.api.volume("data"));
    assertThat(warningsAfterPolling(Map.of("data", SLOW)))
        .singleElement()
        .asString()
        .contains("no PVC was observed");
  }

  @Test
  void reportsUnderTheWrongKeyAreLoggedOnce() {
    observePvcAndPv();
    assertThat(warningsAfterPolling(Map.of("shop/data", SLOW)))
        .singleElement()
        .asString()
        .contains("\"shop/data\"", "volumeHandle", "\"data\"");
  }

  @Test
  void anEmptyClusterAHealthyOneAndALateInformerCauseNoWarning() {
    assertThat(warningsAfterPolling(Map.of())).isEmpty();
    fixture.controller().observe(fixture.api.claim("data"));
    fixture.runSeconds(30);
    observePvcAndPv();
    fixture.resumeWatch();
    assertThat(warningsAfterPolling(Map.of())).isEmpty();
    assertThat(warningsAfterPolling(Map.of("data", SLOW, "of-another-cluster", SLOW))).isEmpty();
  }

  @Test
  void twoBriefProblemsCauseNoWarning() {
    for (int i = 0; i < 2; i++) {
      fixture.controller().observeAll(List.of(fixture.api.claim("data")), List.of());
      fixture.skipSeconds(60);
      fixture.runNow();
      observePvcAndPv();
      assertThat(warningsAfterPolling(Map.of())).isEmpty();
    }
  }

  @Test
  void aSelectorThatMatchesOnlySomePvcsCausesNoWarning() {
    observePvcAndPv();
    fixture.api.create("other");
    fixture.controller().observe(fixture.api.volume("other"));
    assertThat(warningsAfterPolling(Map.of())).isEmpty();
    assertThat(warningsAfterPolling(Map.of("other", SLOW, "without-a-pv", SLOW))).isEmpty();
  }

  @Test
  void aSecondMistakeIsNotLogged() {
    observePvcAndPv();
    assertThat(warningsAfterPolling(Map.of("wrong", SLOW))).hasSize(1);
    assertThat(warningsAfterPolling(Map.of("also-wrong", SLOW))).hasSize(1);
  }

  @Test
  void aReportForTheVolumeOfAnotherDriverProvesNothing() {
    observePvcAndPv();
    fixture
        .controller()
        .observe(
            new PersistentVolume(
                "pv",
                "other.example.com",
                "foreign",
                "",
                /* isBound= */ false,
                Set.of(),
                VolumeMode.BLOCK));
    assertThat(warningsAfterPolling(Map.of("foreign", SLOW)))
        .singleElement()
        .asString()
        .contains("no report matches");
  }

  @Test
  void aWrongNodeNameAndAMissingCsiNodeAreEachLoggedOnce() {
    var node = new NodeControllerFixture();
    node.replaceController(NodeHealthController.builder("node-2").status(KubernetesVersion.V1_37));
    node.createPod("web");
    for (int i = 0; i < 2; i++) {
      node.report("web", "data", Map.of("mount", SLOW));
      node.controller().reportStorage("disk", StorageHealthReport.HEALTHY, node.now());
    }
    assertThat(node.warnings())
        .satisfiesExactly(
            line -> assertThat(line).contains("no pod of node \"node-2\""),
            line -> assertThat(line).contains("observeCsiNode"));
  }

  @Test
  void objectsOfAnotherKindAreIgnoredAndLoggedOnce() {
    var node = new NodeControllerFixture();
    node.restartStoringIn(HealthPlace.STATUS);
    node.createPod("web");
    for (int i = 0; i < 2; i++) {
      node.controller().observePod(objectOf("PersistentVolumeClaim", "shop", "web"));
      node.controller().observeCsiNode(objectOf("Node", "", NodeControllerFixture.NODE));
      node.controller().reportStorage("disk", StorageHealthReport.HEALTHY, node.now());
    }
    assertThat(node.controller().pods()).hasSize(1);
    assertThat(node.warnings())
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .contains("observePod ignores a PersistentVolumeClaim; pass it a Pod"),
            line -> assertThat(line).contains("observeCsiNode ignores a Node; pass it a CSINode"),
            line -> assertThat(line).contains("no storage health can be written"));
  }

  @Test
  void anObjectWithoutAKindCausesNoWarning() {
    var node = new NodeControllerFixture();
    node.controller().observePod(objectOf("", "shop", "web").without("kind"));
    node.controller().observeCsiNode(objectOf("", "", NodeControllerFixture.NODE).putNull("kind"));
    assertThat(node.warnings()).isEmpty();
  }

  private static ObjectNode objectOf(String kind, String namespace, String name) {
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
    fixture.controller().observe(Claim.parse("{\"metadata\": {\"uid\": \"pending\"}}"));
    assertThat(warningsAfterPolling(Map.of())).isEmpty();
    fixture.controller().observe(PersistentVolume.parse("{\"metadata\": {\"name\": \"nfs\"}}"));
    assertThat(warningsAfterPolling(Map.of())).isEmpty();
    assertThat(warningsAfterPolling(Map.of("data", SLOW)))
        .singleElement()
        .asString()
        .contains("no PV has the driver");
  }

  @Test
  void aReleasedPvWithAReportCausesNoWarning() {
    fixture
        .controller()
        .observe(
            new PersistentVolume(
                "pv",
                FakeApiServer.DRIVER,
                "old",
                "",
                /* isBound= */ false,
                Set.of(),
                VolumeMode.BLOCK));
    assertThat(warningsAfterPolling(Map.of("old", SLOW))).isEmpty();
  }
}

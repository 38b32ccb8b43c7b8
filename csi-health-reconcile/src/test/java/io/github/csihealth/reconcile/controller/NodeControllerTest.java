package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.HealthState.REPORTED_HEALTHY;
import static io.github.csihealth.model.HealthState.UNHEALTHY;
import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Shop;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the node controller stores and announces about the pod web and its node. */
class NodeControllerTest {
  private static final String POD = "/pods/web";
  private static final String CSI_NODE = "/csinodes/";
  private static final StorageHealthReport PATH_LOST = pathLost("");

  private final NodeRig rig = new NodeRig();
  private final List<String> infos = new ArrayList<>();

  @BeforeEach
  void createObjects() {
    rig.options.log(
        (level, message) -> {
          rig.log(level, message);
          if (level == System.Logger.Level.INFO) {
            infos.add(message.get());
          }
        });
    rig.createPod("web");
    rig.api.createNodeObject(
        NodeRig.NODE, "{'kind': 'CSINode', 'spec': {'drivers': [{'name': 'disk'}]}}");
    rig.restart();
  }

  private static StorageHealthReport pathLost(String message) {
    return StorageHealthReport.of(
        new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", message));
  }

  private void storeIn(HealthPlace place) {
    if (place == HealthPlace.STATUS) {
      rig.options.status(V1_37);
    } else {
      rig.options.annotations();
    }
    rig.restart();
  }

  private void restartWithEventHistory() {
    rig.restart();
    rig.controller.loadEventHistory();
    rig.run(1);
  }

  private void report(VolumeHealthReport mount) {
    report(Map.of("mount", mount));
  }

  private void report(Map<String, VolumeHealthReport> checks) {
    rig.report("web", "data", checks);
    rig.run(1);
  }

  private void reportStorage(StorageHealthReport report) {
    rig.controller.reportStorage("disk", report, rig.now);
    rig.run(1);
  }

  private void change(String name, String patch, Object... values) {
    rig.api.patchNodeObject(name, Shop.json(patch, values));
    rig.run(1);
  }

  private String uid() {
    return rig.pod("web").uid();
  }

  private VolumeHealthStatus stored(HealthPlace place) {
    Pod pod = rig.pod("web");
    return (place == HealthPlace.STATUS ? pod.volumeHealth() : pod.annotatedHealth())
        .getOrDefault("data", VolumeHealthStatus.ABSENT);
  }

  private StorageHealthStatus storedBackend() {
    return CsiNode.parse(rig.api.nodeObjects.get(NodeRig.NODE).toString())
        .storageHealth()
        .getOrDefault("disk", StorageHealthStatus.ABSENT);
  }

  private List<String> events() {
    return rig.api.events.values().stream()
        .map(event -> event.path("reason").asText() + " " + event.path("count"))
        .toList();
  }

  @Test
  void anEventIsAnnotatedWhenItsStateReturnsButNotWhenItIsRenewed() {
    String since = "/metadata/annotations/csihealth.github.io~1since";
    rig.report("web", "data", Map.of("mount", degraded("Full:no space")));
    rig.run(1600);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 2");
    assertThat(Iterables.getOnlyElement(rig.api.events.values()).at(since).isMissingNode())
        .isTrue();

    rig.report("web", "data", Map.of("mount", VolumeHealthReport.HEALTHY));
    rig.run(60);
    rig.report("web", "data", Map.of("mount", degraded("Full:no space")));
    rig.run(60);
    JsonNode returned =
        rig.api.events.values().stream()
            .filter(event -> event.path("count").asInt() == 3)
            .findAny()
            .orElseThrow();
    assertThat(returned.at(since)).isEqualTo(returned.path("lastTimestamp"));
  }

  @Test
  void byDefaultAFaultGetsOnlyAnEventOnItsVolumeAndALogLine() {
    rig.report("web", "data", Map.of("mount", degraded("Full:no space")));
    assertThat(rig.controller.pendingEvents()).isOne();
    assertThat(rig.controller.pendingWrites()).isZero();
    rig.run(1);
    JsonNode event = Iterables.getOnlyElement(rig.api.events.values());
    assertThat(event.path("type").asText()).isEqualTo("Warning");
    assertThat(event.path("message").asText())
        .isEqualTo("Volume data (PVC data) has Degraded/Full: no space");
    assertThat(event.at("/involvedObject/fieldPath").asText()).isEqualTo("spec.volumes{data}");
    assertThat(rig.controller.pendingEvents()).isZero();
    report(degraded("Full:still no space"));
    report(HEALTHY);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(infos)
        .containsExactly(
            "Pod shop/web: Volume data (PVC data) has Degraded/Full: no space",
            "Pod shop/web: Volume data (PVC data) has no condition");
    assertThat(rig.sent(POD)).isEmpty();
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void theEventOfAnInlineVolumeNamesNoPvc() {
    change("web", "{'spec': {'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}}");
    report(SLOW);
    assertThat(Iterables.getOnlyElement(rig.api.events.values()).path("message").asText())
        .isEqualTo("Volume data has Degraded/Slow");
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void aFaultIsStoredOnceAndKeepsItsTimeAcrossARestart(HealthPlace place) {
    storeIn(place);
    rig.report("web", "data", Map.of("mount", SLOW));
    assertThat(rig.controller.pendingWrites()).isOne();
    rig.run(1);
    assertThat(rig.controller.pendingWrites()).isZero();
    rig.restart();
    assertThat(rig.health("web", "data")).isEqualTo(SLOW.conditions());
    report(SLOW);
    assertThat(stored(place)).isEqualTo(new VolumeHealthStatus(SLOW.conditions(), T0));
    assertThat(rig.sent(POD)).hasSize(1);
    report(HEALTHY);
    assertThat(stored(place).conditions()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(rig.warnings).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void aNewMessageIsWrittenOnceInFiveMinutesAndIsNoPendingWrite(HealthPlace place) {
    storeIn(place);
    List.of("1", "2", "3").forEach(message -> report(degraded("Slow:" + message)));
    assertThat(stored(place).conditions()).isEqualTo(degraded("Slow:2").conditions());
    assertThat(rig.controller.pendingWrites()).isZero();
    rig.run(300);
    assertThat(stored(place))
        .isEqualTo(new VolumeHealthStatus(degraded("Slow:3").conditions(), T0));
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void flappingIsWrittenWithoutDelay(HealthPlace place) {
    storeIn(place);
    for (int i = 0; i < 4; i++) {
      for (VolumeHealthReport report : List.of(SLOW, HEALTHY)) {
        report(report);
        assertThat(stored(place).conditions()).isEqualTo(report.conditions());
      }
    }
  }

  @Test
  void aRecoveryThatWasNeverStoredStillMovesTheTime() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    rig.report("web", "data", Map.of("mount", HEALTHY));
    report(SLOW);
    assertThat(stored(HealthPlace.ANNOTATION).lastTransitionTime()).isEqualTo(T0.plusSeconds(1));
  }

  @Test
  void theWorstVolumeIsWrittenFirst() {
    storeIn(HealthPlace.STATUS);
    rig.report("web", "data", Map.of("mount", SLOW));
    rig.report("web", "logs", Map.of("mount", LOST));
    rig.run(1);
    assertThat(rig.sent(POD).get(0).request().body()).contains("Lost").doesNotContain("Slow");
    assertThat(rig.pod("web").volumeHealth()).containsOnlyKeys("data", "logs");
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void podsAreWrittenInTheOrderOfTheirWorstVolume(HealthPlace place) {
    storeIn(place);
    List.of("message", "degraded", "inaccessible", "lost").forEach(rig::createPod);
    rig.report("message", "data", Map.of("mount", LOST.plus(degraded("Slow:1"))));
    report(SLOW);
    rig.sent.clear();

    rig.report("message", "data", Map.of("mount", LOST.plus(degraded("Slow:2"))));
    rig.report("degraded", "data", Map.of("mount", SLOW));
    rig.report("web", "data", Map.of("mount", HEALTHY));
    rig.report("inaccessible", "data", Map.of("mount", OFFLINE));
    rig.report("lost", "data", Map.of("mount", SLOW));
    rig.report("lost", "logs", Map.of("mount", LOST));
    rig.run(1);

    assertThat(rig.sent("/pods/"))
        .extracting(sent -> sent.request().path().replaceFirst(".*/pods/(\\w+).*", "$1"))
        .containsSubsequence("lost", "inaccessible", "web", "degraded", "message");
  }

  @Test
  void aBackendGoesFirstAndARecoveryPrecedesDegraded() {
    rig.options.storageEvents(true);
    storeIn(HealthPlace.STATUS);
    List.of("degraded", "inaccessible").forEach(rig::createPod);
    report(SLOW);
    rig.sent.clear();

    rig.report("degraded", "data", Map.of("mount", SLOW));
    rig.report("web", "data", Map.of("mount", HEALTHY));
    rig.report("inaccessible", "data", Map.of("mount", OFFLINE));
    reportStorage(PATH_LOST);

    assertThat(rig.sent("/status").get(0).request().path()).contains(CSI_NODE);
    assertThat(rig.api.events.values())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("node-1", "inaccessible", "web", "degraded");
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void removedHealthIsRestoredWithBackoffWhateverItsMessage(HealthPlace place) {
    storeIn(place);
    for (int second = 0; second < 50; second++) {
      report(degraded("Slow:" + second));
      change("web", "{'metadata': {'annotations': null}, 'status': {'volumeHealth': null}}");
    }
    assertThat(rig.sent(POD)).hasSizeBetween(5, 10);
    rig.run(100);
    assertThat(stored(place))
        .isEqualTo(new VolumeHealthStatus(degraded("Slow:49").conditions(), T0));
  }

  @Test
  void theRemovedHealthOfABackendIsRestoredWithBackoff() {
    storeIn(HealthPlace.STATUS);
    for (int second = 0; second < 50; second++) {
      reportStorage(pathLost("attempt " + second));
      change(NodeRig.NODE, "{'status': null}");
    }
    assertThat(rig.sent(CSI_NODE)).hasSizeBetween(5, 10);
    rig.run(100);
    assertThat(storedBackend().state()).isEqualTo(UNHEALTHY);
  }

  @Test
  void theWarningsOfEachVolumeAndBackendAreRenewedAfter25Minutes() {
    rig.options.storageEvents(true);
    rig.restart();
    List.of("data", "logs").forEach(volume -> rig.report("web", volume, Map.of("mount", SLOW)));
    List.of("disk", "file")
        .forEach(driver -> rig.controller.reportStorage(driver, PATH_LOST, rig.now));
    rig.run(1499);
    assertThat(events()).hasSize(4).allMatch(event -> event.endsWith("Abnormal 1"));
    rig.run(1);
    assertThat(events()).hasSize(4).allMatch(event -> event.endsWith("Abnormal 2"));
  }

  @Test
  void everyTransitionOfAVolumeOrABackendIsLoggedOnOneLine() {
    for (int i = 0; i < 10; i++) {
      List.of(degraded("Slow:a\nb"), HEALTHY).forEach(this::report);
      List.of(pathLost("a\nb"), StorageHealthReport.HEALTHY).forEach(this::reportStorage);
    }
    assertThat(infos).hasSize(40).noneMatch(line -> line.contains("\n"));
  }

  @Test
  void aFaultThatFollowsAnotherIsLoggedAndAnnouncedWithItsMessage() {
    rig.options.storageEvents(true);
    rig.restart();
    List.of(degraded("A:one"), degraded("B:two")).forEach(this::report);
    reportStorage(pathLost("three"));
    reportStorage(
        StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "four")));
    assertThat(infos).hasSize(4);
    assertThat(rig.api.events.values())
        .extracting(event -> event.path("message").asText().replaceFirst(".* has ", ""))
        .containsExactly(
            "Degraded/A: one",
            "Degraded/B: two",
            "StorageDegraded/PathLost: three",
            "StorageDegraded/Busy: four");
  }

  @Test
  void aNewMessageOfAVolumeOrABackendGetsIntoItsEventAfterFiveMinutes() {
    rig.options.storageEvents(true);
    rig.restart();
    for (String message : List.of("old", "new")) {
      report(degraded("Slow:" + message));
      reportStorage(pathLost(message));
    }
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "StorageHealthAbnormal 1");
    rig.run(300);
    assertThat(rig.api.events.values())
        .hasSize(2)
        .allMatch(event -> event.path("message").asText().endsWith(": new"));
  }

  @Test
  void aCheckThatFailsOrIsOmittedKeepsOnlyItsOwnConditions() {
    report(Map.of("mount", SLOW, "driver", OFFLINE));
    report(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(rig.health("web", "data")).isEqualTo(OFFLINE.conditions());
    report(HEALTHY);
    assertThat(rig.health("web", "data")).isEqualTo(OFFLINE.conditions());
    report(Map.of("mount", UNRECOGNIZED, "driver", HEALTHY));
    assertThat(rig.health("web", "data")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCheckThatFailsForHoursKeepsItsFault(boolean isRestarted) {
    storeIn(HealthPlace.ANNOTATION);
    report(Map.of("mount", HEALTHY, "driver", OFFLINE));
    if (isRestarted) {
      rig.restart();
    }

    for (int minute = 0; minute < 180; minute += 5) {
      report(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
      rig.run(300);
    }

    assertThat(stored(HealthPlace.ANNOTATION))
        .isEqualTo(new VolumeHealthStatus(OFFLINE.conditions(), T0));
    assertThat(events()).singleElement().asString().startsWith("VolumeHealthAbnormal");
  }

  @Test
  void afterARestartACheckClearsOnlyTheReasonsThatItDeclaresUntilAllSucceed() {
    rig.options.reasonsOf("mount", List.of("Slow"));
    storeIn(HealthPlace.ANNOTATION);
    report(Map.of("mount", SLOW, "driver", OFFLINE));
    rig.restart();
    report(Map.of("driver", UNRECOGNIZED));
    assertThat(rig.health("web", "data")).isEqualTo(OFFLINE.plus(SLOW).conditions());
    report(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(rig.health("web", "data")).isEqualTo(OFFLINE.conditions());
    report(Map.of("mount", HEALTHY, "driver", HEALTHY));
    assertThat(rig.health("web", "data")).isEmpty();
  }

  @Test
  void aCheckThatFindsAStoredConditionAgainCanClearIt() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    rig.restart();
    report(Map.of("mount", SLOW, "driver", UNRECOGNIZED));
    report(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(rig.health("web", "data")).isEmpty();
  }

  @Test
  void version138AlsoStoresHealthyAndUnknown() {
    rig.options.status(V1_38);
    rig.restart();
    report(HEALTHY);
    reportStorage(StorageHealthReport.HEALTHY);
    assertThat(stored(HealthPlace.STATUS).state()).isEqualTo(REPORTED_HEALTHY);
    assertThat(storedBackend().state()).isEqualTo(REPORTED_HEALTHY);
    report(UNRECOGNIZED);
    reportStorage(StorageHealthReport.UNKNOWN);
    assertThat(stored(HealthPlace.STATUS).state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(storedBackend().state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(events()).isEmpty();
  }

  @Test
  void anIgnoredVolumeLosesItsAnnotationWithoutAnEventUntilItsNextReport() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    rig.controller.ignore(uid(), "data");
    assertThat(rig.health("web", "data")).isEmpty();
    rig.run(3000);
    assertThat(rig.pod("web").annotatedHealth()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    report(OFFLINE);
    assertThat(stored(HealthPlace.ANNOTATION).conditions()).isEqualTo(OFFLINE.conditions());
  }

  @Test
  void aCompletedPodLosesItsAnnotationWithoutAnEventAndIgnoresReports() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    assertThat(rig.controller.podsWithMounts()).hasSize(1);
    change("web", "{'status': {'phase': 'Succeeded'}}");
    assertThat(rig.controller.podsWithMounts()).isEmpty();
    report(OFFLINE);
    rig.run(3000);
    assertThat(rig.pod("web").annotatedHealth()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    assertThat(infos).noneMatch(line -> line.contains("Offline"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTerminatingPodKeepsItsHealthOnlyIfYouOptIn(boolean isEnabled) {
    rig.options.terminatingPods(isEnabled).annotations();
    rig.restart();
    report(SLOW);
    change("web", "{'metadata': {'deletionTimestamp': '%s'}}", rig.now);
    assertThat(rig.controller.podsWithMounts()).hasSize(isEnabled ? 1 : 0);
    assertThat(rig.pod("web").annotatedHealth()).hasSize(isEnabled ? 1 : 0);
  }

  @Test
  void aDeletedPodGetsNoMoreRequestsAndLeavesNothingBehind() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    rig.restart();
    rig.report("web", "data", Map.of("mount", OFFLINE));
    rig.sent.clear();
    rig.controller.forgetPod(uid());
    rig.run(3000);
    assertThat(rig.sent).isEmpty();
    assertThat(Reachable.strings(rig.controller)).doesNotContain(uid(), "shop/web");
  }

  @Test
  void theObjectsOfAnotherNodeAreIgnored() {
    storeIn(HealthPlace.STATUS);
    rig.controller.forgetPod(uid());
    change("web", "{'spec': {'nodeName': 'node-2'}}");
    rig.api.createNodeObject(
        "node-2", "{'kind': 'CSINode', 'spec': {'drivers': [{'name': 'disk'}]}}");
    rig.deliver();
    assertThat(rig.controller.pods()).isEmpty();
    reportStorage(PATH_LOST);
    assertThat(rig.sent)
        .extracting(sent -> sent.request().toString())
        .containsExactly("PATCH /apis/storage.k8s.io/v1/csinodes/node-1/status");
  }

  @Test
  void anAnnotationThatIsNotMaintainedIsLogged() {
    storeIn(HealthPlace.ANNOTATION);
    report(SLOW);
    storeIn(HealthPlace.STATUS);
    change("web", "{'metadata': {'labels': {'a': 'b'}}}");
    assertThat(rig.warnings)
        .singleElement()
        .asString()
        .contains(PodHealthAnnotation.NAME, "Pod shop/web", "not maintained");
  }

  @Test
  void afterAConflictTheObjectIsReadBeforeItIsPatchedAgain() {
    storeIn(HealthPlace.STATUS);
    rig.isWatching = false;
    change("web", "{'metadata': {'labels': {'a': 'b'}}}");
    report(SLOW);
    rig.run(2);
    assertThat(rig.sent(POD))
        .extracting(sent -> sent.request().toString())
        .containsExactly(
            "PATCH /api/v1/namespaces/shop/pods/web/status",
            "GET /api/v1/namespaces/shop/pods/web",
            "PATCH /api/v1/namespaces/shop/pods/web/status");
    assertThat(stored(HealthPlace.STATUS).conditions()).isEqualTo(SLOW.conditions());
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void aConflictNeedsNoReadIfTheWatchShowsANewerVersion() {
    storeIn(HealthPlace.STATUS);
    rig.isWatching = false;
    change("web", "{'metadata': {'labels': {'a': 'b'}}}");
    rig.report("web", "data", Map.of("mount", SLOW));
    rig.run(0);
    rig.isWatching = true;
    rig.run(2);
    assertThat(rig.sent(POD))
        .extracting(sent -> sent.request().method())
        .containsExactly("PATCH", "PATCH");
  }

  @Test
  void aForbiddenReadNamesItsPermission() {
    storeIn(HealthPlace.STATUS);
    rig.network =
        request ->
            request.path().contains(POD)
                ? SimulatedApi.status(request.method().equals("GET") ? 403 : 409)
                : rig.api.handle(request);
    report(SLOW);
    rig.run(1);
    assertThat(rig.warnings).singleElement().asString().endsWith("; allow get on pods");
  }

  @Test
  void aBackendIsStoredWhileItsDriverIsRegistered() {
    storeIn(HealthPlace.STATUS);
    rig.controller.reportStorage("disk", PATH_LOST, rig.now);
    assertThat(rig.controller.pendingWrites()).isOne();
    rig.run(1);
    assertThat(storedBackend().conditions()).hasToString("[StorageDegraded/PathLost]");
    change(NodeRig.NODE, "{'spec': {'drivers': []}}");
    assertThat(storedBackend().conditions()).isEmpty();
    assertThat(rig.controller.storageHealth().get("disk").state()).isEqualTo(UNHEALTHY);
    assertThat(events()).isEmpty();
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void eachTransitionOfABackendIsWrittenAndLoggedAtOnce() {
    storeIn(HealthPlace.STATUS);
    for (int i = 0; i < 4; i++) {
      reportStorage(PATH_LOST);
      assertThat(storedBackend().state()).isEqualTo(UNHEALTHY);
      reportStorage(StorageHealthReport.HEALTHY);
      assertThat(storedBackend()).isEqualTo(StorageHealthStatus.ABSENT);
    }
    List.of("1", "1", "2").forEach(message -> reportStorage(pathLost(message)));
    assertThat(infos).hasSize(9).allMatch(line -> line.contains("driver disk"));
  }

  @Test
  void anUnknownReportKeepsTheStoredFaultOfABackend() {
    storeIn(HealthPlace.STATUS);
    reportStorage(PATH_LOST);
    rig.restart();
    reportStorage(StorageHealthReport.UNKNOWN);
    assertThat(storedBackend().state()).isEqualTo(UNHEALTHY);
    assertThat(rig.sent(CSI_NODE)).hasSize(1);
  }

  @Test
  void aBackendIsAnnouncedOnTheNodeAndItsRepairAfterARestart() {
    rig.options.storageEvents(true).annotations();
    rig.restart();
    reportStorage(PATH_LOST);
    JsonNode event = Iterables.getOnlyElement(rig.api.events.values());
    assertThat(event.at("/metadata/namespace").asText()).isEqualTo("default");
    assertThat(event.at("/involvedObject/kind").asText()).isEqualTo("Node");
    assertThat(event.path("message").asText()).contains("disk", "StorageDegraded/PathLost");
    restartWithEventHistory();
    assertThat(rig.sent("/default/events?")).hasSize(1);
    reportStorage(StorageHealthReport.UNKNOWN);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1");
    reportStorage(StorageHealthReport.HEALTHY);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1", "StorageHealthRecovered 1");
    assertThat(Iterables.getLast(rig.api.events.values()).path("type").asText())
        .isEqualTo("Normal");
    assertThat(rig.sent(CSI_NODE)).isEmpty();
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void aRepairDuringARestartIsAnnouncedOnceACheckHasAResult() {
    report(SLOW);
    restartWithEventHistory();
    assertThat(rig.controller.earlierWarning(uid(), "data"))
        .isEqualTo(new VolumeHealthStatus(SLOW.conditions(), T0));
    assertThat(rig.controller.earlierWarning(uid(), "logs")).isEqualTo(VolumeHealthStatus.ABSENT);
    report(UNRECOGNIZED);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    report(HEALTHY);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(rig.controller.earlierWarning(uid(), "data")).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void anEarlierWarningIsForgottenAfterAnHour() {
    report(SLOW);
    restartWithEventHistory();
    rig.run(3500);
    rig.run(0); // An idle controller tidies up only when it is called.
    assertThat(rig.controller.earlierWarning(uid(), "data"))
        .isEqualTo(new VolumeHealthStatus(SLOW.conditions(), T0));
    rig.run(101);
    rig.run(0);
    assertThat(rig.controller.earlierWarning(uid(), "data")).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void eventsAreListedOnlyInTheNamespacesOfPodsWithVolumes() {
    rig.createPod("plain");
    change("plain", "{'metadata': {'namespace': 'bank'}, 'spec': {'volumes': []}}");
    assertThat(rig.controller.isLoadingEventHistory()).isFalse();
    rig.controller.loadEventHistory();
    assertThat(rig.controller.isLoadingEventHistory()).isTrue();
    rig.run(1);
    assertThat(rig.controller.isLoadingEventHistory()).isFalse();
    assertThat(rig.sent)
        .extracting(sent -> sent.request().path())
        .containsExactly(
            "/api/v1/namespaces/shop/events?limit=500&fieldSelector=source%3Dhealth-monitor-node");
  }

  @Test
  void aRestartRepeatsNoWarningInAnyNamespace() {
    rig.options.storageEvents(true);
    rig.createPod("ledger");
    change("ledger", "{'metadata': {'namespace': 'bank'}}");
    for (int i = 0; i < 2; i++) {
      rig.sent.clear();
      restartWithEventHistory();
      rig.report("ledger", "logs", Map.of("mount", LOST));
      report(SLOW);
      reportStorage(PATH_LOST);
    }
    assertThat(rig.sent)
        .extracting(sent -> sent.request().path().replaceFirst("\\?.*", ""))
        .containsExactly(
            "/api/v1/namespaces/bank/events",
            "/api/v1/namespaces/default/events",
            "/api/v1/namespaces/shop/events");
  }

  @Test
  void anEarlierWarningIsNotTakenAsHealth() {
    report(LOST);
    rig.options.annotations();
    restartWithEventHistory();
    assertThat(rig.health("web", "data")).isEmpty();
    report(UNRECOGNIZED);
    assertThat(rig.health("web", "data")).isEmpty();
    assertThat(rig.sent(POD)).isEmpty();
  }

  @Test
  void invalidInputIsRejected() {
    assertThatThrownBy(() -> NodeHealthController.builder(" ")).hasMessageContaining("node name");
    assertThatThrownBy(() -> report(Map.of())).hasMessageContaining("no check");
    assertThatThrownBy(() -> rig.report("web", "typo", Map.of("mount", SLOW)))
        .hasMessageContaining("typo");
    for (String metadata : List.of("{'uid': 'u'}", "{'resourceVersion': '1'}")) {
      JsonNode object = Shop.json("{'metadata': %s}", metadata);
      assertThatThrownBy(() -> rig.controller.observePod(object)).hasMessageContaining("missing");
      assertThatThrownBy(() -> rig.controller.observeCsiNode(object))
          .hasMessageContaining("missing");
    }
  }

  @ParameterizedTest
  @CsvSource({"403, true", "422, true", "500, false"})
  void onlyARejectionLetsTheOtherVolumeOfThePodGoAhead(int code, boolean isStored) {
    storeIn(HealthPlace.STATUS);
    rig.network =
        request ->
            request.path().contains(POD) && request.body().contains("Lost")
                ? SimulatedApi.status(code)
                : rig.api.handle(request);
    rig.report("web", "logs", Map.of("mount", LOST));
    rig.report("web", "data", Map.of("mount", SLOW));
    rig.run(0);
    assertThat(rig.pod("web").volumeHealth().containsKey("data")).isEqualTo(isStored);
  }

  @Test
  void aReadDoesNotResetTheBackoffOfConflicts() {
    storeIn(HealthPlace.STATUS);
    rig.network =
        request ->
            request.path().endsWith("/status") ? SimulatedApi.status(409) : rig.api.handle(request);
    report(SLOW);
    rig.run(19);
    assertThat(rig.sent("/status")).as("after 0, 1, 2, 4 and 8 seconds").hasSize(5);
  }

  @Test
  void aConflictStillNeedsAReadIfTheWatchRepeatsTheOldVersion() {
    storeIn(HealthPlace.STATUS);
    JsonNode old = rig.api.nodeObjects.get("web");
    rig.isWatching = false;
    change("web", "{'metadata': {'labels': {'a': 'b'}}}");
    rig.report("web", "data", Map.of("mount", SLOW));
    rig.run(0);
    rig.observe(old);
    rig.run(2);
    assertThat(rig.sent(POD))
        .extracting(sent -> sent.request().method())
        .containsExactly("PATCH", "GET", "PATCH");
  }

  @Test
  void aPodThatIsRestoredFromABackupGetsItsHealthAgain() {
    storeIn(HealthPlace.ANNOTATION);
    ObjectNode backup = rig.api.nodeObjects.get("web");
    report(SLOW);
    rig.api.nodeObjects.put("web", backup);
    rig.observe(backup);
    rig.run(1);
    assertThat(stored(HealthPlace.ANNOTATION).conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void theDeletionOfAnUnknownPodChangesNothing() {
    rig.controller.forgetPod("unknown");
    assertThat(rig.controller.pods()).hasSize(1);
  }

  @Test
  void aCompletedPodIsNotCheckedEvenIfTerminatingOnesAre() {
    rig.options.terminatingPods(true);
    rig.restart();
    change("web", "{'status': {'phase': 'Succeeded'}}");
    assertThat(rig.controller.podsWithMounts()).isEmpty();
  }

  @Test
  void anotherReasonOfABackendIsAnotherEventEvenIfACheckHasFailed() {
    rig.options.storageEvents(true);
    rig.restart();
    reportStorage(PATH_LOST);
    var down = StorageHealthReport.of(new StorageHealthCondition(STORAGE_UNREACHABLE, "Down", ""));
    reportStorage(StorageHealthReport.combine(List.of(down, StorageHealthReport.UNKNOWN)));
    assertThat(events()).containsExactly("StorageHealthAbnormal 1", "StorageHealthAbnormal 1");
  }

  @Test
  void anUnknownBackendIsNotAnnouncedAsRecovered() {
    rig.options.storageEvents(true);
    rig.restart();
    reportStorage(PATH_LOST);
    rig.options.status(V1_38);
    restartWithEventHistory();
    reportStorage(StorageHealthReport.UNKNOWN);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1");
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.HealthState.REPORTED_HEALTHY;
import static io.github.csihealth.model.HealthState.UNHEALTHY;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.NodeControllerFixture;
import io.github.csihealth.reconcile.fixtures.QuotedJson;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What the node controller stores and announces about the pod web and its node. The helpers that
 * end with "AndRun" run the controller for one second, and those that report act on the volume
 * "data" or the driver "disk". A report has the result of each check, which is "mount" unless a
 * test names it. {@code events()} lists each Event's reason and count.
 */
class NodeHealthControllerTest {
  private static final int RENEWAL_SECONDS = 25 * 60;

  private static final String POD = "/pods/web";
  private static final String CSI_NODE = "/csinodes/";
  private static final StorageHealthReport PATH_LOST = pathLost("");

  private final NodeControllerFixture fixture = new NodeControllerFixture();
  private final List<String> infos = new ArrayList<>();

  @BeforeEach
  void createObjects() {
    fixture.options.log((level, message) -> {
      fixture.log(level, message);
      if (level == System.Logger.Level.INFO) {
        infos.add(message.get());
      }
    });
    fixture.createPod("web");
    fixture.createCsiNode(NodeControllerFixture.NODE);
    fixture.restart();
  }

  private static StorageHealthReport pathLost(String message) {
    return StorageHealthReport.of(
        new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", message));
  }

  private void restartWithEventHistory() {
    fixture.restart();
    fixture.controller().loadEventHistory();
    fixture.runSeconds(1);
  }

  private void reportAndRun(VolumeHealthReport mount) {
    reportAndRun(Map.of("mount", mount));
  }

  private void reportAndRun(Map<String, VolumeHealthReport> checks) {
    fixture.report("web", "data", checks);
    fixture.runSeconds(1);
  }

  private void reportStorageAndRun(StorageHealthReport report) {
    fixture.controller().reportStorage("disk", report, fixture.now());
    fixture.runSeconds(1);
  }

  /** Stops the watch and changes the pod, so that the controller's next patch conflicts. */
  private void changePodUnseen() {
    fixture.pauseWatch();
    fixture.patchAndRun("web", "{'metadata': {'labels': {'a': 'b'}}}");
  }

  private String podUid() {
    return fixture.pod("web").uid();
  }

  private List<String> events() {
    return fixture.api.events().all().stream()
        .map(event -> event.path("reason").asText() + " " + event.path("count"))
        .toList();
  }

  // Events and the log

  /** The Event has the count 1 for the fault, 2 after its renewal, and 3 once the fault returns. */
  @Test
  void anEventIsAnnotatedWhenItsStateReturnsButNotWhenItIsRenewed() {
    String sinceAnnotation = "/metadata/annotations/csihealth.github.io~1since";
    fixture.report("web", "data", Map.of("mount", degraded("Full:no space")));
    fixture.runSeconds(RENEWAL_SECONDS + 100);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 2");
    assertThat(
            Iterables.getOnlyElement(fixture.api.events().all())
                .at(sinceAnnotation)
                .isMissingNode())
        .isTrue();

    fixture.report("web", "data", Map.of("mount", VolumeHealthReport.HEALTHY));
    fixture.runSeconds(60);
    fixture.report("web", "data", Map.of("mount", degraded("Full:no space")));
    fixture.runSeconds(60);
    JsonNode returned =
        fixture.api.events().all().stream()
            .filter(event -> event.path("count").asInt() == 3)
            .findAny()
            .orElseThrow();
    assertThat(returned.at(sinceAnnotation)).isEqualTo(returned.path("lastTimestamp"));
  }

  @Test
  void byDefaultAFaultGetsOnlyAnEventOnItsVolumeAndALogLine() {
    fixture.report("web", "data", Map.of("mount", degraded("Full:no space")));
    assertThat(fixture.controller().pendingEvents()).isOne();
    assertThat(fixture.controller().pendingWrites()).isZero();
    fixture.runSeconds(1);
    JsonNode event = Iterables.getOnlyElement(fixture.api.events().all());
    assertThat(event.path("type").asText()).isEqualTo("Warning");
    assertThat(event.path("message").asText())
        .isEqualTo("Volume data (PVC data) has Degraded/Full: no space");
    assertThat(event.at("/involvedObject/fieldPath").asText()).isEqualTo("spec.volumes{data}");
    assertThat(fixture.controller().pendingEvents()).isZero();
    reportAndRun(degraded("Full:still no space"));
    reportAndRun(HEALTHY);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(infos)
        .containsExactly(
            "Pod shop/web: Volume data (PVC data) has Degraded/Full: no space",
            "Pod shop/web: Volume data (PVC data) has no condition");
    assertThat(fixture.sent(POD)).isEmpty();
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void theEventOfAnInlineVolumeNamesNoPvc() {
    fixture.patchAndRun(
        "web", "{'spec': {'volumes': [{'name': 'data', 'csi': {'driver': 'disk'}}]}}");
    reportAndRun(SLOW);
    assertThat(Iterables.getOnlyElement(fixture.api.events().all()).path("message").asText())
        .isEqualTo("Volume data has Degraded/Slow");
  }

  @Test
  void theWarningsOfEachVolumeAndBackendAreRenewedAfter25Minutes() {
    fixture.restart();
    List.of("data", "logs").forEach(volume -> fixture.report("web", volume, Map.of("mount", SLOW)));
    List.of("disk", "file")
        .forEach(driver -> fixture.controller().reportStorage(driver, PATH_LOST, fixture.now()));
    fixture.runSeconds(RENEWAL_SECONDS - 1);
    assertThat(events())
        .as("two volumes and two backends")
        .hasSize(4)
        .allMatch(event -> event.endsWith("Abnormal 1"));
    fixture.runSeconds(1);
    assertThat(events()).hasSize(4).allMatch(event -> event.endsWith("Abnormal 2"));
  }

  @Test
  void everyTransitionOfAVolumeOrABackendIsLoggedOnOneLine() {
    for (int i = 0; i < 10; i++) {
      List.of(degraded("Slow:a\nb"), HEALTHY).forEach(this::reportAndRun);
      List.of(pathLost("a\nb"), StorageHealthReport.HEALTHY).forEach(this::reportStorageAndRun);
    }
    assertThat(infos)
        .as("four transitions in each round")
        .hasSize(10 * 4)
        .noneMatch(line -> line.contains("\n"));
  }

  @Test
  void aFaultThatFollowsAnotherIsLoggedAndAnnouncedWithItsMessage() {
    fixture.restart();
    List.of(degraded("A:one"), degraded("B:two")).forEach(this::reportAndRun);
    reportStorageAndRun(pathLost("three"));
    reportStorageAndRun(
        StorageHealthReport.of(new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "four")));
    assertThat(infos).hasSize(4);
    assertThat(fixture.api.events().all())
        .extracting(event -> event.path("message").asText().replaceFirst(".* has ", ""))
        .containsExactly(
            "Degraded/A: one",
            "Degraded/B: two",
            "StorageDegraded/PathLost: three",
            "StorageDegraded/Busy: four");
  }

  @Test
  void aNewMessageOfAVolumeOrABackendGetsIntoItsEventAfterFiveMinutes() {
    fixture.restart();
    for (String message : List.of("old", "new")) {
      reportAndRun(degraded("Slow:" + message));
      reportStorageAndRun(pathLost(message));
    }
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "StorageHealthAbnormal 1");
    fixture.runSeconds(300);
    assertThat(fixture.api.events().all())
        .hasSize(2)
        .allMatch(event -> event.path("message").asText().endsWith(": new"));
  }

  // Writing the health of a pod

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void aFaultIsStoredOnceAndKeepsItsTimeAcrossARestart(HealthPlace place) {
    fixture.restartStoringIn(place);
    fixture.report("web", "data", Map.of("mount", SLOW));
    assertThat(fixture.controller().pendingWrites()).isOne();
    fixture.runSeconds(1);
    assertThat(fixture.controller().pendingWrites()).isZero();
    fixture.restart();
    assertThat(fixture.knownConditions("web", "data")).isEqualTo(SLOW.faults());
    reportAndRun(SLOW);
    assertThat(fixture.stored("web", "data", place))
        .isEqualTo(new VolumeHealthStatus(SLOW.faults(), T0));
    assertThat(fixture.sent(POD)).hasSize(1);
    reportAndRun(HEALTHY);
    assertThat(fixture.stored("web", "data", place).conditions()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(fixture.warnings()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void aNewMessageIsWrittenOnceInFiveMinutesAndIsNoPendingWrite(HealthPlace place) {
    fixture.restartStoringIn(place);
    // The first change of the message is written at once, and the second has to wait.
    List.of("1", "2", "3").forEach(message -> reportAndRun(degraded("Slow:" + message)));
    assertThat(fixture.stored("web", "data", place).conditions())
        .isEqualTo(degraded("Slow:2").faults());
    assertThat(fixture.controller().pendingWrites()).isZero();
    fixture.runSeconds(300);
    assertThat(fixture.stored("web", "data", place))
        .isEqualTo(new VolumeHealthStatus(degraded("Slow:3").faults(), T0));
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void flappingIsWrittenWithoutDelay(HealthPlace place) {
    fixture.restartStoringIn(place);
    for (int i = 0; i < 4; i++) {
      for (VolumeHealthReport report : List.of(SLOW, HEALTHY)) {
        reportAndRun(report);
        assertThat(fixture.stored("web", "data", place).conditions()).isEqualTo(report.faults());
      }
    }
  }

  @Test
  void aRecoveryThatWasNeverStoredStillMovesTheTime() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    fixture.report("web", "data", Map.of("mount", HEALTHY));
    reportAndRun(SLOW);
    assertThat(fixture.stored("web", "data", HealthPlace.ANNOTATION).lastTransitionTime())
        .isEqualTo(T0.plusSeconds(1));
  }

  @Test
  void theWorstVolumeIsWrittenFirst() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.report("web", "data", Map.of("mount", SLOW));
    fixture.report("web", "logs", Map.of("mount", LOST));
    fixture.runSeconds(1);
    assertThat(fixture.sent(POD).get(0).request().body()).contains("Lost").doesNotContain("Slow");
    assertThat(fixture.pod("web").volumeHealth()).containsOnlyKeys("data", "logs");
  }

  /** Each pod is named after its change, except web, which recovers. */
  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void podsAreWrittenInTheOrderOfTheirWorstVolume(HealthPlace place) {
    fixture.restartStoringIn(place);
    List.of("message", "degraded", "inaccessible", "lost").forEach(fixture::createPod);
    fixture.report("message", "data", Map.of("mount", LOST.plus(degraded("Slow:1"))));
    reportAndRun(SLOW);
    fixture.clearSent();

    fixture.report("message", "data", Map.of("mount", LOST.plus(degraded("Slow:2"))));
    fixture.report("degraded", "data", Map.of("mount", SLOW));
    fixture.report("web", "data", Map.of("mount", HEALTHY));
    fixture.report("inaccessible", "data", Map.of("mount", OFFLINE));
    fixture.report("lost", "data", Map.of("mount", SLOW));
    fixture.report("lost", "logs", Map.of("mount", LOST));
    fixture.runSeconds(1);

    assertThat(fixture.sent("/pods/"))
        .extracting(sent -> sent.request().path().replaceFirst(".*/pods/(\\w+).*", "$1"))
        .containsSubsequence("lost", "inaccessible", "web", "degraded", "message");
  }

  /** Each pod is named after its change, except web, which recovers. */
  @Test
  void aBackendGoesFirstAndARecoveryPrecedesDegraded() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    List.of("degraded", "inaccessible").forEach(fixture::createPod);
    reportAndRun(SLOW);
    fixture.clearSent();

    fixture.report("degraded", "data", Map.of("mount", SLOW));
    fixture.report("web", "data", Map.of("mount", HEALTHY));
    fixture.report("inaccessible", "data", Map.of("mount", OFFLINE));
    reportStorageAndRun(PATH_LOST);

    assertThat(fixture.sent("/status").get(0).request().path()).contains(CSI_NODE);
    assertThat(fixture.api.events().all())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("node-1", "inaccessible", "web", "degraded");
  }

  @ParameterizedTest
  @EnumSource(names = {"STATUS", "ANNOTATION"})
  void removedHealthIsRestoredWithBackoffWhateverItsMessage(HealthPlace place) {
    fixture.restartStoringIn(place);
    for (int removal = 0; removal < 50; removal++) {
      reportAndRun(degraded("Slow:" + removal));
      fixture.patchAndRun(
          "web", "{'metadata': {'annotations': null}, 'status': {'volumeHealth': null}}");
    }
    assertThat(fixture.sent(POD)).as("far fewer than the 50 removals").hasSizeBetween(5, 10);
    fixture.runSeconds(100); // Past the end of the backoff.
    assertThat(fixture.stored("web", "data", place))
        .isEqualTo(new VolumeHealthStatus(degraded("Slow:49").faults(), T0));
  }

  @Test
  void version138AlsoStoresHealthyAndUnknown() {
    fixture.options.status(V1_38);
    fixture.restart();
    reportAndRun(HEALTHY);
    reportStorageAndRun(StorageHealthReport.HEALTHY);
    assertThat(fixture.stored("web", "data", HealthPlace.STATUS).state())
        .isEqualTo(REPORTED_HEALTHY);
    assertThat(fixture.storedBackend().state()).isEqualTo(REPORTED_HEALTHY);
    reportAndRun(UNRECOGNIZED);
    reportStorageAndRun(StorageHealthReport.UNKNOWN);
    assertThat(fixture.stored("web", "data", HealthPlace.STATUS).state())
        .isEqualTo(HealthState.UNKNOWN);
    assertThat(fixture.storedBackend().state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(events()).isEmpty();
  }

  @Test
  void unknownReplacesAFaultThatItsOwnCheckHasCleared() {
    fixture.options.status(V1_38);
    fixture.restart();
    fixture.report("web", "logs", Map.of("mount", LOST));
    reportAndRun(Map.of("mount", SLOW, "driver", HEALTHY));
    reportStorageAndRun(PATH_LOST);

    fixture.controller().reportStorage("disk", StorageHealthReport.HEALTHY, fixture.now());
    reportStorageAndRun(StorageHealthReport.UNKNOWN);
    reportAndRun(Map.of("mount", HEALTHY, "driver", VolumeHealthReport.UNKNOWN));

    assertThat(fixture.storedBackend().state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(fixture.stored("web", "data", HealthPlace.STATUS).state())
        .isEqualTo(HealthState.UNKNOWN);
    assertThat(fixture.stored("web", "logs", HealthPlace.STATUS).faults()).isEqualTo(LOST.faults());
  }

  @Test
  void anAnnotationThatIsNotMaintainedIsLogged() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.patchAndRun("web", "{'metadata': {'labels': {'a': 'b'}}}");
    assertThat(fixture.onlyWarning())
        .contains(PodHealthAnnotation.NAME, "Pod shop/web", "not maintained");
  }

  @Test
  void afterAConflictTheObjectIsReadBeforeItIsPatchedAgain() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    changePodUnseen();
    reportAndRun(SLOW);
    fixture.runSeconds(2);
    assertThat(fixture.sent(POD))
        .extracting(sent -> sent.request().toString())
        .containsExactly(
            "PATCH /api/v1/namespaces/shop/pods/web/status",
            "GET /api/v1/namespaces/shop/pods/web",
            "PATCH /api/v1/namespaces/shop/pods/web/status");
    assertThat(fixture.stored("web", "data", HealthPlace.STATUS).conditions())
        .isEqualTo(SLOW.faults());
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void aConflictNeedsNoReadIfTheWatchShowsANewerVersion() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    changePodUnseen();
    fixture.report("web", "data", Map.of("mount", SLOW));
    fixture.runNow();
    fixture.resumeWatch();
    fixture.runSeconds(2);
    assertThat(fixture.sent(POD))
        .extracting(sent -> sent.request().method())
        .containsExactly("PATCH", "PATCH");
  }

  /** The patch conflicts, and the read that follows is forbidden. */
  @Test
  void aForbiddenReadNamesItsPermission() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.respondWith(request ->
        request.path().contains(POD)
            ? FakeApiServer.status(request.method().equals("GET") ? 403 : 409)
            : fixture.api.handle(request));
    reportAndRun(SLOW);
    fixture.runSeconds(1);
    assertThat(fixture.onlyWarning()).endsWith("; allow get on pods");
  }

  @Test
  void invalidInputIsRejected() {
    assertThatThrownBy(() -> NodeHealthController.builder(" ")).hasMessageContaining("node name");
    assertThatThrownBy(() -> reportAndRun(Map.of())).hasMessageContaining("no check");
    assertThatThrownBy(() -> fixture.report("web", "typo", Map.of("mount", SLOW)))
        .hasMessageContaining("typo");
    for (String metadata : List.of("{'uid': 'u'}", "{'resourceVersion': '1'}")) {
      JsonNode object = QuotedJson.parse("{'metadata': %s}", metadata);
      assertThatThrownBy(() -> fixture.controller().observePod(object))
          .hasMessageContaining("missing");
      assertThatThrownBy(() -> fixture.controller().observeCsiNode(object))
          .hasMessageContaining("missing");
    }
  }

  @ParameterizedTest
  @CsvSource({
    // response to the patch of logs, whether data is stored
    "403, true",
    "422, true",
    "500, false"
  })
  void onlyARejectionLetsTheOtherVolumeOfThePodGoAhead(int code, boolean isStored) {
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.respondIf(
        request -> request.path().contains(POD) && request.body().contains("Lost"),
        FakeApiServer.status(code));
    fixture.report("web", "logs", Map.of("mount", LOST));
    fixture.report("web", "data", Map.of("mount", SLOW));
    fixture.runNow();
    assertThat(fixture.pod("web").volumeHealth().containsKey("data")).isEqualTo(isStored);
  }

  @Test
  void aVolumeThatStaysUnknownDoesNotLiftTheBackoffOfItsPod() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.respondTo(POD, FakeApiServer.status(503));
    fixture.report("web", "data", Map.of("mount", SLOW));
    for (int poll = 0; poll < 60; poll++) {
      fixture.report("web", "logs", Map.of("mount", UNRECOGNIZED));
      fixture.runSeconds(10);
    }
    assertThat(fixture.sent(POD)).as("attempts in ten minutes").hasSize(10);
  }

  @Test
  void aReadDoesNotResetTheBackoffOfConflicts() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.respondIf(request -> request.path().endsWith("/status"), FakeApiServer.status(409));
    reportAndRun(SLOW);
    fixture.runSeconds(19);
    assertThat(fixture.sent("/status")).as("at seconds 0, 1, 3, 7 and 15, plus jitter").hasSize(5);
  }

  @Test
  void aConflictStillNeedsAReadIfTheWatchRepeatsTheOldVersion() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    JsonNode old = fixture.api.nodeObject("web");
    changePodUnseen();
    fixture.report("web", "data", Map.of("mount", SLOW));
    fixture.runNow();
    fixture.observe(old);
    fixture.runSeconds(2);
    assertThat(fixture.sent(POD))
        .extracting(sent -> sent.request().method())
        .containsExactly("PATCH", "GET", "PATCH");
  }

  @Test
  void anUnreadablePodAnnotationStaysUnknownUntilThereIsAResult() {
    var truncated = JsonNodeFactory.instance.objectNode();
    truncated.withObject("/metadata/annotations").put(PodHealthAnnotation.NAME, "{\"podUid\": \"u");
    fixture.api.patchNodeObject("web", truncated);
    fixture.options.annotations();
    fixture.restart();
    fixture.report("web", "data", Map.of("mount", UNRECOGNIZED));
    fixture.runSeconds(60);
    assertThat(fixture.sent()).isEmpty();
    fixture.report("web", "data", Map.of("mount", HEALTHY));
    fixture.runSeconds(1);
    assertThat(fixture.pod("web").problems()).isEmpty();
  }

  // Checks that fail. The report UNRECOGNIZED stands for the result of such a check.

  @Test
  void aCheckThatFailsOrIsOmittedKeepsOnlyItsOwnConditions() {
    reportAndRun(Map.of("mount", SLOW, "driver", OFFLINE));
    reportAndRun(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(fixture.knownConditions("web", "data")).isEqualTo(OFFLINE.faults());
    reportAndRun(HEALTHY); // Omits the check "driver".
    assertThat(fixture.knownConditions("web", "data")).isEqualTo(OFFLINE.faults());
    reportAndRun(Map.of("mount", UNRECOGNIZED, "driver", HEALTHY));
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCheckThatFailsForHoursKeepsItsFault(boolean isRestarted) {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(Map.of("mount", HEALTHY, "driver", OFFLINE));
    if (isRestarted) {
      fixture.restart();
    }

    for (int minute = 0; minute < 180; minute += 5) {
      reportAndRun(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
      fixture.runSeconds(300);
    }

    assertThat(fixture.stored("web", "data", HealthPlace.ANNOTATION))
        .isEqualTo(new VolumeHealthStatus(OFFLINE.faults(), T0));
    assertThat(events()).singleElement().asString().startsWith("VolumeHealthAbnormal");
  }

  @Test
  void afterARestartACheckClearsOnlyTheReasonsThatItDeclaresUntilAllSucceed() {
    fixture.options.reasonsOf("mount", List.of("Slow"));
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(Map.of("mount", SLOW, "driver", OFFLINE));
    fixture.restart();
    reportAndRun(Map.of("driver", UNRECOGNIZED));
    assertThat(fixture.knownConditions("web", "data")).isEqualTo(OFFLINE.plus(SLOW).faults());
    reportAndRun(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(fixture.knownConditions("web", "data")).isEqualTo(OFFLINE.faults());
    reportAndRun(Map.of("mount", HEALTHY, "driver", HEALTHY));
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
  }

  @Test
  void aCheckThatFindsAStoredConditionAgainCanClearIt() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    fixture.restart();
    reportAndRun(Map.of("mount", SLOW, "driver", UNRECOGNIZED));
    reportAndRun(Map.of("mount", HEALTHY, "driver", UNRECOGNIZED));
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
  }

  // Pods that end, are replaced, or are on another node

  @Test
  void anIgnoredVolumeLosesItsAnnotationWithoutAnEventUntilItsNextReport() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    fixture.controller().ignore(podUid(), "data");
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
    fixture.runSeconds(2 * RENEWAL_SECONDS);
    assertThat(fixture.pod("web").annotatedHealth()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    reportAndRun(OFFLINE);
    assertThat(fixture.stored("web", "data", HealthPlace.ANNOTATION).conditions())
        .isEqualTo(OFFLINE.faults());
  }

  @Test
  void aCompletedPodLosesItsAnnotationWithoutAnEventAndIgnoresReports() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    assertThat(fixture.controller().podsWithMounts()).hasSize(1);
    fixture.patchAndRun("web", "{'status': {'phase': 'Succeeded'}}");
    assertThat(fixture.controller().podsWithMounts()).isEmpty();
    reportAndRun(OFFLINE);
    fixture.runSeconds(2 * RENEWAL_SECONDS);
    assertThat(fixture.pod("web").annotatedHealth()).isEmpty();
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    assertThat(infos).noneMatch(line -> line.contains("Offline"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTerminatingPodKeepsItsHealthOnlyIfYouOptIn(boolean isEnabled) {
    fixture.options.terminatingPods(isEnabled).annotations();
    fixture.restart();
    reportAndRun(SLOW);
    fixture.patchAndRun("web", "{'metadata': {'deletionTimestamp': '%s'}}", fixture.now());
    assertThat(fixture.controller().podsWithMounts()).hasSize(isEnabled ? 1 : 0);
    assertThat(fixture.pod("web").annotatedHealth()).hasSize(isEnabled ? 1 : 0);
  }

  @Test
  void aDeletedPodGetsNoMoreRequestsAndLeavesNothingBehind() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    reportAndRun(SLOW);
    fixture.restart();
    fixture.report("web", "data", Map.of("mount", OFFLINE));
    fixture.clearSent();
    fixture.controller().forgetPod(podUid());
    fixture.runSeconds(2 * RENEWAL_SECONDS);
    assertThat(fixture.sent()).isEmpty();
    assertThat(Reachable.strings(fixture.controller())).doesNotContain(podUid(), "shop/web");
  }

  @Test
  void theObjectsOfAnotherNodeAreIgnored() {
    fixture.options.storageEvents(false);
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.controller().forgetPod(podUid());
    fixture.patchAndRun("web", "{'spec': {'nodeName': 'node-2'}}");
    fixture.createCsiNode("node-2");
    fixture.deliver();
    assertThat(fixture.controller().pods()).isEmpty();
    reportStorageAndRun(PATH_LOST);
    assertThat(fixture.sent())
        .extracting(sent -> sent.request().toString())
        .containsExactly("PATCH /apis/storage.k8s.io/v1/csinodes/node-1/status");
  }

  @Test
  void aPodThatIsRestoredFromABackupGetsItsHealthAgain() {
    fixture.restartStoringIn(HealthPlace.ANNOTATION);
    ObjectNode backup = fixture.api.nodeObject("web");
    reportAndRun(SLOW);
    fixture.api.restoreNodeObject("web", backup);
    fixture.observe(backup);
    fixture.runSeconds(1);
    assertThat(fixture.stored("web", "data", HealthPlace.ANNOTATION).conditions())
        .isEqualTo(SLOW.faults());
  }

  @Test
  void theDeletionOfAnUnknownPodChangesNothing() {
    fixture.controller().forgetPod("unknown");
    assertThat(fixture.controller().pods()).hasSize(1);
  }

  @Test
  void aCompletedPodIsNotCheckedEvenIfTerminatingOnesAre() {
    fixture.options.terminatingPods(true);
    fixture.restart();
    fixture.patchAndRun("web", "{'status': {'phase': 'Succeeded'}}");
    assertThat(fixture.controller().podsWithMounts()).isEmpty();
  }

  @Test
  void aPodThatIsReplacedUnderItsNameIsForgotten() {
    String oldUid = fixture.pod("web").uid();
    fixture.report("web", "data", Map.of("mount", SLOW));
    fixture.runSeconds(10);
    fixture.createPod("web"); // With another UID.
    assertThat(fixture.controller().pods()).containsExactly(fixture.pod("web"));
    assertThat(fixture.controller().nextWakeUp()).isEmpty();
    assertThat(Reachable.strings(fixture.controller())).doesNotContain(oldUid);
  }

  // The storage backend

  @Test
  void theRemovedHealthOfABackendIsRestoredWithBackoff() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    for (int removal = 0; removal < 50; removal++) {
      reportStorageAndRun(pathLost("attempt " + removal));
      fixture.patchAndRun(NodeControllerFixture.NODE, "{'status': null}");
    }
    assertThat(fixture.sent(CSI_NODE)).as("far fewer than the 50 removals").hasSizeBetween(5, 10);
    fixture.runSeconds(100); // Past the end of the backoff.
    assertThat(fixture.storedBackend().state()).isEqualTo(UNHEALTHY);
  }

  @Test
  void aBackendIsStoredWhileItsDriverIsRegistered() {
    fixture.options.storageEvents(false);
    fixture.restartStoringIn(HealthPlace.STATUS);
    fixture.controller().reportStorage("disk", PATH_LOST, fixture.now());
    assertThat(fixture.controller().pendingWrites()).isOne();
    fixture.runSeconds(1);
    assertThat(fixture.storedBackend().conditions()).hasToString("[StorageDegraded/PathLost]");
    fixture.patchAndRun(NodeControllerFixture.NODE, "{'spec': {'drivers': []}}");
    assertThat(fixture.storedBackend().conditions()).isEmpty();
    assertThat(fixture.controller().storageHealth().get("disk").state()).isEqualTo(UNHEALTHY);
    assertThat(events()).isEmpty();
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void eachTransitionOfABackendIsWrittenAndLoggedAtOnce() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    for (int i = 0; i < 4; i++) {
      reportStorageAndRun(PATH_LOST);
      assertThat(fixture.storedBackend().state()).isEqualTo(UNHEALTHY);
      reportStorageAndRun(StorageHealthReport.HEALTHY);
      assertThat(fixture.storedBackend()).isEqualTo(StorageHealthStatus.ABSENT);
    }
    List.of("1", "1", "2").forEach(message -> reportStorageAndRun(pathLost(message)));
    // Eight transitions, and one for the last three reports, which differ only in their message.
    assertThat(infos).hasSize(8 + 1).allMatch(line -> line.contains("driver disk"));
  }

  @Test
  void anUnknownReportKeepsTheStoredFaultOfABackend() {
    fixture.restartStoringIn(HealthPlace.STATUS);
    reportStorageAndRun(PATH_LOST);
    fixture.restart();
    reportStorageAndRun(StorageHealthReport.UNKNOWN);
    assertThat(fixture.storedBackend().state()).isEqualTo(UNHEALTHY);
    assertThat(fixture.sent(CSI_NODE)).hasSize(1);
  }

  @Test
  void aBackendIsAnnouncedOnTheNodeAndItsRepairAfterARestart() {
    fixture.options.annotations();
    fixture.restart();
    reportStorageAndRun(PATH_LOST);
    JsonNode event = Iterables.getOnlyElement(fixture.api.events().all());
    assertThat(event.at("/metadata/namespace").asText()).isEqualTo("default");
    assertThat(event.at("/involvedObject/kind").asText()).isEqualTo("Node");
    assertThat(event.path("message").asText()).contains("disk", "StorageDegraded/PathLost");
    restartWithEventHistory();
    reportStorageAndRun(StorageHealthReport.UNKNOWN);
    assertThat(fixture.sent("/default/events?")).hasSize(1);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1");
    reportStorageAndRun(StorageHealthReport.HEALTHY);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1", "StorageHealthRecovered 1");
    assertThat(Iterables.getLast(fixture.api.events().all()).path("type").asText())
        .isEqualTo("Normal");
    assertThat(fixture.sent(CSI_NODE)).isEmpty();
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void anotherReasonOfABackendIsAnotherEventEvenIfACheckHasFailed() {
    fixture.restart();
    reportStorageAndRun(PATH_LOST);
    var down = StorageHealthReport.of(new StorageHealthCondition(STORAGE_UNREACHABLE, "Down", ""));
    reportStorageAndRun(StorageHealthReport.combine(List.of(down, StorageHealthReport.UNKNOWN)));
    assertThat(events()).containsExactly("StorageHealthAbnormal 1", "StorageHealthAbnormal 1");
  }

  @Test
  void anUnknownBackendIsNotAnnouncedAsRecovered() {
    fixture.restart();
    reportStorageAndRun(PATH_LOST);
    fixture.options.status(V1_38);
    restartWithEventHistory();
    reportStorageAndRun(StorageHealthReport.UNKNOWN);
    assertThat(events()).containsExactly("StorageHealthAbnormal 1");
  }

  // The Events from before a restart

  @Test
  void aRepairDuringARestartIsAnnouncedOnceACheckHasAResult() {
    reportAndRun(SLOW);
    restartWithEventHistory();
    assertThat(fixture.controller().earlierWarning(podUid(), "data"))
        .isEqualTo(new VolumeHealthStatus(SLOW.faults(), T0));
    assertThat(fixture.controller().earlierWarning(podUid(), "logs"))
        .isEqualTo(VolumeHealthStatus.ABSENT);
    reportAndRun(UNRECOGNIZED);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1");
    reportAndRun(HEALTHY);
    assertThat(events()).containsExactly("VolumeHealthAbnormal 1", "VolumeHealthRecovered 1");
    assertThat(fixture.controller().earlierWarning(podUid(), "data"))
        .isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void anEarlierWarningIsForgottenAfterAnHour() {
    reportAndRun(SLOW);
    restartWithEventHistory();
    fixture.runSeconds(3600 - 100);
    fixture.runNow(); // An idle controller tidies up only when it is called.
    assertThat(fixture.controller().earlierWarning(podUid(), "data"))
        .isEqualTo(new VolumeHealthStatus(SLOW.faults(), T0));
    fixture.runSeconds(100 + 1);
    fixture.runNow();
    assertThat(fixture.controller().earlierWarning(podUid(), "data"))
        .isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void eventsAreListedOnlyInTheNamespacesOfPodsWithVolumes() {
    fixture.createPod("plain");
    fixture.patchAndRun("plain", "{'metadata': {'namespace': 'bank'}, 'spec': {'volumes': []}}");
    assertThat(fixture.controller().isLoadingEventHistory()).isFalse();
    fixture.controller().loadEventHistory();
    assertThat(fixture.controller().isLoadingEventHistory()).isTrue();
    fixture.runSeconds(1);
    assertThat(fixture.controller().isLoadingEventHistory()).isFalse();
    assertThat(fixture.sent())
        .extracting(sent -> sent.request().path())
        .containsExactly(
            "/api/v1/namespaces/shop/events?limit=500&fieldSelector=source%3Dhealth-monitor-node");
  }

  @Test
  void aRestartRepeatsNoWarningInAnyNamespace() {
    fixture.createPod("ledger");
    fixture.patchAndRun("ledger", "{'metadata': {'namespace': 'bank'}}");
    // The first round emits the Warnings, and the second finds them in the history.
    for (int round = 0; round < 2; round++) {
      fixture.clearSent();
      restartWithEventHistory();
      fixture.report("ledger", "logs", Map.of("mount", LOST));
      reportAndRun(SLOW);
      reportStorageAndRun(PATH_LOST);
    }
    assertThat(fixture.sent())
        .extracting(sent -> sent.request().path().replaceFirst("\\?.*", ""))
        .as("the second round only lists Events; those of the node are in default")
        .containsExactly(
            "/api/v1/namespaces/bank/events",
            "/api/v1/namespaces/shop/events",
            "/api/v1/namespaces/default/events");
  }

  @Test
  void withoutStorageEventsNoRequestGoesToTheNamespaceDefault() {
    fixture.options.storageEvents(false);
    restartWithEventHistory();
    reportStorageAndRun(PATH_LOST);
    assertThat(fixture.sent("/default/")).isEmpty();
  }

  @Test
  void anEarlierWarningIsNotTakenAsHealth() {
    reportAndRun(LOST);
    fixture.options.annotations();
    restartWithEventHistory();
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
    reportAndRun(UNRECOGNIZED);
    assertThat(fixture.knownConditions("web", "data")).isEmpty();
    assertThat(fixture.sent(POD)).isEmpty();
  }

  /** The message seems to have a second condition, but the Event's annotation lists only one. */
  @Test
  void aDriversTextIsNotReadAsACondition() throws Exception {
    var controller = NodeHealthController.builder("node").build();
    controller.observePod(
        new JsonMapper()
            .readTree(
                """
                {"metadata": {"namespace": "shop", "name": "db", "uid": "1", "resourceVersion": "1"}, "status": {"phase": "Running"},
                 "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
                """));
    controller.loadEventHistory();
    String events =
        """
        {"items": [{"metadata": {"namespace": "shop", "name": "e", "annotations": {"csihealth.github.io/conditions": "DataLoss/Corrupt"}},
          "involvedObject": {"kind": "Pod", "name": "db", "uid": "1", "fieldPath": "spec.volumes{data}"},
          "reason": "VolumeHealthAbnormal", "message": "Volume data has DataLoss/Corrupt: it was, Inaccessible/MountHung: once"}]}
        """;
    controller.sendDue(
        request -> new ApiAnswer(200, Map.of(), events),
        () -> Instant.parse("2026-03-01T10:00:00Z"));

    assertThat(controller.earlierWarning("1", "data").conditions())
        .extracting(VolumeHealthCondition::reason)
        .containsExactly("Corrupt");
  }
}

package io.github.csihealth.callers;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.HttpSender;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The node controller on an API server that validates its requests, with a simulated clock. */
class NodeHealthControllerTest {
  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthReport FULL = MountFault.FULL.report("full");
  private static final VolumeHealthReport STALE = MountFault.STALE.report("stale");

  /** Longer than the longest backoff, 256 seconds, and than the interval between new messages. */
  private static final int SECONDS_TO_SETTLE = 400;

  private final List<String> log = new ArrayList<>();
  private InMemoryApiServer server;
  private NodeHealthController controller;
  private Instant now = T0;
  private String uid;

  @BeforeEach
  void start() {
    startServer(KubernetesVersion.V1_37);
    restartController();
  }

  private void startServer(KubernetesVersion version) {
    server = InMemoryApiServer.start(version);
    uid = server.runPod("shop", "web", "node", "data", "logs").uid();
  }

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void aFaultIsStoredOnceAndContinuedAfterARestart() {
    JsonNode outdated = get("pods", "shop", "web");
    reportAndRunASecond(FULL, HEALTHY);
    controller.observePod(outdated);
    reportAndRunASecond(FULL, HEALTHY);
    restartController();
    reportAndRunASecond(FULL, HEALTHY);
    assertThat(annotatedHealth()).isEqualTo(new VolumeHealthStatus(FULL.faults(), T0));
    assertThat(patchCount()).isEqualTo(1);
    restartController();
    reportAndRunASecond(HEALTHY, HEALTHY);
    assertThat(get("pods", "shop", "web").toString())
        .doesNotContain(PodHealthAnnotation.NAME, "volumeHealth");
    assertThat(eventMessages())
        .containsExactly(
            "Volume data (PVC data) has Degraded/VolumeFull: full",
            "Volume data (PVC data) has no condition");
  }

  @Test
  void byDefaultOnlyEventsAreSent() {
    controller = NodeHealthController.builder("node").build();
    observePod();
    reportAndRunASecond(UNKNOWN, HEALTHY);
    reportAndRunASecond(HEALTHY, HEALTHY);
    assertThat(server.requests()).isEmpty();
    reportAndRunASecond(FULL, HEALTHY);
    assertThat(server.requests()).extracting(ApiRequest::resource).containsExactly("events");
  }

  @Test
  void theEventHistoryContinuesAWarningAndAnnouncesARepair() {
    for (VolumeHealthReport mount : List.of(FULL, FULL, UNKNOWN)) {
      controller = NodeHealthController.builder("node").build();
      observePod();
      controller.loadEventHistory();
      reportAndRunASecond(mount, HEALTHY);
    }
    assertThat(controller.earlierWarning(uid, "data"))
        .isEqualTo(new VolumeHealthStatus(FULL.faults(), T0));
    assertThat(eventMessages()).hasSize(1);
    reportAndRunASecond(HEALTHY, HEALTHY);
    assertThat(eventMessages()).last().asString().endsWith("has no condition");
    assertThat(server.requests()).allMatch(request -> request.namespace().equals("shop"));
  }

  @Test
  void thePodsKeepTheirEventHistoryWithoutPermissionsInTheNamespaceDefault() {
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.namespace().equals("default"),
        Fault.status(403, "Forbidden"));
    for (VolumeHealthReport mount : List.of(FULL, HEALTHY)) {
      controller = NodeHealthController.builder("node").build();
      observePod();
      controller.loadEventHistory();
      controller.reportStorage("disk", StorageHealthReport.HEALTHY, now);
      reportAndRunASecond(mount, HEALTHY);
    }
    assertThat(eventMessages()).last().asString().endsWith("has no condition");
    server.clearFaults();
  }

  @Test
  void aBackendIsAnnouncedOnTheNodeAcrossRestarts() {
    var withEvents = NodeHealthController.builder("node");
    var down =
        StorageHealthReport.of(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "no path"));
    for (StorageHealthReport report :
        List.of(StorageHealthReport.HEALTHY, down, down, StorageHealthReport.UNKNOWN)) {
      controller = withEvents.build();
      controller.loadEventHistory();
      controller.reportStorage("disk", report, now);
      runSeconds(1);
    }
    assertThat(eventMessages())
        .containsExactly("The storage backend of driver disk has StorageUnreachable/Down: no path");
    controller.reportStorage("disk", StorageHealthReport.HEALTHY, now);
    runSeconds(1);
    assertThat(eventMessages())
        .last()
        .isEqualTo("The storage backend of driver disk has no condition");
  }

  @ParameterizedTest
  @CsvSource({
    // phase, hasSandbox, checkedPods
    "Pending, True, 1",
    "Pending, False, 0",
    "Running, False, 0",
    "Succeeded, True, 0"
  })
  void aPodIsCheckedWhileItHasASandbox(String phase, String hasSandbox, int checkedPods) {
    server.patchStatus(
        "pods",
        "shop",
        "web",
        """
        {"status": {"phase": "%s", "conditions": [{"type": "PodReadyToStartContainers", "status": "%s"}]}}
        """
            .formatted(phase, hasSandbox));
    observePod();
    reportAndRunASecond(FULL, HEALTHY);
    assertThat(controller.podsWithMounts()).hasSize(checkedPods);
    assertThat(eventMessages()).hasSize(checkedPods);
  }

  @Test
  void aFailedCheckKeepsOnlyItsOwnConditions() {
    reportAndRunASecond(FULL, STALE);
    restartController();
    reportAndRunASecond(FULL, UNKNOWN);
    reportAndRunASecond(HEALTHY, UNKNOWN);
    assertThat(annotatedHealth().conditions()).isEqualTo(STALE.faults());
    reportAndRunASecond(FULL, HEALTHY);
    reportAndRunASecond(UNKNOWN, UNKNOWN);
    assertThat(annotatedHealth().conditions()).isEqualTo(FULL.faults());
    reportAndRunASecond(HEALTHY, UNKNOWN);
    assertThat(annotatedHealth().conditions()).isEmpty();
  }

  @Test
  void messagesAreRateLimitedAndKeepTheTime() {
    IntStream.range(0, 20)
        .forEach(i -> reportAndRunASecond(MountFault.FULL.report("try " + i), HEALTHY));
    assertThat(patchCount()).as("the fault and its first new message").isEqualTo(2);

    runSeconds(5 * 60); // The interval between updates that change only messages.
    assertThat(annotatedHealth())
        .isEqualTo(new VolumeHealthStatus(MountFault.FULL.report("try 19").faults(), T0));
  }

  @Test
  void anotherWriterIsLoggedAndNotFought() {
    for (int i = 0; i < 100; i++) {
      reportAndRunASecond(FULL, HEALTHY);
      removeAnnotationAsAnotherWriter();
    }
    assertThat(patchCount()).as("with exponential backoff, instead of 100").isLessThan(12);
    assertThat(log).anyMatch(line -> line.startsWith("conflict"));
    runSeconds(SECONDS_TO_SETTLE);
    assertThat(annotatedHealth().lastTransitionTime()).isEqualTo(T0);
  }

  @Test
  void theHealthOfACompletedPodIsRemovedSilently() {
    reportAndRunASecond(FULL, HEALTHY);

    server.patchStatus("pods", "shop", "web", "{\"status\": {\"phase\": \"Succeeded\"}}");
    observePod();
    reportAndRunASecond(STALE, HEALTHY);

    runAnHourAndAssertRemovalWithoutASecondEvent();
  }

  @Test
  void theHealthOfAnIgnoredVolumeIsRemovedSilently() {
    reportAndRunASecond(FULL, HEALTHY);

    controller.ignore(uid, "data");

    runAnHourAndAssertRemovalWithoutASecondEvent();
  }

  private void runAnHourAndAssertRemovalWithoutASecondEvent() {
    runSeconds(3600);
    assertThat(annotatedHealth()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(server.requestCount("*", "events", "")).isEqualTo(1);
  }

  @Test
  void aRecreatedPodOrOneOfAnotherNodeIsNotWritten() {
    server.delete("pods", "shop", "web");
    server.runPod("shop", "web", "other", "data");
    reportAndRunASecond(FULL, HEALTHY);
    assertThat(get("pods", "shop", "web").toString()).doesNotContain("VolumeFull");
    controller.forgetPod(uid);
    observePod();
    assertThat(controller.pods()).isEmpty();
    assertThat(controller.nextWakeUp()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void writesTheStatusInPlaceOfAKubelet(KubernetesVersion version) {
    server.close();
    startServer(version);
    controller =
        NodeHealthController.builder("node")
            .annotations()
            .status(version)
            .storageEvents(false)
            .build();
    observePod();
    var down = new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "");
    server.setStorageHealth("node", "disk");
    controller.observeCsiNode(get("csinodes", "", "node"));
    // These two writes outdate what the controller has observed, so its patches conflict.
    server.setStorageHealth("node", "other", down);
    server.setPodHealth("shop", "web", "logs", T0, STALE.faults().get(0));
    controller.reportStorage("disk", StorageHealthReport.of(down), now);
    controller.reportStorage("disk", StorageHealthReport.UNKNOWN, now);
    controller.reportStorage("unregistered", StorageHealthReport.of(down), now);
    reportAndRunASecond(FULL, HEALTHY);
    runSeconds(10);
    assertThat(pod().volumeHealth())
        .containsKey("logs")
        .containsEntry("data", new VolumeHealthStatus(FULL.faults(), T0));
    assertThat(server.csiNode("node").storageHealth())
        .containsOnlyKeys("disk", "other")
        .containsEntry("disk", new StorageHealthStatus(List.of(down.since(T0))));

    controller.reportStorage("disk", StorageHealthReport.HEALTHY, now);
    reportAndRunASecond(HEALTHY, HEALTHY);
    HealthState healthy =
        version == KubernetesVersion.V1_37
            ? HealthState.NOT_REPORTED
            : HealthState.REPORTED_HEALTHY;
    assertThat(pod().volumeHealth().getOrDefault("data", VolumeHealthStatus.ABSENT).state())
        .isEqualTo(healthy);
    assertThat(
            server
                .csiNode("node")
                .storageHealth()
                .getOrDefault("disk", StorageHealthStatus.ABSENT)
                .state())
        .isEqualTo(healthy);
    assertThat(controller.nextWakeUp()).isEmpty();
  }

  @Test
  void randomHistoriesEndWithTheTruthAndNoMoreWrites() {
    var random = new Random(1);
    var reports = List.of(HEALTHY, FULL, STALE, UNKNOWN);
    var faults =
        List.of(
            Fault.answerLost(),
            Fault.status(403, "Forbidden"),
            Fault.status(409, "Conflict"),
            Fault.status(429, "TooManyRequests").withRetryAfter(5));
    reportAndRunASecond(FULL, HEALTHY);
    for (int history = 0; history < 30; history++) {
      for (int step = 0; step < 10; step++) {
        switch (random.nextInt(5)) {
          case 0 -> server.failNext(2, request -> true, oneOf(faults, random));
          case 1 -> removeAnnotationAsAnotherWriter();
          case 2 -> observePod();
          default -> reportAndRunASecond(oneOf(reports, random), oneOf(reports, random));
        }
      }
      server.clearFaults();
      VolumeHealthReport truth = oneOf(List.of(HEALTHY, FULL, STALE), random);
      reportAndRunASecond(truth, HEALTHY);
      observePod();
      runSeconds(SECONDS_TO_SETTLE);
      assertThat(annotatedHealth().conditions())
          .as("history %d", history)
          .isEqualTo(truth.faults());
      assertThat(eventMessages())
          .last()
          .asString()
          .endsWith("has " + truth.worst().map(Object::toString).orElse("no condition"));
      assertThat(controller.pendingWrites() + controller.pendingEvents()).isZero();
    }
  }

  private static <T> T oneOf(List<T> values, Random random) {
    return values.get(random.nextInt(values.size()));
  }

  private void restartController() {
    controller =
        NodeHealthController.builder("node")
            .annotations()
            .log((level, message) -> log.add(message.get()))
            .build();
    observePod();
  }

  private void observePod() {
    controller.observePod(get("pods", "shop", "web"));
  }

  private void removeAnnotationAsAnotherWriter() {
    server.patchStatus("pods", "shop", "web", PodHealthAnnotation.patch(pod(), Map.of()).body());
    observePod();
  }

  /** Reports the results of the two checks of the volume "data". */
  private void reportAndRunASecond(VolumeHealthReport mount, VolumeHealthReport driver) {
    controller.report(uid, "data", Map.of("mount", mount, "driver", driver), now);
    runSeconds(1);
  }

  private void runSeconds(int seconds) {
    for (int i = 0; i < seconds; i++) {
      controller.sendDue(new HttpSender(server.url()), () -> now);
      now = now.plusSeconds(1);
    }
  }

  private Pod pod() {
    return server.pod("shop", "web");
  }

  private VolumeHealthStatus annotatedHealth() {
    return pod().annotatedHealth().getOrDefault("data", VolumeHealthStatus.ABSENT);
  }

  private long patchCount() {
    return server.requestCount("patch", "pods", "status");
  }

  private List<String> eventMessages() {
    return server.list("events").stream()
        .map(Rest::json)
        .sorted(Comparator.comparing(event -> event.at("/metadata/resourceVersion").asLong()))
        .map(event -> event.path("message").asText())
        .toList();
  }

  private JsonNode get(String resource, String namespace, String name) {
    return Rest.json(server.get(resource, namespace, name).orElseThrow());
  }
}

package io.github.csihealth.callers;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthReport.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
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
import io.github.csihealth.testkit.support.HttpSender;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import org.junit.jupiter.params.provider.ValueSource;

/** The node controller on an API server that validates its requests, with a simulated clock. */
class NodeHealthControllerTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthReport FULL = MountFault.FULL.report("full");
  private static final VolumeHealthReport STALE = MountFault.STALE.report("stale");

  private final NodeHealthController.Builder options =
      NodeHealthController.builder("node").annotations();
  private final List<String> log = new ArrayList<>();
  private InMemoryApiServer server;
  private NodeHealthController controller;
  private Instant now = T0;
  private String uid;

  @BeforeEach
  void start() {
    start(KubernetesVersion.V1_37);
  }

  private void start(KubernetesVersion version) {
    server = InMemoryApiServer.start(version);
    uid = server.runPod("shop", "web", "node", "data", "logs").uid();
    restart();
  }

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void aFaultIsStoredOnceAndContinuedAfterARestart() {
    JsonNode outdated = get("pods", "shop", "web");
    report(FULL, HEALTHY);
    controller.observePod(outdated);
    report(FULL, HEALTHY);
    restart();
    report(FULL, HEALTHY);
    assertThat(stored()).isEqualTo(new VolumeHealthStatus(FULL.conditions(), T0));
    assertThat(patches()).isEqualTo(1);
    restart();
    report(HEALTHY, HEALTHY);
    assertThat(get("pods", "shop", "web").toString())
        .doesNotContain(PodHealthAnnotation.NAME, "volumeHealth");
    assertThat(events())
        .containsExactly(
            "Volume data (PVC data) has Degraded/VolumeFull: full",
            "Volume data (PVC data) has no condition");
  }

  @Test
  void byDefaultOnlyEventsAreSent() {
    controller = NodeHealthController.builder("node").build();
    observe();
    report(UNKNOWN, HEALTHY);
    report(HEALTHY, HEALTHY);
    assertThat(server.requests()).isEmpty();
    report(FULL, HEALTHY);
    assertThat(server.requests()).extracting(ApiRequest::resource).containsExactly("events");
  }

  @Test
  void theEventHistoryContinuesAWarningAndAnnouncesARepair() {
    for (VolumeHealthReport mount : List.of(FULL, FULL, UNKNOWN)) {
      controller = NodeHealthController.builder("node").build();
      observe();
      controller.loadEventHistory();
      report(mount, HEALTHY);
    }
    assertThat(controller.earlierWarning(uid, "data"))
        .isEqualTo(new VolumeHealthStatus(FULL.conditions(), T0));
    assertThat(events()).hasSize(1);
    report(HEALTHY, HEALTHY);
    assertThat(events()).last().asString().endsWith("has no condition");
    assertThat(server.requests()).allMatch(request -> request.namespace().equals("shop"));
  }

  @Test
  void aBackendIsAnnouncedOnTheNodeAcrossRestarts() {
    var withEvents = NodeHealthController.builder("node").storageEvents(true);
    var down =
        StorageHealthReport.of(
            new StorageHealthCondition(
                StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "no path"));
    for (StorageHealthReport report :
        List.of(StorageHealthReport.HEALTHY, down, down, StorageHealthReport.UNKNOWN)) {
      controller = withEvents.build();
      controller.loadEventHistory();
      controller.reportStorage("disk", report, now);
      run(1);
    }
    assertThat(events())
        .containsExactly("The storage backend of driver disk has StorageUnreachable/Down: no path");
    controller.reportStorage("disk", StorageHealthReport.HEALTHY, now);
    run(1);
    assertThat(events()).last().isEqualTo("The storage backend of driver disk has no condition");
  }

  @ParameterizedTest
  @CsvSource({"Pending, True, 1", "Pending, False, 0", "Running, False, 0", "Succeeded, True, 0"})
  void aPodIsCheckedWhileItHasASandbox(String phase, String hasSandbox, int events) {
    server.patchStatus(
        "pods",
        "shop",
        "web",
        """
        {"status": {"phase": "%s", "conditions": [{"type": "PodReadyToStartContainers", "status": "%s"}]}}
        """
            .formatted(phase, hasSandbox));
    observe();
    report(FULL, HEALTHY);
    assertThat(controller.podsWithMounts()).hasSize(events);
    assertThat(events()).hasSize(events);
  }

  @Test
  void aFailedCheckKeepsOnlyItsOwnConditions() {
    report(FULL, STALE);
    restart();
    report(FULL, UNKNOWN);
    report(HEALTHY, UNKNOWN);
    assertThat(stored().conditions()).isEqualTo(STALE.conditions());
    report(FULL, HEALTHY);
    report(UNKNOWN, UNKNOWN);
    assertThat(stored().conditions()).isEqualTo(FULL.conditions());
    report(HEALTHY, UNKNOWN);
    assertThat(stored().conditions()).isEmpty();
  }

  @Test
  void messagesAreRateLimitedAndKeepTheTime() {
    IntStream.range(0, 20).forEach(i -> report(MountFault.FULL.report("try " + i), HEALTHY));
    assertThat(patches()).isEqualTo(2);
    run(300);
    assertThat(stored())
        .isEqualTo(new VolumeHealthStatus(MountFault.FULL.report("try 19").conditions(), T0));
  }

  @Test
  void anotherWriterIsLoggedAndNotFought() {
    for (int i = 0; i < 100; i++) {
      report(FULL, HEALTHY);
      strip();
    }
    assertThat(patches()).isLessThan(12);
    assertThat(log).anyMatch(line -> line.startsWith("conflict"));
    run(400);
    assertThat(stored().lastTransitionTime()).isEqualTo(T0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void healthThatIsNoLongerMaintainedIsRemovedSilently(boolean isCompleted) {
    report(FULL, HEALTHY);
    if (isCompleted) {
      server.patchStatus("pods", "shop", "web", "{\"status\": {\"phase\": \"Succeeded\"}}");
      observe();
      report(STALE, HEALTHY);
    } else {
      controller.ignore(uid, "data");
    }
    run(3600);
    assertThat(stored()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(server.requestCount("*", "events", "")).isEqualTo(1);
  }

  @Test
  void aRecreatedPodOrOneOfAnotherNodeIsNotWritten() {
    server.delete("pods", "shop", "web");
    server.runPod("shop", "web", "other", "data");
    report(FULL, HEALTHY);
    assertThat(get("pods", "shop", "web").toString()).doesNotContain("VolumeFull");
    controller.forgetPod(uid);
    observe();
    assertThat(controller.pods()).isEmpty();
    assertThat(controller.nextWakeUp()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void writesTheStatusInPlaceOfAKubelet(KubernetesVersion version) {
    close();
    options.status(version);
    start(version);
    var down = new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "Down", "");
    server.setStorageHealth("node", "disk");
    controller.observeCsiNode(get("csinodes", "", "node"));
    server.setStorageHealth("node", "other", down); // These two cause conflicts.
    server.setPodHealth("shop", "web", "logs", T0, STALE.conditions().get(0));
    controller.reportStorage("disk", StorageHealthReport.of(down), now);
    controller.reportStorage("disk", StorageHealthReport.UNKNOWN, now);
    controller.reportStorage("unregistered", StorageHealthReport.of(down), now);
    report(FULL, HEALTHY);
    run(10);
    assertThat(pod().volumeHealth())
        .containsKey("logs")
        .containsEntry("data", new VolumeHealthStatus(FULL.conditions(), T0));
    assertThat(server.csiNode("node").storageHealth())
        .containsOnlyKeys("disk", "other")
        .containsEntry("disk", new StorageHealthStatus(List.of(down.since(T0))));

    controller.reportStorage("disk", StorageHealthReport.HEALTHY, now);
    report(HEALTHY, HEALTHY);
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
    report(FULL, HEALTHY);
    for (int history = 0; history < 30; history++) {
      for (int step = 0; step < 10; step++) {
        switch (random.nextInt(5)) {
          case 0 -> server.failNext(2, request -> true, faults.get(random.nextInt(4)));
          case 1 -> strip();
          case 2 -> observe();
          default -> report(reports.get(random.nextInt(4)), reports.get(random.nextInt(4)));
        }
      }
      server.clearFaults();
      VolumeHealthReport truth = reports.get(random.nextInt(3));
      report(truth, HEALTHY);
      observe();
      run(400);
      assertThat(stored().conditions()).as("history %d", history).isEqualTo(truth.conditions());
      assertThat(events())
          .last()
          .asString()
          .endsWith("has " + truth.worst().map(Object::toString).orElse("no condition"));
      assertThat(controller.pendingWrites() + controller.pendingEvents()).isZero();
    }
  }

  private void restart() {
    controller = options.log((level, message) -> log.add(message.get())).build();
    observe();
  }

  private void observe() {
    controller.observePod(get("pods", "shop", "web"));
  }

  private void strip() {
    server.patchStatus("pods", "shop", "web", PodHealthAnnotation.patch(pod(), Map.of()).body());
    observe();
  }

  private void report(VolumeHealthReport mount, VolumeHealthReport driver) {
    controller.report(uid, "data", Map.of("mount", mount, "driver", driver), now);
    run(1);
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      controller.sendDue(new HttpSender(server.url()), () -> now);
      now = now.plusSeconds(1);
    }
  }

  private Pod pod() {
    return server.pod("shop", "web");
  }

  private VolumeHealthStatus stored() {
    return pod().annotatedHealth().getOrDefault("data", VolumeHealthStatus.ABSENT);
  }

  private long patches() {
    return server.requestCount("patch", "pods", "status");
  }

  private List<String> events() {
    return server.list("events").stream()
        .map(NodeHealthControllerTest::parse)
        .sorted(Comparator.comparing(event -> event.at("/metadata/resourceVersion").asLong()))
        .map(event -> event.path("message").asText())
        .toList();
  }

  private JsonNode get(String resource, String namespace, String name) {
    return parse(server.get(resource, namespace, name).orElseThrow());
  }

  private static JsonNode parse(String json) {
    try {
      return new JsonMapper().readTree(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.fixtures.NodeControllerFixture;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A history of two checks per volume that fail or are omitted, pods that are replaced under their
 * names, an admission webhook, stale informers and restarts.
 */
final class NodeSimulation extends Simulation<NodeControllerFixture> {
  /** The mount check reports only this reason, and the driver never does. */
  private static final String REASON_OF_MOUNT_CHECK = "Slow";

  private static final List<String> PODS = List.of("web", "db");
  private static final List<String> VOLUMES = List.of("data", "logs");
  private static final List<VolumeHealthReport> OF_MOUNTS =
      List.of(HEALTHY, SLOW, degraded("Slow:other message"));
  private static final List<VolumeHealthReport> OF_DRIVERS = List.of(HEALTHY, OFFLINE, LOST);
  private static final List<StorageHealthReport> OF_STORAGE =
      List.of(
          StorageHealthReport.HEALTHY,
          StorageHealthReport.of(
              new StorageHealthCondition(
                  StorageHealthStatusType.STORAGE_DEGRADED, "PathLost", "")));

  private final boolean annotates;

  NodeSimulation(long seed) {
    super(seed, new NodeControllerFixture());
    annotates = random.nextBoolean();
    logSettings("annotations " + annotates);
    if (annotates) {
      fixture.options.annotations();
    } else {
      fixture.options.status(pick(List.of(KubernetesVersion.values())));
    }
    fixture.options.reasonsOf("mount", List.of(REASON_OF_MOUNT_CHECK));
    PODS.forEach(fixture::createPod);
    fixture.createCsiNode(NodeControllerFixture.NODE);
    fixture.respondWith(this::unreliably);
    fixture.restart();
  }

  @Override
  void takeRandomStep() {
    String pod = pick(PODS);
    String volume = pick(VOLUMES);
    switch (random.nextInt(14)) {
      case 0 -> logAndRun("restart", fixture::restart);
      case 1 -> logAndRun("toggle the watch", fixture::toggleWatch);
      case 2 -> logAndRun("one watch event", fixture::deliverOne);
      case 3 -> logAndRun("strip " + pod, () -> stripHealth(pod));
      case 4 -> logAndRun("replace " + pod, () -> fixture.createPod(pod));
      case 5 -> logAndRun("late responses", this::deliverLateResponses);
      case 6 ->
          logAndRun("toggle rejection of " + pod, () -> fixture.api.rejectingWebhook().toggle(pod));
      case 7 ->
          logAndRun(
              "storage",
              () -> fixture.controller().reportStorage("disk", pick(OF_STORAGE), fixture.now()));
      case 8, 9 ->
          logAndRun(
              "the driver's check of " + pod + "/" + volume + " fails",
              () -> failDriverAndCheck(pod, volume));
      default -> {
        var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
        logAndRun(
            pod + "/" + volume + " is " + new TreeMap<>(checks),
            () -> fixture.report(pod, volume, checks));
      }
    }
  }

  @Override
  boolean isOfFailingHalf(ControllerRequest request) {
    return request.path().contains("/db") || subjectOf(request).equals("db");
  }

  /** Returns a check that web has stored the reports. The other pod, db, is the failing half. */
  @Override
  Runnable reportAll() {
    var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
    for (String pod : PODS) {
      VOLUMES.forEach(volume -> fixture.report(pod, volume, checks));
    }
    var expected = VolumeHealthReport.combine(List.copyOf(checks.values())).faults();
    return () -> {
      if (!fixture.api.rejectingWebhook().selects("web")) {
        VOLUMES.forEach(volume ->
            assertThat(stored("web", volume)).as("stored web/" + volume).isEqualTo(expected));
      }
    };
  }

  @Override
  void sourceIsDownForAnHour() {
    fixture.deliver();
    var before = Maps.toMap(PODS, this::faultsOfDriver);
    for (int minute = 0; minute < 60; minute += 5) {
      for (String pod : PODS) {
        VOLUMES.forEach(volume -> failDriverAndCheck(pod, volume));
      }
      fixture.runSeconds(300);
    }
    assertThat(Maps.toMap(PODS, this::faultsOfDriver)).as("after the outage").isEqualTo(before);
  }

  private Map<String, List<VolumeHealthCondition>> faultsOfDriver(String pod) {
    return Maps.toMap(VOLUMES, volume -> faultsOfDriver(pod, volume));
  }

  private List<VolumeHealthCondition> faultsOfDriver(String pod, String volume) {
    return fixture.knownConditions(pod, volume).stream()
        .filter(each -> !each.reason().equals(REASON_OF_MOUNT_CHECK))
        .toList();
  }

  private List<VolumeHealthCondition> stored(String pod, String volume) {
    return fixture
        .stored(pod, volume, annotates ? HealthPlace.ANNOTATION : HealthPlace.STATUS)
        .conditions();
  }

  private void stripHealth(String pod) {
    fixture.api.patchNodeObject(
        pod,
        Response.parse(
            "{\"metadata\": {\"annotations\": null}, \"status\": {\"volumeHealth\": null, \"volumeStatuses\": null}}"));
  }

  /**
   * Lets the driver's check fail or be omitted. Checks that the result of the mount check is
   * applied, and that the faults which the driver found earlier stay.
   */
  private void failDriverAndCheck(String pod, String volume) {
    if (!fixture.controller().pods().stream()
        .map(Pod::uid)
        .toList()
        .contains(fixture.pod(pod).uid())) {
      return; // The watch has not shown this pod yet.
    }
    var ofDriver = faultsOfDriver(pod, volume);
    // The first report gives the mount check a fault, which the second must be able to clear.
    fixture.report(pod, volume, Map.of("mount", SLOW, "driver", UNRECOGNIZED));
    VolumeHealthReport mount = pick(OF_MOUNTS);
    fixture.report(
        pod,
        volume,
        random.nextBoolean()
            ? Map.of("mount", mount)
            : Map.of("mount", mount, "driver", UNRECOGNIZED));
    assertThat(fixture.knownConditions(pod, volume)).isEqualTo(mount.addedTo(ofDriver));
  }

  /** The webhook may go on rejecting the pod db, which must not hold up the pod web. */
  @Override
  void checkConvergence() {
    fixture.healNetwork();
    fixture.resumeWatch();
    fixture.api.rejectingWebhook().deselect("web");
    fixture.deliver();
    var truth = new TreeMap<String, List<VolumeHealthCondition>>();
    for (String pod : PODS) {
      for (String volume : VOLUMES) {
        var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
        fixture.report(pod, volume, checks);
        truth.put(
            pod + "/" + volume, VolumeHealthReport.combine(List.copyOf(checks.values())).faults());
      }
    }
    StorageHealthReport storage = pick(OF_STORAGE);
    fixture.controller().reportStorage("disk", storage, fixture.now());
    fixture.runSeconds(700); // More than twice the longest backoff.

    for (String pod :
        PODS.stream().filter(name -> !fixture.api.rejectingWebhook().selects(name)).toList()) {
      for (String volume : VOLUMES) {
        assertThat(stored(pod, volume))
            .as("stored " + pod + "/" + volume)
            .isEqualTo(truth.get(pod + "/" + volume));
      }
    }
    // The health of a backend has no annotation, so it is stored only in the status.
    assertThat(fixture.storedBackend().conditions())
        .hasSameSizeAs(annotates ? List.of() : storage.faults());
    assertThat(fixture.controller().pendingEvents()).as("pending Events").isZero();
    // A pod counts as one pending write, however many volumes it has.
    long rejectedPods = PODS.stream().filter(fixture.api.rejectingWebhook()::selects).count();
    assertThat(fixture.controller().pendingWrites())
        .as("pending writes")
        .isLessThanOrEqualTo(rejectedPods);
    checkSteadyState(storage);
  }

  /**
   * Only rejected writes are retried, and only the Events of existing pods and faults are renewed.
   */
  private void checkSteadyState(StorageHealthReport storage) {
    fixture.clearSent();
    fixture.runSeconds(1800); // Past the renewal of Events after 25 minutes.
    boolean isDbRejected = fixture.api.rejectingWebhook().selects("db");
    assertThat(fixture.sent("/status"))
        .as("writes in steady state")
        .allMatch(sent -> isDbRejected && sent.request().path().contains("/db/"));
    for (ControllerFixture.Sent renewal : fixture.sent("/events")) {
      JsonNode event = eventOf(renewal.request());
      if (event.at("/involvedObject/kind").asText().equals("Node")) {
        assertThat(storage.faults()).as("the faults behind a Node's Event").isNotEmpty();
        continue;
      }
      assertThat(PODS)
          .as("the pod of a renewed Event")
          .anyMatch(pod -> fixture.pod(pod).uid().equals(event.at("/involvedObject/uid").asText()));
    }
  }

  /** An update names a stored Event in its path. A creation has the whole Event in its body. */
  private JsonNode eventOf(ControllerRequest request) {
    String lastSegment = request.path().replaceFirst(".*/", "");
    return fixture.api.events().named(lastSegment).orElseGet(() -> Response.parse(request.body()));
  }

  @Override
  List<SimulatedVolume> unblockAllVolumes() {
    PODS.forEach(fixture.api.rejectingWebhook()::deselect);
    return PODS.stream()
        .flatMap(pod -> VOLUMES.stream().map(volume -> volumeOf(pod, volume)))
        .toList();
  }

  private SimulatedVolume volumeOf(String pod, String volume) {
    return new SimulatedVolume(
        pod,
        /* fieldPath= */ "spec.volumes{" + volume + "}",
        /* messagePrefix= */ "Volume %s (PVC %s) has".formatted(volume, volume),
        report -> fixture.report(pod, volume, Map.of("mount", HEALTHY, "driver", report)),
        () -> stored(pod, volume));
  }

  @Override
  void restart() {
    fixture.restart();
  }

  @Override
  void deleteAll() {
    PODS.forEach(pod -> fixture.controller().forgetPod(fixture.pod(pod).uid()));
  }

  @Override
  boolean isAboutAnObject(String text) {
    // A pod with or without its namespace, the namespace, a volume, or a reason from the driver.
    // The reason Slow is left out, because the controller keeps it for the option reasonsOf.
    return text.matches("(shop/)?(web|db)|shop|data|logs|Offline|Lost");
  }
}

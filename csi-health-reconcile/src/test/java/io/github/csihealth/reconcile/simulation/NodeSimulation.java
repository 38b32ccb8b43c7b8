package io.github.csihealth.reconcile.simulation;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.Rig;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A history of two checks per volume that fail or are omitted, pods that are replaced under their
 * names, an admission policy, stale informers and restarts.
 */
final class NodeSimulation extends Simulation<NodeRig> {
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
    super(seed, new NodeRig());
    annotates = random.nextBoolean();
    steps.add("annotations " + annotates);
    if (annotates) {
      rig.options.annotations();
    } else {
      rig.options.status(pick(List.of(KubernetesVersion.values())));
    }
    rig.options.reasonsOf("mount", List.of("Slow"));
    PODS.forEach(rig::createPod);
    rig.api.createNodeObject(
        NodeRig.NODE, "{'kind': 'CSINode', 'spec': {'drivers': [{'name': 'disk'}]}}");
    rig.network = this::unreliably;
    rig.restart();
  }

  @Override
  void step() {
    String pod = pick(PODS);
    String volume = pick(VOLUMES);
    switch (random.nextInt(14)) {
      case 0 -> run("restart", rig::restart);
      case 1 -> run("toggle the watch", () -> rig.isWatching = !rig.isWatching);
      case 2 ->
          run(
              "one watch event",
              () -> Optional.ofNullable(rig.api.nodeWatch.poll()).ifPresent(rig::observe));
      case 3 -> run("strip " + pod, () -> strip(pod));
      case 4 -> run("replace " + pod, () -> rig.createPod(pod));
      case 5 -> run("late responses", () -> lateResponses.forEach(Runnable::run));
      case 6 -> run("toggle rejection of " + pod, () -> toggle(rig.api.rejected, pod));
      case 7 ->
          run("storage", () -> rig.controller.reportStorage("disk", pick(OF_STORAGE), rig.now));
      case 8, 9 ->
          run(
              "the driver's check of " + pod + "/" + volume + " fails",
              () -> failDriver(pod, volume));
      default -> {
        var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
        run(
            pod + "/" + volume + " is " + new TreeMap<>(checks),
            () -> rig.report(pod, volume, checks));
      }
    }
  }

  @Override
  boolean isOfFailingHalf(ControllerRequest request) {
    return request.path().contains("/db") || subjectOf(request).equals("db");
  }

  @Override
  Runnable reportAll() {
    var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
    for (String pod : PODS) {
      VOLUMES.forEach(volume -> rig.report(pod, volume, checks));
    }
    var expected = VolumeHealthReport.combine(List.copyOf(checks.values())).conditions();
    return () -> {
      if (!rig.api.rejected.contains("web")) {
        VOLUMES.forEach(
            volume ->
                assertThat(stored("web", volume)).as("stored web/" + volume).isEqualTo(expected));
      }
    };
  }

  @Override
  void sourceIsDownForAnHour() {
    rig.deliver();
    var before = Maps.toMap(PODS, this::faultsOfDriver);
    for (int minute = 0; minute < 60; minute += 5) {
      for (String pod : PODS) {
        VOLUMES.forEach(volume -> failDriver(pod, volume));
      }
      rig.run(300);
    }
    assertThat(Maps.toMap(PODS, this::faultsOfDriver)).as("after the outage").isEqualTo(before);
  }

  private Map<String, List<VolumeHealthCondition>> faultsOfDriver(String pod) {
    return Maps.toMap(VOLUMES, volume -> faultsOfDriver(pod, volume));
  }

  private List<VolumeHealthCondition> faultsOfDriver(String pod, String volume) {
    return rig.health(pod, volume).stream().filter(each -> !each.reason().equals("Slow")).toList();
  }

  private List<VolumeHealthCondition> stored(String pod, String volume) {
    var health = annotates ? rig.pod(pod).annotatedHealth() : rig.pod(pod).volumeHealth();
    return health.getOrDefault(volume, VolumeHealthStatus.ABSENT).conditions();
  }

  private void strip(String pod) {
    rig.api.patchNodeObject(
        pod,
        Response.parse(
            "{\"metadata\": {\"annotations\": null}, \"status\": {\"volumeHealth\": null, \"volumeStatuses\": null}}"));
  }

  /** What the mount check finds is reported, and what the driver found earlier stays. */
  private void failDriver(String pod, String volume) {
    if (!rig.controller.pods().stream().map(Pod::uid).toList().contains(rig.pod(pod).uid())) {
      return;
    }
    var ofDriver = faultsOfDriver(pod, volume);
    rig.report(pod, volume, Map.of("mount", SLOW, "driver", UNRECOGNIZED));
    VolumeHealthReport mount = pick(OF_MOUNTS);
    rig.report(
        pod,
        volume,
        random.nextBoolean()
            ? Map.of("mount", mount)
            : Map.of("mount", mount, "driver", UNRECOGNIZED));
    assertThat(rig.health(pod, volume)).isEqualTo(mount.addedTo(ofDriver));
  }

  /** The policy goes on rejecting one pod, which must not hold up the other. */
  @Override
  void checkConvergence() {
    rig.heal();
    rig.isWatching = true;
    rig.api.rejected.remove("web");
    rig.deliver();
    var truth = new TreeMap<String, List<VolumeHealthCondition>>();
    for (String pod : PODS) {
      for (String volume : VOLUMES) {
        var checks = Map.of("mount", pick(OF_MOUNTS), "driver", pick(OF_DRIVERS));
        rig.report(pod, volume, checks);
        truth.put(
            pod + "/" + volume,
            VolumeHealthReport.combine(List.copyOf(checks.values())).conditions());
      }
    }
    StorageHealthReport storage = pick(OF_STORAGE);
    rig.controller.reportStorage("disk", storage, rig.now);
    rig.run(700);

    for (String pod : PODS.stream().filter(name -> !rig.api.rejected.contains(name)).toList()) {
      for (String volume : VOLUMES) {
        assertThat(stored(pod, volume))
            .as("stored " + pod + "/" + volume)
            .isEqualTo(truth.get(pod + "/" + volume));
      }
    }
    CsiNode node = CsiNode.parse(rig.api.nodeObjects.get(NodeRig.NODE).toString());
    assertThat(node.storageHealth().getOrDefault("disk", StorageHealthStatus.ABSENT).conditions())
        .hasSameSizeAs(annotates ? List.of() : storage.conditions());
    assertThat(rig.controller.pendingEvents()).as("pending Events").isZero();
    assertThat(rig.controller.pendingWrites())
        .as("pending writes")
        .isLessThanOrEqualTo(rig.api.rejected.size());

    rig.sent.clear();
    rig.run(1800);
    assertThat(rig.sent("/status"))
        .as("writes in steady state")
        .allMatch(sent -> !rig.api.rejected.isEmpty() && sent.request().path().contains("/db/"));
    for (Rig.Sent renewal : rig.sent("/events")) {
      String name = renewal.request().path().replaceFirst(".*/", "");
      JsonNode event =
          rig.api.events.containsKey(name)
              ? rig.api.events.get(name)
              : Response.parse(renewal.request().body());
      assertThat(PODS)
          .as("the pod of a renewed Event")
          .anyMatch(pod -> rig.pod(pod).uid().equals(event.at("/involvedObject/uid").asText()));
    }
  }

  @Override
  void deleteAll() {
    PODS.forEach(pod -> rig.controller.forgetPod(rig.pod(pod).uid()));
  }

  @Override
  boolean isAboutAnObject(String text) {
    return text.matches("(shop/)?(web|db)|shop|data|logs|Offline|Lost");
  }
}

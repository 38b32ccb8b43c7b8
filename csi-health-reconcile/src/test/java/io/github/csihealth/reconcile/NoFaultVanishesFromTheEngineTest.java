package io.github.csihealth.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Faults.Two;
import io.github.csihealth.reconcile.fixtures.Conditions;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.NodeRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Each reported fault is stored, and stays while a check fails. Only the limit of 16 displaces a
 * fault, and then the worst ones stay.
 */
class NoFaultVanishesFromTheEngineTest {
  private static final String SEED = "1432";
  private static final Instant T0 = ControllerRig.T0;

  @Provide
  Arbitrary<Two<VolumeHealthCondition>> volume() {
    return Faults.ofVolume();
  }

  @Provide
  Arbitrary<Two<StorageHealthCondition>> storage() {
    return Faults.ofStorage();
  }

  @Provide
  Arbitrary<HealthPlace> places() {
    return Arbitraries.of(HealthPlace.STATUS, HealthPlace.ANNOTATION);
  }

  @Property(seed = SEED)
  void theReconcilerOfVolumes(
      @ForAll("volume") Two<VolumeHealthCondition> faults, @ForAll KubernetesVersion version) {
    var stored = VolumeHealthStatus.ABSENT;
    for (VolumeHealthReport report : volumeReports(faults)) {
      stored = HealthReconciler.reconcile(stored, report, T0, version);
    }
    Faults.assertWorstStay(faults.all(), stored.conditions());
  }

  @Property(seed = SEED)
  void theReconcilerOfStorage(
      @ForAll("storage") Two<StorageHealthCondition> faults, @ForAll KubernetesVersion version) {
    var stored = StorageHealthStatus.ABSENT;
    for (StorageHealthReport report : storageReports(faults)) {
      stored = HealthReconciler.reconcile(stored, report, T0, version);
    }
    Faults.assertWorstStay(faults.all(), stored.conditions());
  }

  @Property(seed = SEED)
  void theWriter(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll boolean isExplicit) {
    var pvc = new SimulatedApi.SinglePvc("u1");
    var writer = ClaimHealthWriter.forDriver(SimulatedApi.DRIVER);
    if (place == HealthPlace.ANNOTATION) {
      pvc.api.gateEnabled = false;
      writer = writer.withAnnotations();
    }
    if (isExplicit) {
      writer = writer.withExplicitHealth();
    }
    Instant now = T0;
    for (VolumeHealthReport report : volumeReports(faults)) {
      // The writer needs a second patch if it finds that the feature gate is disabled.
      for (int attempt = 0; attempt < 2; attempt++) {
        now = now.plusSeconds(60);
        Plan plan = pvc.plan(writer, report, now);
        if (plan.write().isPresent()) {
          var unused = pvc.send(plan);
        }
      }
    }
    Faults.assertWorstStay(faults.all(), Claim.parse(pvc.claim()).healthIn(place).conditions());
  }

  @Property(seed = SEED)
  void thePvcController(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll boolean restarts) {
    var rig = new ControllerRig("data");
    rig.api.gateEnabled = place != HealthPlace.ANNOTATION;
    rig.options.annotations(true);
    rig.restart();
    for (VolumeHealthReport report : volumeReports(faults)) {
      rig.report("data", report);
      rig.run(60);
      if (restarts) {
        rig.restart();
      }
    }
    Faults.assertWorstStay(faults.all(), rig.api.claim("data").healthIn(place).conditions());
  }

  @Property(seed = SEED)
  void thePvcControllerLogsWhatAReportHasDropped(
      @ForAll("volume") Two<VolumeHealthCondition> faults) {
    var rig = new ControllerRig("data");
    rig.report("data", VolumeHealthReport.of(faults.all()));
    rig.run(60);

    Faults.assertWorstStay(faults.all(), rig.stored("data").conditions());
    assertThat(rig.warnings.toString().contains("only the worst 16"))
        .isEqualTo(faults.all().size() > 16);
  }

  @Property(seed = SEED)
  void theNodeControllerWhileACheckFails(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll KubernetesVersion version,
      @ForAll boolean restarts) {
    NodeRig rig = nodeRig(place, version);
    for (VolumeHealthReport report : volumeReports(faults)) {
      rig.report("web", "data", Map.of("driver", report));
      rig.run(60);
      if (restarts) {
        rig.restart();
      }
    }
    Faults.assertWorstStay(faults.all(), storedOnPod(rig, place));
  }

  @Property(seed = SEED)
  void theNodeControllerLogsWhatItDropsOfTwoChecks(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll KubernetesVersion version) {
    NodeRig rig = nodeRig(place, version);
    rig.report(
        "web",
        "data",
        Map.of(
            "driver",
            VolumeHealthReport.of(faults.first()),
            "mount",
            VolumeHealthReport.of(faults.second())));
    rig.run(60);

    List<VolumeHealthCondition> stored = storedOnPod(rig, place);
    Faults.assertWorstStay(faults.all(), stored);
    List<VolumeHealthCondition> logged =
        faults.all().stream()
            .filter(fault -> rig.warnings.toString().contains(Faults.label(fault)))
            .toList();
    assertThat(logged).isEqualTo(Faults.lost(faults.all(), stored));
  }

  @Example
  void theNodeControllerLogsAStoredFaultThatItDrops() {
    NodeRig rig = nodeRig(HealthPlace.STATUS, KubernetesVersion.V1_37);
    rig.report("web", "data", Map.of("driver", Conditions.degraded("Stored")));
    rig.run(60);
    rig.restart();

    var sixteen = Conditions.degraded("ABCDEFGHIJKLMNOP".split(""));
    rig.report("web", "data", Map.of("driver", VolumeHealthReport.UNKNOWN, "mount", sixteen));

    assertThat(rig.warnings).singleElement().asString().endsWith("not written: [Degraded/Stored]");
  }

  @Property(seed = SEED)
  void theNodeControllerForStorage(
      @ForAll("storage") Two<StorageHealthCondition> faults,
      @ForAll KubernetesVersion version,
      @ForAll boolean restarts) {
    NodeRig rig = nodeRig(HealthPlace.STATUS, version);
    for (StorageHealthReport report : storageReports(faults)) {
      rig.controller.reportStorage("disk", report, rig.now);
      rig.run(60);
      if (restarts) {
        rig.restart();
      }
    }
    var node = CsiNode.parse(rig.api.nodeObjects.get(NodeRig.NODE).toString());
    Faults.assertWorstStay(faults.all(), node.storageHealthOf("disk").conditions());
  }

  /** A complete report, a partly unknown one with other faults, and a wholly unknown one. */
  private static List<VolumeHealthReport> volumeReports(Two<VolumeHealthCondition> faults) {
    var unknown = VolumeHealthReport.UNKNOWN;
    var partial =
        VolumeHealthReport.combine(List.of(VolumeHealthReport.of(faults.second()), unknown));
    return List.of(VolumeHealthReport.of(faults.first()), partial, unknown);
  }

  /** The counterpart of {@link #volumeReports} for storage. */
  private static List<StorageHealthReport> storageReports(Two<StorageHealthCondition> faults) {
    var unknown = StorageHealthReport.UNKNOWN;
    var partial =
        StorageHealthReport.combine(List.of(StorageHealthReport.of(faults.second()), unknown));
    return List.of(StorageHealthReport.of(faults.first()), partial, unknown);
  }

  private static NodeRig nodeRig(HealthPlace place, KubernetesVersion version) {
    var rig = new NodeRig();
    if (place == HealthPlace.STATUS) {
      rig.options.status(version);
    } else {
      rig.options.annotations();
    }
    rig.createPod("web");
    rig.api.createNodeObject(
        NodeRig.NODE, "{'kind': 'CSINode', 'spec': {'drivers': [{'name': 'disk'}]}}");
    rig.restart();
    return rig;
  }

  private static List<VolumeHealthCondition> storedOnPod(NodeRig rig, HealthPlace place) {
    Pod pod = rig.pod("web");
    var health = place == HealthPlace.STATUS ? pod.volumeHealth() : pod.annotatedHealth();
    return health.getOrDefault("data", VolumeHealthStatus.ABSENT).conditions();
  }
}

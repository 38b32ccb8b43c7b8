package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Faults.Two;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.Conditions;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.NodeControllerFixture;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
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
 * Each reported fault is stored, and stays while a check fails. A status holds at most 16
 * conditions. Only that limit displaces a fault, and then the worst ones stay.
 */
class NoFaultVanishesFromTheEngineTest {
  private static final String SEED = "1432";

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
  void theReconcilerKeepsTheFaultsOfAVolume(
      @ForAll("volume") Two<VolumeHealthCondition> faults, @ForAll KubernetesVersion version) {
    var stored = VolumeHealthStatus.ABSENT;
    for (VolumeHealthReport report : volumeReports(faults)) {
      stored = HealthReconciler.reconcile(stored, report, T0, version);
    }
    Faults.assertWorstStay(faults.all(), stored.conditions());
  }

  @Property(seed = SEED)
  void theReconcilerKeepsTheFaultsOfStorage(
      @ForAll("storage") Two<StorageHealthCondition> faults, @ForAll KubernetesVersion version) {
    var stored = StorageHealthStatus.ABSENT;
    for (StorageHealthReport report : storageReports(faults)) {
      stored = HealthReconciler.reconcile(stored, report, T0, version);
    }
    Faults.assertWorstStay(faults.all(), stored.conditions());
  }

  @Property(seed = SEED)
  void theWriterKeepsTheFaults(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll boolean isExplicit) {
    var pvc = new SinglePvc("u1");
    var writer = ClaimHealthWriter.forDriver(FakeApiServer.DRIVER);
    if (place == HealthPlace.ANNOTATION) {
      pvc.api.disableGate();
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
  void thePvcControllerKeepsTheFaults(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll boolean restarts) {
    var fixture = new ClaimControllerFixture("data");
    fixture.api.setGateEnabled(place != HealthPlace.ANNOTATION);
    fixture.options.annotations(true);
    fixture.restart();
    for (VolumeHealthReport report : volumeReports(faults)) {
      fixture.report("data", report);
      fixture.runSeconds(60);
      if (restarts) {
        fixture.restart();
      }
    }
    Faults.assertWorstStay(faults.all(), fixture.api.claim("data").healthIn(place).conditions());
  }

  @Property(seed = SEED)
  void thePvcControllerLogsWhatAReportHasDropped(
      @ForAll("volume") Two<VolumeHealthCondition> faults) {
    var fixture = new ClaimControllerFixture("data");
    fixture.report("data", VolumeHealthReport.of(faults.all()));
    fixture.runSeconds(60);

    Faults.assertWorstStay(faults.all(), fixture.stored("data").conditions());
    assertThat(fixture.warnings().toString().contains("only the worst 16"))
        .isEqualTo(faults.all().size() > 16);
  }

  @Property(seed = SEED)
  void theNodeControllerKeepsTheFaultsWhileACheckFails(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll KubernetesVersion version,
      @ForAll boolean restarts) {
    NodeControllerFixture fixture = nodeFixture(place, version);
    for (VolumeHealthReport report : volumeReports(faults)) {
      fixture.report("web", "data", Map.of("driver", report));
      fixture.runSeconds(60);
      if (restarts) {
        fixture.restart();
      }
    }
    Faults.assertWorstStay(faults.all(), fixture.stored("web", "data", place).conditions());
  }

  @Property(seed = SEED)
  void theNodeControllerLogsWhatItDropsOfTwoChecks(
      @ForAll("volume") Two<VolumeHealthCondition> faults,
      @ForAll("places") HealthPlace place,
      @ForAll KubernetesVersion version) {
    NodeControllerFixture fixture = nodeFixture(place, version);
    fixture.report(
        "web",
        "data",
        Map.of(
            "driver",
            VolumeHealthReport.of(faults.first()),
            "mount",
            VolumeHealthReport.of(faults.second())));
    fixture.runSeconds(60);

    List<VolumeHealthCondition> stored = fixture.stored("web", "data", place).conditions();
    Faults.assertWorstStay(faults.all(), stored);
    List<VolumeHealthCondition> logged =
        faults.all().stream()
            .filter(fault -> fixture.warnings().toString().contains(Faults.label(fault)))
            .toList();
    assertThat(logged).isEqualTo(Faults.lost(faults.all(), stored));
  }

  @Example
  void theNodeControllerLogsAStoredFaultThatItDrops() {
    NodeControllerFixture fixture = nodeFixture(HealthPlace.STATUS, KubernetesVersion.V1_37);
    fixture.report("web", "data", Map.of("driver", Conditions.degraded("Stored")));
    fixture.runSeconds(60);
    fixture.restart();

    var sixteen = Conditions.degraded("ABCDEFGHIJKLMNOP".split(""));
    fixture.report("web", "data", Map.of("driver", VolumeHealthReport.UNKNOWN, "mount", sixteen));

    assertThat(fixture.onlyWarning()).endsWith("not written: [Degraded/Stored]");
  }

  @Property(seed = SEED)
  void theNodeControllerKeepsTheFaultsOfStorage(
      @ForAll("storage") Two<StorageHealthCondition> faults,
      @ForAll KubernetesVersion version,
      @ForAll boolean restarts) {
    NodeControllerFixture fixture = nodeFixture(HealthPlace.STATUS, version);
    for (StorageHealthReport report : storageReports(faults)) {
      fixture.controller().reportStorage("disk", report, fixture.now());
      fixture.runSeconds(60);
      if (restarts) {
        fixture.restart();
      }
    }
    var node = CsiNode.parse(fixture.api.nodeObject(NodeControllerFixture.NODE).toString());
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

  private static NodeControllerFixture nodeFixture(HealthPlace place, KubernetesVersion version) {
    var fixture = new NodeControllerFixture();
    if (place == HealthPlace.STATUS) {
      fixture.options.status(version);
    } else {
      fixture.options.annotations();
    }
    fixture.createPod("web");
    fixture.createCsiNode(NodeControllerFixture.NODE);
    fixture.restart();
    return fixture;
  }
}

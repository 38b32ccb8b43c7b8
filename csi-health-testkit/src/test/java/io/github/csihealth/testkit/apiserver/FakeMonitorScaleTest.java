package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.CpuTime;
import io.github.csihealth.testkit.internal.VolumeObjects;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The calls of a {@link FakeMonitor} take no longer in a large cluster. */
class FakeMonitorScaleTest {
  private static final int REPETITIONS = 20;

  /** What the cluster has besides the PVC that the test reports on. */
  enum Others {
    HEALTHY_PVCS,
    UNHEALTHY_PVCS,
    /** The feature gate is disabled, so their faults are in annotations. */
    ANNOTATED_PVCS,
    PENDING_PVCS,
    NFS_VOLUMES,
    RELEASED_VOLUMES
  }

  @ParameterizedTest
  @EnumSource
  void otherObjectsCostNothing(Others others) {
    CpuTime.assertSimilar(timeOfCalls(others, 1), timeOfCalls(others, 1000));
  }

  private static Duration timeOfCalls(Others others, int count) {
    try (var server = InMemoryApiServer.start();
        var cluster = FakeCluster.on(server)) {
      server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol");
      for (int i = 0; i < count; i++) {
        create(server, others, "other-" + i);
      }
      server.setVolumeHealthEnabled(others != Others.ANNOTATED_PVCS);
      if (others == Others.UNHEALTHY_PVCS || others == Others.ANNOTATED_PVCS) {
        cluster.loseNode("node-a");
      }
      cluster.monitor(); // The first poll visits all objects.
      return CpuTime.of(
          REPETITIONS,
          i ->
              cluster
                  .monitor()
                  .report("shop", "data", INACCESSIBLE, "Offline")
                  .failCalls("shop", "data")
                  .kill()
                  .report("shop", "data", VolumeHealthReport.HEALTHY)
                  .restart());
    }
  }

  private static void create(InMemoryApiServer server, Others others, String name) {
    var objects = new VolumeObjects("shop", name, /* claimUid= */ name);
    var claim = objects.claim(name, "Bound", VolumeHealthStatus.ABSENT);
    var volume = objects.volume(name, FakeCluster.DRIVER, name, "Bound");
    FakeNodes.pin(volume, "node-a");
    switch (others) {
      case HEALTHY_PVCS, UNHEALTHY_PVCS, ANNOTATED_PVCS -> {
        server.create(claim.toString());
        server.create(volume.toString());
      }
      case PENDING_PVCS ->
          server.create(objects.claim("", "Pending", VolumeHealthStatus.ABSENT).toString());
      case NFS_VOLUMES -> {
        server.create(claim.toString());
        server.create(objects.volume(name, "", "", "Bound").toString());
      }
      case RELEASED_VOLUMES ->
          server.create(objects.volume(name, FakeCluster.DRIVER, name, "Released").toString());
    }
  }
}

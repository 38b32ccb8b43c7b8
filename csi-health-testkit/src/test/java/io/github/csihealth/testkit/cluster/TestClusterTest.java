package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.testkit.arbitraries.Distributions.requirePercent;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.TryTimeout;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.StatisticsReport;

@AddLifecycleHook(TryTimeout.class)
class TestClusterTest {

  @Property
  void theObjectsBelongTogether(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      assertThat(volume.claim().problems()).isEmpty();
      assertThat(volume.pod().problems()).isEmpty();
      assertThat(volume.volume().volumeHandle()).isEqualTo(volume.health().getVolumeId());
      assertThat(volume.pod().volumeHealth()).containsEntry("data", volume.claim().health());
      assertThat(volume.podJson()).contains("\"claimName\": \"" + volume.claim().name() + "\"");
      assertThat(cluster.nodes())
          .anyMatch(node -> volume.podJson().contains("\"" + node.csiNode().name() + "\""));
    }
    for (TestCluster.Node node : cluster.nodes()) {
      assertThat(node.csiNode().problems()).isEmpty();
      assertThat(node.csiNode().drivers()).hasSize(2).contains(cluster.driver());
    }
  }

  @Property(tries = 20)
  void theApiServerTakesTheObjects(@ForAll TestCluster cluster) {
    try (var server = InMemoryApiServer.start()) {
      cluster.objects().forEach(server::create);
      for (TestCluster.Volume volume : cluster.volumes()) {
        String name = volume.claim().name();
        String stored = server.get("persistentvolumeclaims", "shop", name).orElseThrow();
        assertThat(Claim.parse(stored).health()).isEqualTo(volume.claim().health());
      }
    }
  }

  @Property(tries = 1000, seed = "1")
  @StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
  void interestingCasesOccurOften(@ForAll TestCluster cluster) {
    TestCluster.Volume volume = cluster.volumes().get(0);
    boolean isBound = volume.volume().isBoundTo(volume.claim());
    boolean isOfDriver = volume.volume().driver().equals(cluster.driver());
    requirePercent(60, "bound to a volume of the driver", isBound && isOfDriver);
    requirePercent(5, "not bound", !isBound);
    requirePercent(3, "of another driver", !isOfDriver);

    VolumeHealthStatus stored = volume.claim().health();
    requirePercent(40, "unhealthy", !stored.conditions().isEmpty());
    VolumeHealthReport report = volume.report();
    requirePercent(
        3, "stored as unknown", stored.conditions().stream().anyMatch(c -> !c.isKnown()));
    requirePercent(10, "other objects", !cluster.others().isEmpty());
    requirePercent(5, "a report with problems", !report.problems().isEmpty());
    requirePercent(2, "a report without a known status", report.isUnknown());
    var next = new VolumeHealthStatus(report.faults(), null);
    for (HealthChange change : HealthChange.values()) {
      requirePercent(8, change.name(), HealthChange.between(stored, next) == change);
    }
  }

  @Property
  void toStringHasAHeaderAndAShortLineForEachVolumeAndNode(@ForAll TestCluster cluster) {
    assertThat(cluster.toString().lines())
        .hasSize(1 + cluster.volumes().size() + cluster.nodes().size())
        .allMatch(line -> line.length() < 400);
  }
}

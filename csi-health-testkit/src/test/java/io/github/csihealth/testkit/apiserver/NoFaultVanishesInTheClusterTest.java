package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.LoggedWarnings;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.cluster.ClusterHistory;
import io.github.csihealth.testkit.cluster.LiveCluster;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;

/** The monitor of a {@link FakeCluster} stores each fault that a test reports, or else throws. */
@AddLifecycleHook(TryTimeout.class)
class NoFaultVanishesInTheClusterTest {
  private static final int MAX_CONDITIONS = 16;

  enum Setup {
    NORMAL,
    /** It loses no fault: the monitor writes an annotation, which {@code health()} reads too. */
    DISABLED_FEATURE_GATE,
    /** The PVC has no PV. */
    MISSING_VOLUME
  }

  @Property(tries = 40, seed = "1")
  void aReportThrowsExactlyIfItsFaultsCannotBeStored(
      @ForAll KubernetesVersion version,
      @ForAll Setup setup,
      @ForAll("series") List<VolumeHealthReport> reports) {
    try (var server = InMemoryApiServer.start(version);
        var cluster = FakeCluster.on(server)) {
      BoundClaim bound = server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
      server.setVolumeHealthEnabled(setup != Setup.DISABLED_FEATURE_GATE);
      if (setup == Setup.MISSING_VOLUME) {
        server.delete("persistentvolumes", "", bound.volumeName());
      }
      for (VolumeHealthReport report : reports) {
        Throwable thrown = catchThrowable(() -> cluster.monitor().report("shop", "data", report));

        List<VolumeHealthCondition> stored = server.claim("shop", "data").health().conditions();
        var lost = new TreeSet<VolumeHealthCondition>(report.faults());
        stored.forEach(lost::remove);
        boolean areAllStored = lost.isEmpty();
        Statistics.collect(areAllStored);
        if (!areAllStored && setup == Setup.MISSING_VOLUME) {
          assertThat(thrown)
              .isInstanceOf(IllegalStateException.class)
              .hasMessageContainingAll("shop/data", lost.toString());
        } else {
          assertThat(thrown).isNull();
          // A partly unknown report keeps the old faults, which can fill the 16 places.
          assertThat(areAllStored || (report.isUnknown() && stored.size() == MAX_CONDITIONS))
              .isTrue();
        }
      }
    }
    // Some report must have lost a fault, or the property would test only one side.
    Statistics.coverage(areAllStored -> areAllStored.check(false).count(count -> count > 0));
  }

  /** A history disables the feature gate on purpose, so that is no reason for a warning. */
  @Property(tries = 20, seed = "1")
  void aHistoryLogsNoWarning(@ForAll ClusterHistory history, @ForAll boolean hasMonitor) {
    ClusterHistory prepared =
        hasMonitor ? history.after(/* preparation= */ LiveCluster::startMonitor) : history;
    // The first lambda starts an operator that does nothing, and the second checks nothing.
    Runnable playWithoutOperator = () -> prepared.play(cluster -> () -> {}, cluster -> {});
    assertThat(LoggedWarnings.during(playWithoutOperator)).isEmpty();
  }

  @Example
  void aFullStatusKeepsTheWorstFaultsAsWithARealMonitor() {
    try (var server = InMemoryApiServer.start();
        var cluster = FakeCluster.on(server)) {
      server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
      var lostBlocks =
          IntStream.range(0, MAX_CONDITIONS)
              .mapToObj(i -> new VolumeHealthCondition(DATA_LOSS, "Block" + i, ""))
              .toList();
      cluster.monitor().report("shop", "data", VolumeHealthReport.of(lostBlocks));
      // The stored faults fill all places. This report repeats one, and its new one does not fit.
      var partlyUnknown =
          VolumeHealthReport.combine(
              List.of(
                  VolumeHealthReport.of(lostBlocks.get(0), VolumeHealthCondition.abnormal("slow")),
                  VolumeHealthReport.UNKNOWN));

      cluster.monitor().report("shop", "data", partlyUnknown);

      assertThat(server.claim("shop", "data").health().conditions())
          .containsExactlyInAnyOrderElementsOf(lostBlocks);
    }
  }

  @Example
  void aKilledMonitorKeepsTheFaultForItsRestart() {
    try (var server = InMemoryApiServer.start();
        var cluster = FakeCluster.on(server)) {
      server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
      FakeMonitor monitor = cluster.monitor().kill();
      assertThat(LoggedWarnings.during(() -> monitor.report("shop", "data", DATA_LOSS, "Gone")))
          .isEmpty();
      monitor.restart();
      assertThat(server.claim("shop", "data").health().has(DATA_LOSS)).isTrue();
    }
  }

  @Provide
  Arbitrary<List<VolumeHealthReport>> series() {
    return HealthArbitraries.volumeReportSeries();
  }
}

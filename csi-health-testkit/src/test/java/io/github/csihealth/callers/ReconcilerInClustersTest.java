package io.github.csihealth.callers;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.cluster.TestCluster;
import io.github.csihealth.testkit.support.TryTimeout;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** {@link HealthReconciler} in random clusters. */
@AddLifecycleHook(TryTimeout.class)
class ReconcilerInClustersTest {
  @Property
  void theSameReportChangesNothingMore(@ForAll TestCluster cluster) {
    Instant later = cluster.now().plusSeconds(9);
    for (TestCluster.Volume volume : cluster.volumes()) {
      VolumeHealthReport report = volume.report();
      var next = HealthReconciler.reconcile(volume.claim().health(), report, cluster.now());
      assertThat(HealthReconciler.reconcile(next, report, later)).isSameAs(next);
    }
    for (TestCluster.Node node : cluster.nodes()) {
      StorageHealthReport report = node.report();
      for (StorageHealthStatus stored : node.csiNode().storageHealth().values()) {
        var next = HealthReconciler.reconcile(stored, report, cluster.now());
        assertThat(HealthReconciler.reconcile(next, report, later)).isSameAs(next);
      }
    }
  }

  /** A stored time stays if it is up to five minutes ahead, and times have whole seconds. */
  @Property
  void theTimeMovesWhenAConditionComesOrGoes(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      VolumeHealthStatus stored = volume.claim().health();
      var next = HealthReconciler.reconcile(stored, volume.report(), cluster.now());
      if (keys(next).equals(keys(stored))) {
        assertThat(next.lastTransitionTime()).isEqualTo(stored.lastTransitionTime());
      } else {
        assertThat(next.lastTransitionTime())
            .isBetween(cluster.now().minusSeconds(1), cluster.now().plus(Duration.ofMinutes(5)));
      }
    }
  }

  private static List<String> keys(VolumeHealthStatus status) {
    return status.conditions().stream().map(c -> c.status() + "/" + c.reason()).toList();
  }
}

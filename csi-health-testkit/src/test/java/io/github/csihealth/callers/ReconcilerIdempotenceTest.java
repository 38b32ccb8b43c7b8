package io.github.csihealth.callers;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.cluster.TestCluster;
import io.github.csihealth.testkit.support.TryTimeout;
import java.time.Instant;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** {@link HealthReconciler} in random clusters. */
@AddLifecycleHook(TryTimeout.class)
class ReconcilerIdempotenceTest {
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
}

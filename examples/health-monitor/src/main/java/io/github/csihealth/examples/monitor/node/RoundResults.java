package io.github.csihealth.examples.monitor.node;

import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.NodeHealthController;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Collects what one round checked and what it could not, for the log, the metrics and the Lease.
 */
final class RoundResults implements VolumeDiscovery.Listener {

  private static final Logger LOG = Loggers.forNodeAgent(VolumeChecks.class);

  private final NodeHealthController controller;
  private final LogThrottle reminder;
  private final List<NodeMetrics.Volume> monitored = new ArrayList<>();
  private final List<NodeMetrics.Volume> ofWaitingPods = new ArrayList<>();
  private final NodeReport.Builder report = new NodeReport.Builder();

  RoundResults(NodeHealthController controller, LogThrottle reminder) {
    this.controller = controller;
    this.reminder = reminder;
  }

  /**
   * Records a monitored volume. Call this once the controller has the volume's report.
   *
   * @param unknown why a check did not run
   */
  void checked(NodeMetrics.Volume volume, List<VolumeHealthCondition> unknown) {
    Pod pod = volume.pod();
    String name = volume.spec().name();
    monitored.add(volume);
    report.add(
        pod,
        name,
        Stream.concat(controller.health(pod.uid(), name).conditions().stream(), unknown.stream())
            .toList());
    for (VolumeHealthCondition cause : unknown) {
      if (reminder.isDue(cause.reason(), cause.message())) {
        LOG.warn(
            "cannot check volume {} of Pod {}/{}: {}",
            name,
            pod.namespace(),
            pod.name(),
            cause.message());
      }
    }
  }

  /** Records the conditions of a volume whose pod has no sandbox. The kubelet emits its Events. */
  void awaited(NodeMetrics.Volume volume) {
    ofWaitingPods.add(volume);
    report.add(volume.pod(), volume.spec().name(), volume.findings());
    String what =
        "volume %s of Pod %s/%s"
            .formatted(volume.spec().name(), volume.pod().namespace(), volume.pod().name());
    if (reminder.isDue(what + volume.findings().get(0).reason())) {
      LOG.info("{}, which waits to start, has {}", what, volume.findings());
    }
  }

  @Override
  public void onLookupFailed(Pod pod, Pod.Volume volume, List<VolumeHealthCondition> unknown) {
    checked(new NodeMetrics.Volume(pod, volume, volume.inlineDriver(), unknown), unknown);
  }

  @Override
  public void onExcluded(Pod pod, Pod.Volume volume, String flag) {
    report.add(
        pod,
        volume.name(),
        List.of(AgentReason.EXCLUDED.condition(VolumeHealthStatusType.UNKNOWN, flag)));
  }

  List<NodeMetrics.Volume> monitored() {
    return monitored;
  }

  List<NodeMetrics.Volume> ofWaitingPods() {
    return ofWaitingPods;
  }

  NodeReport report() {
    return report.build(controller.storageHealth());
  }
}

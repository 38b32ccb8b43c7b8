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
  private final List<NodeMetrics.Volume> unmounted = new ArrayList<>();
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
      if (reminder.isDue(cause.message())) {
        LOG.warn(
            "cannot check volume {} of Pod {}/{}: {}",
            name,
            pod.namespace(),
            pod.name(),
            cause.message());
      }
    }
  }

  /** Records a volume that keeps its pod from starting. The kubelet emits the Events for that. */
  void failedToMount(NodeMetrics.Volume volume) {
    unmounted.add(volume);
    report.add(volume.pod(), volume.spec().name(), volume.findings());
    String what =
        "volume %s of Pod %s/%s"
            .formatted(volume.spec().name(), volume.pod().namespace(), volume.pod().name());
    if (reminder.isDue(what)) {
      LOG.info("the kubelet has not mounted {}", what);
    }
  }

  @Override
  public void lookupFailed(Pod pod, Pod.Volume volume, List<VolumeHealthCondition> unknown) {
    checked(new NodeMetrics.Volume(pod, volume, volume.inlineDriver(), unknown), unknown);
  }

  @Override
  public void excluded(Pod pod, Pod.Volume volume, String flag) {
    report.add(
        pod,
        volume.name(),
        List.of(AgentReason.EXCLUDED.condition(VolumeHealthStatusType.UNKNOWN, flag)));
  }

  List<NodeMetrics.Volume> monitored() {
    return monitored;
  }

  List<NodeMetrics.Volume> unmounted() {
    return unmounted;
  }

  NodeReport report() {
    return report.build(controller.storageHealth());
  }
}

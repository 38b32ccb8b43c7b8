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
 * Collects which volumes the node agent could and could not check in one round of checks. The
 * results go to the log, the metrics, and the {@link NodeReport} in the agent's Lease.
 */
final class RoundResults implements VolumeDiscovery.Listener {

  /** Logs under the name of the class that runs the checks. */
  private static final Logger LOG = Loggers.forNodeAgent(VolumeChecks.class);

  private final NodeHealthController controller;
  private final LogThrottle logThrottle;
  private final List<NodeMetrics.Volume> monitored = new ArrayList<>();
  private final List<NodeMetrics.Volume> waiting = new ArrayList<>();
  private final NodeReport.Builder report = new NodeReport.Builder();

  RoundResults(NodeHealthController controller, LogThrottle logThrottle) {
    this.controller = controller;
    this.logThrottle = logThrottle;
  }

  /**
   * Records a monitored volume, whether or not its checks have run. Call this once the controller
   * has the volume's report.
   *
   * <p>The reasons why checks did not run are passed twice, because the metrics and the Lease can
   * differ. For example, a volume's metrics omit an unreachable driver, which has its own metric.
   *
   * @param volume the volume, with the reasons for the metrics as its extra conditions
   * @param unknownForLease the reasons for the Lease and the log; empty if all checks have run
   */
  void addMonitored(NodeMetrics.Volume volume, List<VolumeHealthCondition> unknownForLease) {
    Pod pod = volume.pod();
    String name = volume.spec().name();
    monitored.add(volume);
    List<VolumeHealthCondition> faults = controller.health(pod.uid(), name).conditions();
    report.add(pod, name, Stream.concat(faults.stream(), unknownForLease.stream()).toList());
    for (VolumeHealthCondition cause : unknownForLease) {
      if (logThrottle.tryAcquire(cause.reason(), cause.message())) {
        LOG.warn(
            "cannot check volume {} of Pod {}/{}: {}",
            name,
            pod.namespace(),
            pod.name(),
            cause.message());
      }
    }
  }

  /**
   * Records a volume that has at least one condition while its pod waits to start. It is logged,
   * but the Events about it are left to the kubelet.
   */
  void addWaiting(NodeMetrics.Volume volume) {
    waiting.add(volume);
    report.add(volume.pod(), volume.spec().name(), volume.extraConditions());
    String description =
        "volume %s of Pod %s/%s"
            .formatted(volume.spec().name(), volume.pod().namespace(), volume.pod().name());
    String firstReason = volume.extraConditions().get(0).reason();
    if (logThrottle.tryAcquire(description + firstReason)) {
      LOG.info("{}, which waits to start, has {}", description, volume.extraConditions());
    }
  }

  @Override
  public void onLookupFailed(Pod pod, Pod.Volume volume, List<VolumeHealthCondition> unknown) {
    // The metrics and the Lease show the same cause.
    var forMetrics = new NodeMetrics.Volume(pod, volume, volume.inlineDriver(), unknown);
    addMonitored(forMetrics, /* unknownForLease= */ unknown);
  }

  @Override
  public void onExcluded(Pod pod, Pod.Volume volume, String flag) {
    VolumeHealthCondition excluded =
        AgentReason.EXCLUDED.condition(VolumeHealthStatusType.UNKNOWN, /* message= */ flag);
    report.add(pod, volume.name(), List.of(excluded));
  }

  List<NodeMetrics.Volume> monitored() {
    return monitored;
  }

  List<NodeMetrics.Volume> waiting() {
    return waiting;
  }

  NodeReport report() {
    return report.build(controller.storageHealth());
  }
}

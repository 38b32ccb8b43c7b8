package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Channel;
import java.time.Duration;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Makes the per-volume calls to a controller plugin, and publishes each outcome as it arrives. It
 * runs one {@link GetCalls} per poll, and keeps the volumes' backoff from one poll to the next.
 */
final class ControllerGetCalls {

  private final Channel channel;
  private final Options options;
  private final Problems problems;
  private final ReportPublisher publisher;
  private final MissingVolumes missing;
  private final PollOrder<String> order = PollOrder.ofController();

  ControllerGetCalls(
      Channel channel,
      Options options,
      Problems problems,
      ReportPublisher publisher,
      MissingVolumes missing) {
    this.channel = channel;
    this.options = options;
    this.problems = problems;
    this.publisher = publisher;
    this.missing = missing;
  }

  /**
   * Calls the driver for both sets of volumes, and records which of them it found.
   *
   * @param volumes the volumes whose health is needed
   * @param audited the volumes that are called only to check that they exist; see {@link Audit}.
   *     The list already implies that they are healthy, so neither a healthy report nor a failure
   *     is published for them
   * @param spread the time over which the calls are spread
   */
  GetResults<String> callVolumes(
      ControllerFeatures driver, Set<String> volumes, Set<String> audited, Duration spread) {
    BiConsumer<String, VolumeHealthReport> onReport =
        (volume, report) -> {
          if (!audited.contains(volume) || !report.isHealthy()) {
            publisher.recordAndPublish(volume, report);
          }
        };
    Consumer<String> onFailure =
        volume -> {
          if (!audited.contains(volume)) {
            publisher.publishFailure(volume);
          }
        };
    VolumeRpc<String> rpc = driver.rpcs().volumeRpc(channel, options);
    GetResults<String> responses =
        new GetCalls<>(rpc, options, order, problems, onReport, onFailure)
            .callAll(Sets.union(volumes, audited), spread, /* isNormalLoad= */ !driver.canList());
    // Found volumes matter only for judging what a list omits.
    if (driver.canList()) {
      missing.recordFound(responses.reports().keySet(), driver);
    }
    return responses;
  }

  /** Forgets the outcomes of all earlier calls, which ends every volume's backoff. */
  void forgetEarlierCalls() {
    order.forgetAllVolumes();
  }
}

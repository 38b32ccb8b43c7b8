package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Channel;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Makes the per-volume calls to a controller plugin, and passes on each outcome as it arrives. It
 * runs one {@link GetCalls} per poll, and keeps the volumes' backoff from one poll to the next.
 */
final class ControllerGetCalls {

  private final Channel channel;
  private final Options options;
  private final Problems problems;
  private final HealthTracker tracker;
  private final PollOrder<String> order = PollOrder.ofController();

  ControllerGetCalls(Channel channel, Options options, Problems problems, HealthTracker tracker) {
    this.channel = channel;
    this.options = options;
    this.problems = problems;
    this.tracker = tracker;
  }

  /**
   * Calls the driver for both sets of volumes.
   *
   * @param volumes the volumes whose health is needed
   * @param audited the volumes that are called only to check that they exist; see {@link
   *     CentralAudit}. The list already implies that they are healthy, so neither a healthy report
   *     nor a failure is passed on for them
   * @param spread the time over which the calls are spread
   */
  GetResults<String> callVolumes(
      ControllerFeatures driver, Set<String> volumes, Set<String> audited, Duration spread) {
    return call(driver, volumes, audited, /* partialList= */ Map.of(), spread);
  }

  /**
   * Calls the driver for these volumes after a failed list. An unknown response is passed on with
   * the conditions that the list has for its volume, so that it equals the poll's final report.
   */
  GetResults<String> callAfterFailedList(
      ControllerFeatures driver, Set<String> volumes, ListResult failedList, Duration spread) {
    return call(driver, volumes, /* audited= */ Set.of(), failedList.reports(), spread);
  }

  private GetResults<String> call(
      ControllerFeatures driver,
      Set<String> volumes,
      Set<String> audited,
      Map<String, VolumeHealthReport> partialList,
      Duration spread) {
    BiConsumer<String, VolumeHealthReport> onReport =
        (volume, report) -> {
          boolean isImpliedByList = audited.contains(volume) && report.isHealthy();
          if (!isImpliedByList) {
            tracker.recordAndPublish(volume, report.after(partialList.get(volume)));
          }
        };
    Consumer<String> onFailure =
        volume -> {
          if (!audited.contains(volume)) {
            publishFailure(volume);
          }
        };
    VolumeRpc<String> rpc = driver.rpcs().volumeRpc(channel, options);
    // Without a list, a call per volume is the normal load. So each new volume gets its first call,
    // even if the poll has used up its budget for failed calls.
    boolean firstCallsIgnoreBudget = !driver.canList();
    return new GetCalls<>(rpc, options, order, problems, onReport, onFailure)
        .callAll(Sets.union(volumes, audited), spread, firstCallsIgnoreBudget);
  }

  /** Passes a volume whose call has failed to the user's {@code onFailure} callback. */
  private void publishFailure(String volume) {
    try {
      options.onFailure().accept(volume);
    } catch (RuntimeException e) {
      problems.add("onFailure", e, volume);
    }
  }

  /** Forgets the outcomes of all earlier calls, which ends every volume's backoff. */
  void forgetEarlierCalls() {
    order.forgetAllVolumes();
  }
}

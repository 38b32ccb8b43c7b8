package io.github.csihealth.csi.simulation;

import static com.google.common.base.Verify.verify;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.VirtualPollers;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a real poller through a scenario, and verifies after each poll what must always hold. A poll
 * <i>checks</i> a volume if its call for the volume succeeds, or if a successful list shows the
 * volume's health.
 */
final class PollerSimulation {
  /** A volume that waits this many minutes beyond {@link #measuredTo} counts as never checked. */
  private static final double MAX_WAIT = 500;

  /**
   * The last check of a volume that has had none. Any real check is later, since calls take time.
   */
  private static final double NEVER_CHECKED = 0;

  private final VirtualTime time = new VirtualTime();
  private final Scenario scenario;
  private final Host host;

  // The waits are measured for faults that begin between these minutes.
  private final double measuredFrom;
  private final double measuredTo;

  private final SimulatedDriver driver;
  private final HealthPoller controllerPoller;
  private final NodeHealthPoller nodePoller;

  /** The minute of the last check of each volume. */
  private final double[] lastChecks;

  private final List<Outcome.Poll> polls = new ArrayList<>();

  /** What the driver has seen in the current poll. The driver updates it with each call. */
  private SimulatedDriver.Traffic traffic;

  private double longestWait;

  PollerSimulation(Scenario scenario, double measuredFrom, double measuredTo) {
    this.scenario = scenario;
    this.measuredFrom = measuredFrom;
    this.measuredTo = measuredTo;
    host = scenario.host();
    lastChecks = new double[scenario.size()];
    driver = new SimulatedDriver(scenario, time);
    nodePoller = VirtualPollers.ofNode(driver, time).withMaxCalls(host.maxCalls);
    controllerPoller =
        VirtualPollers.ofController(driver, time)
            .withMaxCalls(host.maxCalls)
            .spreadOver(Duration.ofSeconds(Math.round(60 * host.perVolumeInterval)))
            .onReport((handle, report) -> recordCheckIfCalled(Integer.parseInt(handle)));
  }

  Outcome run() {
    while (time.minute() <= measuredTo || isAnyVolumeWaiting()) {
      double start = time.minute();
      boolean isFirstPoll = polls.isEmpty();
      verify(start < measuredTo + MAX_WAIT, "%s: a volume is never checked", scenario);
      traffic = driver.beginPoll();
      IntPredicate hasPvc = volume -> scenario.hasPvc(volume, start);
      if (scenario.isNode()) {
        pollNode(hasPvc);
      } else {
        pollController(hasPvc, isFirstPoll);
      }
      polls.add(
          new Outcome.Poll(
              start, traffic.calls, traffic.auditCalls, traffic.failures, traffic.hasListed));
      time.pass(pauseAfterPoll(start, isFirstPoll));
    }
    return new Outcome(scenario, longestWait, polls);
  }

  /** A copy of the pause of the runtime's {@code DriverSource}, which this module cannot use. */
  private double pauseAfterPoll(double start, boolean isFirstPoll) {
    if (!scenario.isNode() && controllerPoller.needsListInterval()) {
      return host.listInterval;
    }
    if (!scenario.isNode() && isFirstPoll) {
      return 0; // The first poll was not spread, and the first spread one follows at once.
    }
    return Math.max(0, start + host.perVolumeInterval - time.minute());
  }

  private void pollController(IntPredicate hasPvc, boolean isFirstPoll) {
    List<String> handles = scenario.handles(hasPvc);
    List<String> unhealthy =
        scenario.handles(
            hasPvc.and(volume ->
                scenario.isUnhealthyButUnlisted(volume) || SimulatedDriver.hasFault(volume)));
    Map<String, VolumeHealthReport> reports =
        isFirstPoll
            ? controllerPoller.pollNow(handles, unhealthy)
            : controllerPoller.poll(handles, unhealthy);
    for (String handle : handles) {
      int volume = Integer.parseInt(handle);
      // A list checks even the volumes that it omits, unless they have a stored fault.
      boolean isCheckedByList = traffic.hasListed && !scenario.isUnhealthyButUnlisted(volume);
      if (isCheckedByList) {
        recordCheck(volume);
      }
      boolean isChecked = isCheckedByList || traffic.hasSucceeded(volume);
      verifyResult(volume, isChecked, controllerPoller.isConfirmed(handle), reports.get(handle));
    }
  }

  private void pollNode(IntPredicate hasPvc) {
    List<NodeHealthPoller.Volume> mounts =
        scenario.handles(hasPvc).stream()
            .map(handle -> new NodeHealthPoller.Volume(handle, "/" + handle, /* stagingPath= */ ""))
            .toList();
    var reports = nodePoller.poll(mounts).volumes();
    for (NodeHealthPoller.Volume mount : mounts) {
      int volume = Integer.parseInt(mount.id());
      boolean isChecked = traffic.hasSucceeded(volume);
      boolean isConfirmed = reports.containsKey(mount); // A node's poll repeats no earlier report.
      verifyResult(volume, isChecked, isConfirmed, reports.get(mount));
    }
    traffic.succeededVolumes().forEach(this::recordCheck);
  }

  /**
   * Verifies that the poller confirms a volume exactly if this poll has checked it. If the report
   * is healthy, the volume must have no fault, and this poll or an earlier one must have checked
   * it.
   */
  private void verifyResult(
      int volume, boolean isChecked, boolean isConfirmed, @Nullable VolumeHealthReport report) {
    verify(isConfirmed == isChecked, "%s: volume %s has the wrong confirmation", scenario, volume);
    if (report != null && report.isHealthy()) {
      boolean wasEverChecked = isChecked || lastChecks[volume] != NEVER_CHECKED;
      verify(
          wasEverChecked && !SimulatedDriver.hasFault(volume),
          "%s: volume %s is reported healthy, but was never checked or has a fault",
          scenario,
          volume);
    }
  }

  /** A report is no check if the poller only repeats it, as it does after a failed list. */
  private void recordCheckIfCalled(int volume) {
    if (traffic.hasSucceeded(volume)) {
      recordCheck(volume);
    }
  }

  /**
   * Records a check, and the wait that it ends: at worst, a fault began just after the last check.
   */
  private void recordCheck(int volume) {
    if (isWaiting(volume)) {
      longestWait =
          Math.max(longestWait, time.minute() - Math.max(measuredFrom, lastChecks[volume]));
    }
    lastChecks[volume] = time.minute();
  }

  private boolean isAnyVolumeWaiting() {
    return IntStream.range(0, scenario.size()).anyMatch(this::isWaiting);
  }

  /** A watched volume waits until its first check after {@link #measuredTo}. */
  private boolean isWaiting(int volume) {
    return scenario.isWatched(volume) && lastChecks[volume] <= measuredTo;
  }
}

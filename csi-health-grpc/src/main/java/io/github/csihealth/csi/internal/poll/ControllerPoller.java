package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Polls a controller plugin, and keeps the outcome of the last poll. The public {@code
 * HealthPoller} documents the behavior.
 *
 * <p>Each poll begins by fetching the driver's capabilities. {@link PollStrategy} then makes the
 * health calls, and {@link HealthTracker} and {@link MissingVolumes} keep what they prove.
 */
public final class ControllerPoller {

  private final Channel channel;
  private final Options options;
  private final Problems problems = new Problems();
  private final MissingVolumes missing = new MissingVolumes();
  private final HealthTracker tracker;
  private final PollStrategy strategy;

  // The outcome of the last poll. Only poll() sets these fields.
  private Predicate<String> confirmedByLastPoll = volume -> false;
  private boolean lastPollNeedsListInterval;
  private Problems.Summary problemsOfLastPoll = Problems.Summary.NONE;

  public ControllerPoller(Channel channel, Options options) {
    this.channel = channel;
    this.options = options;
    this.tracker = new HealthTracker(missing, options.onReport(), problems);
    var listCalls = new ListCalls(ControllerGrpc.newBlockingStub(channel), options);
    var getCalls = new ControllerGetCalls(channel, options, problems, tracker);
    var followUp =
        new ListFollowUp(
            getCalls,
            new CentralAudit(options.auditSize()),
            new CautiousAudit(channel, options, problems, tracker));
    this.strategy = new PollStrategy(listCalls, getCalls, followUp, missing, tracker, problems);
  }

  /** Polls once, and returns the reports that are certain. */
  public Map<String, VolumeHealthReport> poll(
      Collection<String> volumes, Collection<String> unhealthy, Duration spread) {
    confirmedByLastPoll = volume -> false; // A poll that throws confirms nothing.
    try {
      PollResult result = pollDriver(volumes, unhealthy, spread);
      confirmedByLastPoll = result::isConfirmed;
      lastPollNeedsListInterval = result.needsListInterval();
      return result.reports();
    } finally {
      problemsOfLastPoll = problems.summarizeAndClear();
    }
  }

  public boolean isConfirmed(String volume) {
    return confirmedByLastPoll.test(volume);
  }

  public Set<String> missingVolumes() {
    return missing.provenMissing();
  }

  public Problems.Summary problemsOfLastPoll() {
    return problemsOfLastPoll;
  }

  /**
   * Returns whether the caller should wait for its whole <i>list interval</i> before the next poll.
   * That is the time that the caller chooses to leave between two lists.
   */
  public boolean needsListInterval() {
    return lastPollNeedsListInterval;
  }

  private PollResult pollDriver(
      Collection<String> volumes, Collection<String> unhealthy, Duration spread) {
    Set<Integer> capabilities;
    try {
      capabilities = Capabilities.fetchFromController(channel, options.deadline());
    } catch (StatusRuntimeException e) {
      problems.add("ControllerGetCapabilities", e.getStatus());
      // This poll has learned nothing about lists, so the caller keeps its interval.
      return PollResult.confirmingNothing(
          tracker.endWithoutCapabilities(), lastPollNeedsListInterval);
    }
    ControllerFeatures driver = ControllerFeatures.of(capabilities, options.isCentral());
    if (!driver.hasUsableHealthRpc()) {
      return rejectDriver(driver);
    }
    return strategy.run(
        Poll.of(driver, volumes, unhealthy, spread, /* followsPause= */ lastPollNeedsListInterval));
  }

  /**
   * Ends the poll of a driver that cannot be polled. As for a working driver, the caller waits for
   * its list interval only if the driver advertises a list.
   */
  private PollResult rejectDriver(ControllerFeatures driver) {
    if (driver.canList()) {
      problems.add(
          "the driver offers LIST_VOLUME_HEALTH without GET_VOLUME_HEALTH, which the CSI"
              + " specification forbids");
    } else {
      problems.add("the driver does not offer GET_VOLUME_HEALTH");
    }
    return PollResult.confirmingNothing(
        /* reports= */ ImmutableMap.of(), /* needsListInterval= */ driver.canList());
  }
}

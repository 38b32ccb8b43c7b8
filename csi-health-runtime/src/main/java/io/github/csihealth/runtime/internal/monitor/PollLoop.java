package io.github.csihealth.runtime.internal.monitor;

import com.google.common.collect.Sets;
import io.github.csihealth.runtime.MonitorException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Polls the source again and again, and publishes each result. Only the term's thread runs it. */
final class PollLoop {
  private final Settings settings;
  private final Source.Poller poller;
  private final PollContext context;
  private final MetricStore metrics;
  private final PollLog pollLog;
  private final MissedPolls missedPolls = new MissedPolls();

  private boolean hasPolled;
  private volatile boolean hasCheckedNoVolume;

  PollLoop(Settings settings, Source.Poller poller, PollContext context, MetricStore metrics) {
    this.settings = settings;
    this.poller = poller;
    this.context = context;
    this.metrics = metrics;
    pollLog = new PollLog(settings.log());
  }

  /** Polls until the thread is interrupted. */
  void run() throws MonitorException, InterruptedException {
    try (var _ = context.beginTask()) {
      while (true) {
        context.reportProgress();
        Duration pause = pollOnce();
        context.reportProgress();
        Thread.sleep(Math.max(0, pause.toMillis()));
      }
    }
  }

  /** Whether the last poll had volumes, and learned nothing about any. Any thread may call this. */
  boolean hasCheckedNoVolume() {
    return hasCheckedNoVolume;
  }

  /** Polls all volumes, and returns the pause until the next poll. */
  private Duration pollOnce() throws MonitorException, InterruptedException {
    Instant start = Instant.now();
    List<String> handles = context.volumes();
    Source.Poll poll;
    try {
      poll = poller.poll(handles);
    } catch (RuntimeException e) {
      var problem = Source.Problem.of(e);
      poll = Source.Poll.of(Map.of(), Optional.of(problem), settings.interval());
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    context.endPoll(poll.isConfirmed(), start);
    publishOutcome(poll, handles);
    return poll.pause();
  }

  /** Shows the result of a poll in the metrics and the log. */
  private void publishOutcome(Source.Poll poll, List<String> handles) {
    List<String> unchecked = handles.stream().filter(poll::leftUnchecked).toList();
    hasCheckedNoVolume = !handles.isEmpty() && unchecked.size() == handles.size();
    missedPolls.record(unchecked);
    Set<String> overdue = missedPolls.overdue();
    metrics.setUncheckedVolumes(overdue.size());
    if (poll.hasReportedHealth()) {
      metrics.countPoll();
    }
    metrics.notifySeriesListeners();

    if (!hasPolled) {
      hasPolled = true;
      pollLog.logStart(settings.driver(), context.monitoredClaims(), poll.interval());
    }
    if (poll.problem().isPresent()) {
      pollLog.logFailure(poll, unchecked.size(), handles.size());
    } else {
      // Log only the volumes with an unknown report. OmittedVolumes logs those without any.
      pollLog.logSuccess(Sets.intersection(overdue, poll.reports().keySet()), handles.size());
    }
  }
}

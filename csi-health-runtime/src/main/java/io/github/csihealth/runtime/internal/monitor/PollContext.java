package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.internal.client.DispatchLoop;
import io.github.csihealth.runtime.internal.supervision.LoopTask;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Connects the polls of a term to its controller, its dispatcher and its supervised task. All that
 * a poll reads from the controller or reports to it goes through this class, which is thread-safe.
 */
final class PollContext {
  private final Settings settings;
  private final ClaimHealthController controller;
  private final DispatchLoop dispatcher;
  private final LoopTask task;

  PollContext(Settings settings, ClaimHealthController controller, DispatchLoop dispatcher) {
    this.settings = settings;
    this.controller = controller;
    this.dispatcher = dispatcher;
    task = new LoopTask(settings.supervisor(), "the poll loop");
  }

  /** Begins the supervision of the poll loop, which must close the result when it ends. */
  Supervisor.Task beginTask() {
    return task.begin();
  }

  /**
   * Tells the supervisor that polling is not stalled. The next sign of progress may take an
   * interval plus a timeout, because the calls for single volumes are spread over the interval.
   */
  void reportProgress() {
    task.expectProgressWithin(settings.source().longestInterval(settings).plus(settings.timeout()));
  }

  /** Returns the handles of the volumes to poll. */
  List<String> volumes() {
    return controller.volumes();
  }

  List<String> unhealthyVolumes() {
    return controller.unhealthyVolumes();
  }

  long monitoredClaims() {
    return controller.snapshot().monitoredClaims();
  }

  /** Passes on one report while its poll is still running, so that it is written at once. */
  void report(String handle, VolumeHealthReport report) {
    controller.report(handle, report, Instant.now());
    dispatcher.wake();
  }

  /** Passes on the failure of a volume's call while its poll is still running. */
  void reportFailure(String handle) {
    reportProgress();
    controller.reportFailure(handle, Instant.now());
    dispatcher.wake();
  }

  /** Passes on the reports of a whole poll, which replace those of the last poll. */
  void reportAll(Map<String, VolumeHealthReport> reports) {
    controller.report(reports, Instant.now());
    dispatcher.wake();
  }

  /** Passes on the volumes that are deleted on the backend. */
  void reportMissing(Set<String> handles) {
    controller.reportMissing(handles, Instant.now());
    dispatcher.wake();
  }

  /** Tells the controller for which volumes the source has responded since the poll's start. */
  void endPoll(Predicate<String> isConfirmed, Instant start) {
    controller.confirm(isConfirmed, start, Instant.now());
    dispatcher.wake();
  }
}

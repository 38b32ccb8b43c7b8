package io.github.csihealth.runtime;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One term as leader, or the whole run of a monitor without an election. It connects a {@link
 * ClaimHealthController}, which makes all decisions, to the source and the API server.
 */
final class Term implements AutoCloseable {
  private static final Duration WATCH_GRACE = Duration.ofMinutes(1);
  private static final Duration STUCK = Duration.ofHours(1);

  final ClaimHealthController controller;

  private final Settings settings;
  private final MetricStore metrics;
  private final Dispatcher dispatcher;
  private final Source.Poller poller;
  private final Informer volumes;
  private final Informer claims;

  /** When a poll began or got its last report, by {@link System#nanoTime}; null between polls. */
  private volatile @Nullable Long lastSign;

  private volatile boolean hasListed;

  /**
   * A term that does nothing yet.
   *
   * @param mayWrite checked before each request
   */
  Term(
      Settings settings,
      ClaimHealthController controller,
      MetricStore metrics,
      BooleanSupplier mayWrite) {
    this.settings = settings;
    this.controller = controller;
    this.metrics = metrics;
    dispatcher = new Dispatcher(controller, settings.api(), mayWrite, settings.log());
    volumes =
        Informer.builder(settings.api(), ApiCaller.VOLUMES)
            .log(settings.log())
            .onChange(dispatcher.waking(this::observeVolume))
            .onDelete(dispatcher.waking(id -> forgetVolume(id.name())))
            .build();
    claims =
        Informer.builder(settings.api(), ApiCaller.CLAIMS)
            .log(settings.log())
            .labelSelector(settings.claimSelector())
            .onChange(dispatcher.waking(json -> controller.observe(Claim.fromTree(json))))
            .onDelete(dispatcher.waking(id -> controller.forgetClaim(id.uid())))
            .build();
    poller = settings.source().newPoller(settings, this, metrics);
  }

  private void observeVolume(JsonNode json) {
    var volume = PersistentVolume.fromTree(json);
    poller.observeVolume(volume, json);
    controller.observe(volume);
  }

  private void forgetVolume(String name) {
    controller.forgetVolume(name);
    poller.forgetVolume(name);
  }

  /** Lists the PVs, PVCs and earlier Events, and then polls until the thread is interrupted. */
  void run() throws MonitorException, InterruptedException {
    if (!settings.claimSelector().isEmpty()) {
      settings
          .log()
          .info("health that is stored on PVCs outside of the selector is not maintained");
    }
    try {
      volumes.start();
      claims.start();
    } catch (ApiException e) {
      throw MonitorException.of(settings.api(), e);
    }
    dispatcher.start();
    while (!controller.isReadyToPoll()) {
      Thread.sleep(10);
    }
    hasListed = true;
    while (true) {
      Thread.sleep(Math.max(0, poll().toMillis()));
    }
  }

  /** Returns the pause until the next poll. */
  private Duration poll() throws MonitorException, InterruptedException {
    lastSign = System.nanoTime();
    Instant start = Instant.now();
    Source.Poll poll;
    try {
      poll = poller.poll();
    } catch (RuntimeException e) {
      settings.log().error("a poll failed unexpectedly", e);
      poll = new Source.Poll(volume -> false, false, Optional.empty(), settings.interval());
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    controller.confirm(poll.isConfirmed(), start, Instant.now());
    dispatcher.wake();
    lastSign = null;
    if (poll.isCounted()) {
      metrics.polled();
    }
    metrics.seriesChanged();
    poll.problem()
        .map(problem -> "health poll failed; keeping the last known status: " + problem)
        .ifPresent(settings.log()::warnRarely);
    return poll.pause();
  }

  /** Takes a report from a poll that is still running. */
  void report(String volume, VolumeHealthReport report) {
    lastSign = System.nanoTime();
    controller.report(volume, report, Instant.now());
    dispatcher.wake();
  }

  void reportFailure(String volume) {
    controller.reportFailure(volume, Instant.now());
    dispatcher.wake();
  }

  ProbeResult readiness() {
    if (!hasListed) {
      return ProbeResult.failing("waiting for the initial list of PVCs and PVs");
    }
    return isWatched(WATCH_GRACE)
        ? ProbeResult.OK
        : ProbeResult.failing("waiting to re-establish the watches of PVCs and PVs");
  }

  ProbeResult liveness() {
    // Between two calls for single volumes, there may be almost the whole interval.
    return isSilentFor(STUCK.plus(settings.source().longestInterval(settings))) || !isWatched(STUCK)
        ? ProbeResult.failing("the driver or the API server has not responded for an hour")
        : ProbeResult.OK;
  }

  private boolean isWatched(Duration grace) {
    return volumes.isWatched(grace) && claims.isWatched(grace);
  }

  /** Whether a poll has been waiting for a report for longer than this. */
  boolean isSilentFor(Duration time) {
    Long last = lastSign;
    return last != null && Duration.ofNanos(System.nanoTime() - last).compareTo(time) > 0;
  }

  /** Waits for the requests in flight, and sends no more. */
  @Override
  public void close() {
    volumes.close();
    claims.close();
    dispatcher.close();
    controller.withdrawHeartbeat().ifPresent(dispatcher::sendLast); // Otherwise it expires.
    ControllerSnapshot last = controller.snapshot();
    settings
        .log()
        .info(
            "leaving %d unhealthy PVCs, %d pending writes and %d pending Events; health is not maintained until a monitor takes over"
                .formatted(
                    last.unhealthyClaims().size(), last.pendingWrites(), last.pendingEvents()));
  }
}

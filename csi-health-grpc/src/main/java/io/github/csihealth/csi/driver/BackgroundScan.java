package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Ticker;
import com.google.common.collect.Iterables;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.causes.Causes;
import io.grpc.Context;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Calls the {@link HealthService#list} source again and again, and serves its latest result until
 * that reaches the maximum age. Between two scans it holds no thread, only a timer.
 *
 * <p>Instances are thread-safe.
 */
final class BackgroundScan {
  /** Scans stop if no RPC has needed them for this long, as after the server has stopped. */
  private static final Duration MAX_IDLE_TIME = Duration.ofHours(1);

  /** Without a current scan, at most this many volumes are looked up in each window. */
  private static final int MAX_VOLUMES_PER_WINDOW = 100;

  private static final Duration WINDOW = Duration.ofMinutes(1);

  private final Supplier<CompletableFuture<Scan>> source;
  private final LatestLookups lookups;
  private final ListedFindings listed;
  private final SourceThreads threads;
  private final Ticker ticker;
  private final Duration timeout;
  private final Duration maxAge;
  private final ProblemLog log = new ProblemLog("scanInBackground");

  /** Whether a scan is running, or the timer for the next one is set. */
  @GuardedBy("this")
  private boolean isActive;

  @GuardedBy("this")
  private long lastUseNanos;

  /** The RPCs that wait for the running scan; null between scans. */
  @GuardedBy("this")
  private @Nullable List<CompletableFuture<Boolean>> waiters;

  /** The scans that were younger than the maximum age when the last one ended, the latest first. */
  @GuardedBy("this")
  private List<Scan> scans = List.of();

  @GuardedBy("this")
  private final ScanPauses pauses;

  @GuardedBy("this")
  private String lastOutcome = "the first scan has not ended yet";

  @GuardedBy("this")
  private final Set<String> volumesInWindow = new HashSet<>();

  @GuardedBy("this")
  private long windowStartNanos;

  /**
   * Creates an instance that does not scan yet.
   *
   * @param source starts a scan on other threads
   * @param pipelines has the timers, the clock and the timeout of the RPCs
   */
  BackgroundScan(
      Supplier<CompletableFuture<Scan>> source,
      LatestLookups lookups,
      ListedFindings listed,
      SourcePipelines pipelines,
      Duration maxAge) {
    this.source = source;
    this.lookups = lookups;
    this.listed = listed;
    this.threads = pipelines.threads();
    this.ticker = pipelines.ticker();
    this.timeout = pipelines.timeout();
    this.maxAge = maxAge;
    this.pauses = new ScanPauses(maxAge);
    this.windowStartNanos = ticker.read();
  }

  /** Starts the scans, unless they are running, and postpones their stop. */
  void keepRunning() {
    synchronized (this) {
      lastUseNanos = ticker.read();
      if (isActive) {
        return;
      }
      isActive = true;
    }
    scanOrStop();
  }

  private void scanOrStop() {
    synchronized (this) {
      if (threads.isShutDown() || hasPassed(MAX_IDLE_TIME, lastUseNanos)) {
        isActive = false;
        lastOutcome =
            "the scans have stopped, because they were idle or the executor was shut down";
        return;
      }
      waiters = new ArrayList<>();
    }
    // The scans serve all RPCs, so they must not run in the context of the one that starts them.
    Context.ROOT.run(() -> {
      var _ = source.get().whenComplete(this::endScan);
    });
  }

  private void endScan(@Nullable Scan scan, @Nullable Throwable error) {
    Duration pauseTime = choosePause(scan, error);
    List<CompletableFuture<Boolean>> waiting = recordOutcome(scan, error);
    var pause = new CompletableFuture<Void>();
    threads.failAfter(pause, pauseTime);
    var _ = pause.whenComplete((result, timeIsUp) -> scanOrStop());
    waiting.forEach(waiter -> waiter.complete(true));
  }

  private synchronized Duration choosePause(@Nullable Scan scan, @Nullable Throwable error) {
    if (scan != null) {
      return pauses.afterScan(scan, ageOf(scan));
    }
    return pauses.afterFailure(Causes.statusOf(requireNonNull(error)).getCode());
  }

  /** Records how a scan has ended, and returns the RPCs that have waited for it. */
  private synchronized List<CompletableFuture<Boolean>> recordOutcome(
      @Nullable Scan scan, @Nullable Throwable error) {
    if (scan != null) {
      scans = Stream.concat(Stream.of(scan), currentScans().stream()).toList();
      lookups.forgetReplacedBy(scan);
      Duration time = ageOf(scan);
      lastOutcome = "the last scan took " + time;
      logIfTooSlow(time);
    } else if (error != null) {
      Status status = Causes.statusOf(error);
      lastOutcome =
          "the last scan failed with " + status.getCode() + ": " + status.getDescription();
    }
    List<CompletableFuture<Boolean>> waiting = waiters == null ? List.of() : waiters;
    waiters = null;
    return waiting;
  }

  /** Logs if a result can reach the maximum age before equally slow scans replace it. */
  private void logIfTooSlow(Duration time) {
    if (time.multipliedBy(ScanPauses.SCANS_PER_MAX_AGE).compareTo(maxAge) <= 0) {
      log.clear(ProblemLog.NO_VOLUME);
      return;
    }
    log.report(
        ProblemLog.NO_VOLUME,
        /* key= */ "slow",
        "a scan took %s, so lists can fail at times. Raise the maximum age from %s to at least three times that"
            .formatted(time, maxAge));
  }

  /** Returns the current scan. Without one, it waits for a running scan, for one timeout. */
  CompletableFuture<Listing> list(HealthRequest request) {
    if (!request.secrets().isEmpty()) {
      String problem =
          "the list request has secrets, which a background scan cannot use. Give the driver its own credentials and send no secrets, or do not call scanInBackground()";
      log.report(ProblemLog.NO_VOLUME, /* key= */ problem, /* text= */ problem);
      return CompletableFuture.failedFuture(
          Status.FAILED_PRECONDITION.withDescription(problem).asRuntimeException());
    }
    keepRunning();
    return awaitScan().handle((result, timeIsUp) -> listCurrentScan());
  }

  private synchronized CompletableFuture<Boolean> awaitScan() {
    if (currentScan() != null || waiters == null) {
      return CompletableFuture.completedFuture(true);
    }
    var waiter = new CompletableFuture<Boolean>();
    waiters.removeIf(CompletableFuture::isDone);
    waiters.add(waiter);
    threads.failAfter(waiter, timeout);
    return waiter;
  }

  private synchronized Listing listCurrentScan() {
    List<Scan> current = currentScans();
    if (current.isEmpty()) {
      throw Status.UNAVAILABLE.withDescription(whyNoScan()).asRuntimeException();
    }
    var reports = lookups.applyTo(current.getFirst(), current.subList(1, current.size()));
    long startNanos = current.getFirst().startNanos();
    return new Listing(listed.recordList(reports, startNanos), () -> hasPassed(maxAge, startNanos));
  }

  /**
   * Returns whether the current scan answers a request for one volume, which it does only for a
   * healthy volume. Otherwise the volume must be looked up.
   *
   * @throws io.grpc.StatusRuntimeException if there is no current scan, and too many volumes have
   *     been looked up. A caller whose lists fail requests every volume, which is the load that the
   *     scans are meant to prevent
   */
  synchronized boolean isHealthyOrAdmitLookup(HealthRequest request) {
    Scan scan = currentScan();
    if (scan != null) {
      // Secrets can select another account than the scan's.
      return request.secrets().isEmpty() && lookups.isHealthyIn(scan, request.volumeId());
    }
    if (hasPassed(WINDOW, windowStartNanos)) {
      windowStartNanos = ticker.read();
      volumesInWindow.clear();
    }
    if (volumesInWindow.size() < MAX_VOLUMES_PER_WINDOW) {
      volumesInWindow.add(request.volumeId());
    }
    if (!volumesInWindow.contains(request.volumeId())) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              "only %s volumes a minute are looked up while %s"
                  .formatted(MAX_VOLUMES_PER_WINDOW, whyNoScan()))
          .asRuntimeException();
    }
    return false;
  }

  @GuardedBy("this")
  private @Nullable Scan currentScan() {
    return Iterables.getFirst(currentScans(), null);
  }

  @GuardedBy("this")
  private List<Scan> currentScans() {
    return scans.stream().filter(scan -> !hasPassed(maxAge, scan.startNanos())).toList();
  }

  private Duration ageOf(Scan scan) {
    return Duration.ofNanos(ticker.read() - scan.startNanos());
  }

  @GuardedBy("this")
  private String whyNoScan() {
    return "no scan is younger than the maximum age of " + maxAge + "; " + lastOutcome;
  }

  private boolean hasPassed(Duration time, long startNanos) {
    return Duration.ofNanos(ticker.read() - startNanos).compareTo(time) >= 0;
  }
}

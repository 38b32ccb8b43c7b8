package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Connects each kind of {@link HealthSource} to the steps that prepare its results for a response:
 * redacting secrets, repeating earlier conditions while a check fails, and converting to CSI
 * messages.
 *
 * <p>The steps remember conditions for later calls, so they are skipped for a call that has timed
 * out. They run on the threads of the calls, concurrently for different requests.
 *
 * @param threads runs the calls
 * @param backgroundThreads runs the calls that no RPC has started
 */
record SourcePipelines(
    SourceThreads threads, SourceThreads backgroundThreads, Ticker ticker, Duration timeout) {

  /** The advice for the author of a source for one volume that returns null. */
  static final String VOLUME_ADVICE =
      "return Optional.empty() for a volume that the driver does not know, and throw if the check failed";

  /** The only key of the storage source, which has one report for all backends. */
  private static final String STORAGE_KEY = "";

  /**
   * Identifies a volume whose conditions are remembered. On a node, each publish path counts
   * separately.
   */
  record VolumeKey(String volumeId, String publishPath) {}

  /**
   * The running lookups that follow a call of the list source.
   *
   * @param waiting ends the wait for the lookups when it completes in any way
   */
  private record Lookups<T>(CompletableFuture<?> waiting, CompletableFuture<T> result) {}

  /** Receives the redacted report of a call for one volume, or empty if it does not exist. */
  interface VolumeListener {
    void accept(String volumeId, Optional<VolumeHealthReport> report, long startNanos);
  }

  /** The steps that follow a call of a source, which has begun at {@code startNanos}. */
  private interface Steps<R, T> {
    T apply(HealthRequest request, R result, long startNanos);
  }

  /** Returns pipelines whose calls run on the background threads, with this timeout. */
  SourcePipelines inBackground(Duration timeout) {
    return new SourcePipelines(backgroundThreads, backgroundThreads, ticker, timeout);
  }

  /** Returns the calls of {@link HealthService#volumes}. */
  SourceCalls<Optional<VolumeFindings>> forControllerVolumes(
      HealthSource<Optional<VolumeHealthReport>> source,
      LastFindings<VolumeKey, VolumeHealthReport> lastFindings,
      VolumeListener onResult) {
    return forVolumes("volumes", source, lastFindings, onResult);
  }

  /** Returns the calls that look up a few created volumes, and return whether one was found. */
  SourceCalls<Boolean> forSamples(HealthSource<Boolean> findsAnyVolume) {
    return connect("volumes", findsAnyVolume, VOLUME_ADVICE, (_, isFound, _) -> isFound);
  }

  /** Returns the calls of {@link HealthService#nodeVolumes}. */
  SourceCalls<Optional<VolumeFindings>> forNodeVolumes(
      HealthSource<Optional<VolumeHealthReport>> source) {
    return forVolumes(
        "nodeVolumes",
        source,
        new LastFindings<>(VolumeHealthReport::after),
        /* onResult= */ (volumeId, report, start) -> {});
  }

  /**
   * Returns the calls of a source for single volumes. Their result is empty if the volume does not
   * exist.
   */
  private SourceCalls<Optional<VolumeFindings>> forVolumes(
      String name,
      HealthSource<Optional<VolumeHealthReport>> source,
      LastFindings<VolumeKey, VolumeHealthReport> lastFindings,
      VolumeListener onResult) {
    var log = new ProblemLog(name);
    return connect(
        name,
        source,
        VOLUME_ADVICE,
        (request, report, startNanos) -> {
          String volumeId = request.volumeId();
          var key = new VolumeKey(volumeId, request.volumePublishPath());
          if (report.isEmpty()) {
            lastFindings.forget(key);
            onResult.accept(volumeId, Optional.empty(), startNanos);
            return Optional.empty();
          }
          VolumeHealthReport current =
              new SafeReports(request, log).sanitizeVolume(volumeId, report.get());
          onResult.accept(volumeId, Optional.of(current), startNanos);
          VolumeHealthReport withRepeats = lastFindings.recordAndRepeatEarlier(key, current);
          return Optional.of(VolumeFindings.of(volumeId, current, withRepeats));
        });
  }

  /**
   * Returns a function that calls {@link HealthService#list}, and then looks up the omitted
   * volumes. The lookups are not part of the source's call, so one that hangs cannot fail the list.
   *
   * @param lookupTime how long to wait for the lookups, if the timeout and the callers' deadlines
   *     leave that much
   * @param lastStep runs after the lookups, once for all requests that share the call
   */
  <T> Function<HealthRequest, CompletableFuture<T>> forList(
      ControllerSources sources,
      OmittedVolumes omitted,
      Duration lookupTime,
      Function<Scan, T> lastStep) {
    HealthSource<Map<String, VolumeHealthReport>> source = requireNonNull(sources.list());
    CreatedVolumes created = sources.created();
    var log = new ProblemLog("list");
    var calls =
        new SourceCalls<Lookups<T>>(
            "list",
            request -> {
              long startNanos = ticker.read();
              Context context = Context.current();
              Map<String, VolumeHealthReport> reports =
                  requireResult(
                      source.get(request),
                      "return an empty map if all volumes are healthy, and throw if the check failed");
              Set<String> ids = created == null ? Set.of() : created.copyForList();
              return () -> {
                var safeReports = new SafeReports(request, log);
                var sanitized =
                    safeReports.sanitizeVolumes(safeReports.dropReportsWithoutId(reports));
                var scan = new Scan(sanitized, ids, sources.listsOnlyFaults(), startNanos);
                Duration remaining = timeout.minusNanos(ticker.read() - startNanos);
                var waiting = new CompletableFuture<Boolean>();
                threads.failAfter(waiting, Comparators.min(lookupTime, remaining));
                omitted.lookUp(scan, request, context, () -> waiting.complete(true));
                return new Lookups<>(waiting, waiting.handle((_, _) -> lastStep.apply(scan)));
              };
            },
            threads,
            timeout);
    return request -> {
      Deadline deadline = Context.current().getDeadline();
      return calls.call(request).thenCompose(lookups -> resultBefore(deadline, lookups));
    };
  }

  /** Waits for at most half of a caller's remaining time, so that it can still read the pages. */
  private <T> CompletableFuture<T> resultBefore(@Nullable Deadline deadline, Lookups<T> lookups) {
    if (deadline != null) {
      threads.failAfter(
          lookups.waiting(), Duration.ofNanos(deadline.timeRemaining(NANOSECONDS) / 2));
    }
    return lookups.result();
  }

  /** Returns the calls of {@link HealthService#storage}. */
  SourceCalls<NodeGetStorageHealthResponse> forStorage(HealthSource<StorageHealthReport> source) {
    var log = new ProblemLog("storage");
    var limitLog = new ProblemLog("storage");
    var lastFindings = new LastFindings<String, StorageHealthReport>(StorageHealthReport::after);
    return connect(
        "storage",
        source,
        "return StorageHealthReport.HEALTHY if the storage is healthy, and UNKNOWN if the check failed",
        (request, report, startNanos) -> {
          StorageHealthReport current = new SafeReports(request, log).sanitizeStorage(report);
          StorageHealthReport withRepeats =
              lastFindings.recordAndRepeatEarlier(STORAGE_KEY, current);
          return StorageResponses.of(withRepeats, limitLog);
        });
  }

  /**
   * Returns calls that pass each result of the source through {@code steps}, unless the call has
   * timed out.
   *
   * @param insteadOfNull the advice for the author of a source that returns null
   */
  private <R, T> SourceCalls<T> connect(
      String name, HealthSource<R> source, String insteadOfNull, Steps<R, T> steps) {
    requireNonNull(source, "source");
    return new SourceCalls<>(
        name,
        request -> {
          long startNanos = ticker.read();
          R result = requireResult(source.get(request), insteadOfNull);
          return () -> steps.apply(request, result, startNanos);
        },
        threads,
        timeout);
  }

  /** Returns the result of a source, or fails with this advice if it is null. */
  static <R> R requireResult(R result, String insteadOfNull) {
    return requireNonNull(result, () -> "the source returned null; " + insteadOfNull);
  }
}

package io.github.csihealth.csi.driver;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;

/**
 * Connects each kind of {@link HealthSource} to the steps that prepare its results for a response:
 * redacting secrets, repeating earlier conditions while a check fails, and converting to CSI
 * messages.
 *
 * <p>The steps remember conditions for later calls, so they are skipped for a call that has timed
 * out. They run on the threads of the calls, concurrently for different requests.
 */
final class SourcePipelines {

  /** The only key of the storage source, which has one report for all backends. */
  private static final String STORAGE_KEY = "";

  /**
   * Identifies a volume whose conditions are remembered. On a node, each publish path counts
   * separately.
   */
  private record VolumeKey(String volumeId, String publishPath) {}

  private final SourceThreads threads;
  private final Duration timeout;

  SourcePipelines(SourceThreads threads, Duration timeout) {
    this.threads = threads;
    this.timeout = timeout;
  }

  /**
   * Returns the calls of {@link HealthService#volumes}, which also keep {@code listed} up to date.
   */
  SourceCalls<Optional<VolumeFindings>> forControllerVolumes(
      HealthSource<Optional<VolumeHealthReport>> source, ListedFindings listed) {
    return forVolumes("volumes", source, listed::recordVolume);
  }

  /** Returns the calls of {@link HealthService#nodeVolumes}. */
  SourceCalls<Optional<VolumeFindings>> forNodeVolumes(
      HealthSource<Optional<VolumeHealthReport>> source) {
    return forVolumes("nodeVolumes", source, /* onResult= */ (volumeId, report) -> {});
  }

  /**
   * Returns the calls of a source for single volumes. Their result is empty if the volume does not
   * exist.
   *
   * @param onResult receives the volume ID and the redacted report
   */
  private SourceCalls<Optional<VolumeFindings>> forVolumes(
      String name,
      HealthSource<Optional<VolumeHealthReport>> source,
      BiConsumer<String, Optional<VolumeHealthReport>> onResult) {
    var log = new ProblemLog(name);
    var lastFindings = new LastFindings<VolumeKey, VolumeHealthReport>(VolumeHealthReport::after);
    return connect(
        name,
        source,
        "return Optional.empty() for a volume that the driver does not know, and throw if the check failed",
        (request, report) -> {
          String volumeId = request.volumeId();
          var key = new VolumeKey(volumeId, request.volumePublishPath());
          if (report.isEmpty()) {
            lastFindings.forget(key);
            onResult.accept(volumeId, Optional.empty());
            return Optional.empty();
          }
          VolumeHealthReport current =
              new SafeReports(request, log).sanitizeVolume(volumeId, report.get());
          onResult.accept(volumeId, Optional.of(current));
          VolumeHealthReport withRepeats = lastFindings.recordAndRepeatEarlier(key, current);
          return Optional.of(VolumeFindings.of(volumeId, current, withRepeats));
        });
  }

  /**
   * Returns the calls of {@link HealthService#list}. Their result omits healthy volumes, and is
   * recorded in {@code listed}.
   */
  SourceCalls<ImmutableMap<String, VolumeHealthReport>> forList(
      HealthSource<Map<String, VolumeHealthReport>> source, ListedFindings listed) {
    var log = new ProblemLog("list");
    return connect(
        "list",
        source,
        "return an empty map if all volumes are healthy, and throw if the check failed",
        (request, reports) -> {
          var safeReports = new SafeReports(request, log);
          var unhealthy =
              safeReports.sanitizeAndDropHealthy(safeReports.dropReportsWithoutId(reports));
          listed.recordList(unhealthy);
          return unhealthy;
        });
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
        (request, report) -> {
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
      String name,
      HealthSource<R> source,
      String insteadOfNull,
      BiFunction<HealthRequest, R, T> steps) {
    requireNonNull(source, "source");
    return new SourceCalls<>(
        name,
        request -> {
          R result = source.get(request);
          requireNonNull(result, () -> "the source returned null; " + insteadOfNull);
          return () -> steps.apply(request, result);
        },
        threads,
        timeout);
  }
}

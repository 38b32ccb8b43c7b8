package io.github.csihealth.csi.driver;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.collect.Lists;
import com.google.common.math.IntMath;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Builds health responses for a driver that implements the health RPCs in its own service classes.
 * For example, this is the body of {@code controllerGetVolumeHealth(request, observer)}:
 *
 * <pre>{@code
 * Optional<VolumeHealthReport> report = disks.health(request.getVolumeId()); // Empty: NOT_FOUND
 * HealthResponses.send(observer, () -> HealthResponses.volume(request, report));
 * }</pre>
 *
 * <p>Most drivers should use {@link HealthService} instead, which implements the RPCs for them.
 * With this class, the driver is responsible for capabilities, threads and timeouts. It must also
 * repeat a volume's earlier conditions while one of its checks fails; see {@link
 * VolumeHealthReport#after}.
 *
 * <p>A report keeps 1,024 bytes of a message, but <b>a response has only the first 128 bytes</b>,
 * which is CSI's limit. A reason has the same limit, and must be a CamelCase name; {@link
 * VolumeHealthCondition} has the exact rule. The logger named after {@code HealthService} logs a
 * text that is truncated or rewritten, at a {@linkplain HealthService#addTo limited rate}.
 *
 * <p>As with {@code HealthService}, requests are validated, and the request's secrets are redacted
 * from reports. All methods are thread-safe.
 */
@Alpha("the health calls are alpha in CSI v1.14")
public final class HealthResponses {

  private static final ProblemLog VOLUME_LOG = new ProblemLog("HealthResponses.volume");
  private static final ProblemLog LIST_LOG = new ProblemLog("HealthResponses.list");
  private static final ProblemLog NODE_LOG = new ProblemLog("HealthResponses.nodeVolume");
  private static final ProblemLog STORAGE_LOG = new ProblemLog("HealthResponses.storage");
  private static final ProblemLog STORAGE_LIMIT_LOG = new ProblemLog("HealthResponses.storage");

  private HealthResponses() {}

  /** Resets the logs, which all tests in a JVM share. */
  @VisibleForTesting
  static void resetLogs() {
    List.of(VOLUME_LOG, LIST_LOG, NODE_LOG, STORAGE_LOG, STORAGE_LIMIT_LOG)
        .forEach(ProblemLog::reset);
  }

  /**
   * Builds the response to {@code ControllerGetVolumeHealth}.
   *
   * @param report the health of the volume, or empty if the volume does not exist
   * @throws StatusRuntimeException {@code INVALID_ARGUMENT} if the request has no volume ID, {@code
   *     NOT_FOUND} if {@code report} is empty, or {@code INTERNAL} if the health is entirely
   *     unknown
   */
  public static ControllerGetVolumeHealthResponse volume(
      ControllerGetVolumeHealthRequest request, Optional<VolumeHealthReport> report) {
    return volumeResponse(toSafeMessage(HealthRequest.of(request), report, VOLUME_LOG));
  }

  /**
   * Builds the requested page of the response to {@code ControllerListVolumeHealth}. Page tokens
   * are stateless, so they survive a restart of the driver. A volume that stays unhealthy is listed
   * exactly once, even if others are added or removed between pages.
   *
   * <p>This method keeps no state, so each page scans all of {@code reports}. The time for a whole
   * list therefore grows with the number of volumes times the number of pages. For tens of
   * thousands of unhealthy volumes, use {@link HealthService}, which keeps the list from its first
   * page to its last.
   *
   * @param reports the reports for all pages, by volume ID, in any order. You may omit healthy
   *     volumes. Use {@link VolumeHealthReport#UNKNOWN} for a volume that could not be checked. A
   *     report with an empty ID is left out and logged
   * @throws StatusRuntimeException {@code INVALID_ARGUMENT} if {@code max_entries} is negative, or
   *     {@code ABORTED} if {@code starting_token} is invalid
   */
  public static ControllerListVolumeHealthResponse list(
      ControllerListVolumeHealthRequest request, Map<String, VolumeHealthReport> reports) {
    var safeReports = new SafeReports(HealthRequest.of(request), LIST_LOG);
    // The volume after a full page is needed too, because it gives the next token.
    int limit = IntMath.saturatedAdd(ListPages.entryLimit(request.getMaxEntries()), 1);
    var remaining =
        VolumeTokens.unhealthyFrom(
            request.getStartingToken(), limit, safeReports.dropReportsWithoutId(reports));
    // This view is lazy, so reports are redacted and logged only as the page is filled.
    List<Map.Entry<String, VolumeHealthReport>> sanitized =
        Lists.transform(
            remaining,
            volume ->
                Map.entry(
                    volume.getKey(),
                    safeReports.sanitizeVolume(volume.getKey(), volume.getValue())));
    return ListPages.fillPage(
        sanitized,
        VolumeFindings::toMessageOrUnknown,
        request.getMaxEntries(),
        nextIndex -> VolumeTokens.of(remaining.get(nextIndex).getKey()));
  }

  /**
   * Builds the response to {@code NodeGetVolumeHealth}.
   *
   * @param report the health of the volume, or empty if the node does not know the volume
   * @throws StatusRuntimeException {@code INVALID_ARGUMENT} if the request has no volume ID or has
   *     a relative path, {@code NOT_FOUND} if {@code report} is empty, or {@code INTERNAL} if the
   *     health is entirely unknown
   */
  public static NodeGetVolumeHealthResponse nodeVolume(
      NodeGetVolumeHealthRequest request, Optional<VolumeHealthReport> report) {
    return nodeVolumeResponse(toSafeMessage(HealthRequest.of(request), report, NODE_LOG));
  }

  /**
   * Builds the response to {@code NodeGetStorageHealth}, which has at most 16 entries. A condition
   * with only an access mode takes 2 of them, and one with only a volume mode takes 4. The most
   * severe conditions are sent, and the others are logged.
   *
   * @throws StatusRuntimeException {@code INTERNAL} if the health is entirely unknown
   */
  public static NodeGetStorageHealthResponse storage(
      NodeGetStorageHealthRequest request, StorageHealthReport report) {
    var safeReports = new SafeReports(HealthRequest.of(request), STORAGE_LOG);
    return StorageResponses.of(safeReports.sanitizeStorage(report), STORAGE_LIMIT_LOG);
  }

  /**
   * Completes an RPC with the supplied response, or fails it with the {@link
   * StatusRuntimeException} that the supplier throws. Call the other methods of this class inside
   * the supplier: if their exception escaped from your service method, gRPC would replace its code
   * with {@code UNKNOWN}. Secrets are not redacted from exceptions that your own code throws.
   */
  public static <T> void send(StreamObserver<T> observer, Supplier<? extends T> response) {
    T built;
    try {
      built = response.get();
    } catch (StatusRuntimeException e) {
      observer.onError(e);
      return;
    }
    observer.onNext(built);
    observer.onCompleted();
  }

  /** Redacts and converts a report. The result is empty if the volume does not exist. */
  private static Optional<VolumeHealth> toSafeMessage(
      HealthRequest request, Optional<VolumeHealthReport> report, ProblemLog log) {
    return report
        .map(found -> new SafeReports(request, log).sanitizeVolume(request.volumeId(), found))
        .map(safe -> HealthMapping.toMessage(request.volumeId(), safe));
  }

  static ControllerGetVolumeHealthResponse volumeResponse(Optional<VolumeHealth> health) {
    return ControllerGetVolumeHealthResponse.newBuilder()
        .setVolumeHealth(orNotFound(health))
        .build();
  }

  static NodeGetVolumeHealthResponse nodeVolumeResponse(Optional<VolumeHealth> health) {
    return NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(orNotFound(health)).build();
  }

  static VolumeHealth orNotFound(Optional<VolumeHealth> health) {
    return health.orElseThrow(
        () -> Status.NOT_FOUND.withDescription("there is no such volume").asRuntimeException());
  }
}

package io.github.csihealth.csi.driver;

import com.google.common.collect.Lists;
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
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Builds health responses for a driver that implements the RPCs in its own service classes.
 *
 * <pre>{@code
 * send(observer, () -> HealthResponses.volume(request, disks.health(request.getVolumeId())));
 * }</pre>
 *
 * <p>As with {@link HealthService}, requests are validated, texts are truncated to CSI's limits,
 * and the request's secrets are redacted from reports. Capabilities, threads and timeouts are up to
 * the driver. So is repeating earlier findings while a check fails: see {@link
 * VolumeHealthReport#after}. All methods are thread-safe.
 */
@Alpha("the health calls are alpha in CSI v1.14")
public final class HealthResponses {

  private static final ProblemLog VOLUME_LOG = new ProblemLog("HealthResponses.volume");
  private static final ProblemLog LIST_LOG = new ProblemLog("HealthResponses.list");
  private static final ProblemLog NODE_LOG = new ProblemLog("HealthResponses.nodeVolume");
  private static final ProblemLog STORAGE_LOG = new ProblemLog("HealthResponses.storage");

  private HealthResponses() {}

  /**
   * Builds the response to ControllerGetVolumeHealth.
   *
   * @param report empty if the volume does not exist
   * @throws StatusRuntimeException INVALID_ARGUMENT without a volume ID, NOT_FOUND without a
   *     report, INTERNAL if nothing is known
   */
  public static ControllerGetVolumeHealthResponse volume(
      ControllerGetVolumeHealthRequest request, Optional<VolumeHealthReport> report) {
    return volumeResponse(health(HealthRequest.of(request), report, VOLUME_LOG));
  }

  /**
   * Builds the requested page of ControllerListVolumeHealth. Tokens need no state, so they survive
   * a restart. A volume that stays unhealthy is listed exactly once, even if others come and go
   * between pages.
   *
   * @param reports by volume ID, for all pages, in any order. Healthy volumes may be omitted; use
   *     {@link VolumeHealthReport#UNKNOWN} for one that could not be checked
   * @throws StatusRuntimeException INVALID_ARGUMENT for negative {@code max_entries}, ABORTED for
   *     an invalid {@code starting_token}
   */
  public static ControllerListVolumeHealthResponse list(
      ControllerListVolumeHealthRequest request, Map<String, VolumeHealthReport> reports) {
    var safe = new SafeReports(HealthRequest.of(request), LIST_LOG);
    var remaining = VolumeTokens.from(request.getStartingToken(), reports);
    return ListPages.fill(
        Lists.transform(
            remaining,
            volume -> Map.entry(volume.getKey(), safe.volume(volume.getKey(), volume.getValue()))),
        request.getMaxEntries(),
        next -> VolumeTokens.of(remaining.get(next).getKey()));
  }

  /**
   * Builds the response to NodeGetVolumeHealth.
   *
   * @param report empty if the node does not know the volume
   * @throws StatusRuntimeException as {@link #volume} does, and INVALID_ARGUMENT for a relative
   *     path
   */
  public static NodeGetVolumeHealthResponse nodeVolume(
      NodeGetVolumeHealthRequest request, Optional<VolumeHealthReport> report) {
    return nodeVolumeResponse(health(HealthRequest.of(request), report, NODE_LOG));
  }

  /**
   * Builds the response to NodeGetStorageHealth, with at most the 16 worst conditions.
   *
   * @throws StatusRuntimeException INTERNAL if nothing is known
   */
  public static NodeGetStorageHealthResponse storage(
      NodeGetStorageHealthRequest request, StorageHealthReport report) {
    return HealthMapping.toMessage(
        new SafeReports(HealthRequest.of(request), STORAGE_LOG).storage(report));
  }

  /**
   * Completes an RPC with the response, or with the {@link StatusRuntimeException} that building it
   * throws. If that escaped from a service method, gRPC would replace its code with UNKNOWN.
   * Exceptions from your own code are not redacted.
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

  private static Optional<VolumeHealth> health(
      HealthRequest request, Optional<VolumeHealthReport> report, ProblemLog log) {
    return report
        .map(found -> new SafeReports(request, log).volume(request.volumeId(), found))
        .map(safe -> HealthMapping.toMessage(request.volumeId(), safe));
  }

  static ControllerGetVolumeHealthResponse volumeResponse(Optional<VolumeHealth> health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(existing(health)).build();
  }

  static NodeGetVolumeHealthResponse nodeVolumeResponse(Optional<VolumeHealth> health) {
    return NodeGetVolumeHealthResponse.newBuilder().setVolumeHealth(existing(health)).build();
  }

  static VolumeHealth existing(Optional<VolumeHealth> health) {
    return health.orElseThrow(
        () -> Status.NOT_FOUND.withDescription("there is no such volume").asRuntimeException());
  }
}

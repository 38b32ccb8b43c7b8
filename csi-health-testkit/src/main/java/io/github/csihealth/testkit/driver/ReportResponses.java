package io.github.csihealth.testkit.driver;

import com.google.common.collect.Maps;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthResponses;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The responses for health that a test has set as a report. A real {@link HealthService} builds
 * them.
 *
 * <p>The service remembers the conditions of a volume until it sees the volume healthy or gone. To
 * keep that memory current, every call goes to the service once the test has set any report. A
 * volume whose health was set as CSI messages looks healthy to the service, and that response is
 * discarded.
 *
 * <p>This class is not thread-safe. The lock of {@link DefaultResponses} guards it.
 */
final class ReportResponses {
  /**
   * The service's timeout, which should never expire, not even at a breakpoint or on a busy
   * machine.
   */
  private static final Duration TIMEOUT = Duration.ofDays(1);

  private final Predicate<String> volumeExists;
  private final Map<String, VolumeHealthReport> volumes = new HashMap<>();

  /** Null unless the test has set the storage's health as a report. */
  private @Nullable StorageHealthReport storage;

  /** Null until the first report, so that a driver without reports need not build the services. */
  private @Nullable Services services;

  private record Services(ServerServiceDefinition controller, ServerServiceDefinition node) {
    <Q, R> DirectCall<Q, R> call(MethodDescriptor<Q, R> method, Q request) {
      boolean isForNode = NodeGrpc.SERVICE_NAME.equals(method.getServiceName());
      return DirectCall.run(isForNode ? node : controller, method, request);
    }
  }

  ReportResponses(Predicate<String> volumeExists) {
    this.volumeExists = volumeExists;
  }

  void setVolume(String volumeId, VolumeHealthReport report) {
    createServicesOnce();
    volumes.put(volumeId, report);
  }

  void removeVolume(String volumeId) {
    volumes.remove(volumeId);
  }

  void setStorage(StorageHealthReport report) {
    createServicesOnce();
    storage = report;
  }

  void removeStorage() {
    storage = null;
  }

  boolean hasVolumeFault(String volumeId) {
    return !volumes.getOrDefault(volumeId, VolumeHealthReport.HEALTHY).isHealthy();
  }

  Optional<StorageHealthReport> storage() {
    return Optional.ofNullable(storage);
  }

  private void createServicesOnce() {
    if (services != null) {
      return;
    }
    HealthService health =
        HealthService.on(Runnable::run, TIMEOUT)
            .volumes(this::volumeReport)
            // The fake lists no recovery, so a list must not make the service forget a fault.
            .list(request -> Maps.filterValues(volumes, report -> !report.isHealthy()))
            .volumeConditions()
            .nodeVolumes(this::volumeReport)
            .storage(request -> storage == null ? StorageHealthReport.HEALTHY : storage);
    services =
        new Services(
            health.addTo(new LegacyController().bindService()),
            health.addTo(new NodeGrpc.NodeImplBase() {}.bindService()));
  }

  private Optional<VolumeHealthReport> volumeReport(HealthRequest request) {
    if (!volumeExists.test(request.volumeId())) {
      return Optional.empty();
    }
    return Optional.of(volumes.getOrDefault(request.volumeId(), VolumeHealthReport.HEALTHY));
  }

  /** Returns the response to an RPC for one volume, or empty if the volume has no report. */
  <Q, R> Optional<R> callForVolume(String volumeId, MethodDescriptor<Q, R> method, Q request) {
    if (services == null) {
      return Optional.empty();
    }
    // Call the service even if its response is discarded; see the class comment.
    DirectCall<Q, R> call = services.call(method, request);
    return volumes.containsKey(volumeId) ? Optional.of(call.response()) : Optional.empty();
  }

  /** Returns the response about the storage, or empty if the storage has no report. */
  Optional<NodeGetStorageHealthResponse> callForStorage(NodeGetStorageHealthRequest request) {
    if (services == null) {
      return Optional.empty();
    }
    // Call the service even if its response is discarded; see the class comment.
    var call = services.call(CsiMethods.NODE_GET_STORAGE_HEALTH, request);
    return storage == null ? Optional.empty() : Optional.of(call.response());
  }

  /** Returns the list entries of all volumes that are unhealthy, by volume ID. */
  Map<String, VolumeHealth> list(Map<String, String> secrets) {
    if (services == null) {
      return Map.of();
    }
    var entries = new HashMap<String, VolumeHealth>();
    var request = ControllerListVolumeHealthRequest.newBuilder().putAllSecrets(secrets);
    do {
      var page = services.call(CsiMethods.LIST_VOLUME_HEALTH, request.build()).response();
      page.getEntriesList().forEach(entry -> entries.put(entry.getVolumeId(), entry));
      request.setStartingToken(page.getNextToken());
    } while (!request.getStartingToken().isEmpty());
    return Collections.unmodifiableMap(entries);
  }

  /** Returns the {@code ListVolumes} entries of all volumes that have a report, by volume ID. */
  Map<String, ListVolumesResponse.Entry> listWithConditions() {
    if (services == null) {
      return Map.of();
    }
    var entries = new HashMap<String, ListVolumesResponse.Entry>();
    var call = services.call(CsiMethods.LIST_VOLUMES, ListVolumesRequest.getDefaultInstance());
    for (var entry : call.response().getEntriesList()) {
      entries.put(entry.getVolume().getVolumeId(), entry);
    }
    return Collections.unmodifiableMap(entries);
  }

  /** The RPCs to whose responses the service adds the legacy {@code VolumeCondition}. */
  private final class LegacyController extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetVolume(
        ControllerGetVolumeRequest request, StreamObserver<ControllerGetVolumeResponse> observer) {
      var response = ControllerGetVolumeResponse.newBuilder();
      response.getVolumeBuilder().setVolumeId(request.getVolumeId());
      HealthResponses.send(observer, response::build);
    }

    @Override
    public void listVolumes(
        ListVolumesRequest request, StreamObserver<ListVolumesResponse> observer) {
      var response = ListVolumesResponse.newBuilder();
      for (String volumeId : volumes.keySet()) {
        response.addEntriesBuilder().getVolumeBuilder().setVolumeId(volumeId);
      }
      HealthResponses.send(observer, response::build);
    }
  }
}

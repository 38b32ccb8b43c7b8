package io.github.csihealth.documentation;

import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.csi.v1.ProbeResponse;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the examples of a driver take for granted. An example is compiled into a subclass. Nothing
 * here returns a fault, so each condition comes from the code that readers see.
 */
public abstract class DriverContext {

  protected final Backend backend = new Backend();
  protected final Set<String> createdVolumes = Set.of("vol-1", "vol-2");
  protected final BindableService identity = new Identity();
  protected final BindableService controller = new Controller();
  protected final BindableService node = new Node();
  protected final Services server = new Services();

  final Backend backend() {
    return backend;
  }

  /** Runs the example. */
  protected abstract UnixServer start(UnixEndpoint endpoint) throws Exception;

  /** Serves the services that the example has added to {@link #server}. */
  protected UnixServer serve(UnixEndpoint endpoint) throws IOException {
    var builder = UnixServer.builder(endpoint).service(identity);
    for (ServerServiceDefinition service : server.added) {
      builder = builder.service(service);
    }
    return builder.start();
  }

  /** Stands in for a gRPC server builder. */
  public static final class Services {
    private final List<ServerServiceDefinition> added = new ArrayList<>();

    public void addService(ServerServiceDefinition service) {
      added.add(service);
    }
  }

  /** The client of a storage system. Examples call its public methods, and tests the others. */
  public static final class Backend {
    private static final Duration HEALTH_SERVICE_TIMEOUT = Duration.ofSeconds(10);

    enum State {
      WORKING,
      UNREACHABLE,
      CLIENT_BROKEN
    }

    private final Map<String, VolumeHealthReport> disks =
        new ConcurrentHashMap<>(
            Map.of("vol-1", VolumeHealthReport.HEALTHY, "vol-2", VolumeHealthReport.HEALTHY));
    private volatile State state = State.WORKING;

    void setState(State state) {
      this.state = state;
    }

    void delete(String id) {
      disks.remove(id);
    }

    void restore(String id) {
      disks.put(id, VolumeHealthReport.HEALTHY);
    }

    /** Returns an inventory that lags, and so omits a disk that exists. */
    public Map<String, VolumeHealthReport> disks() throws IOException {
      connect();
      var inventory = new HashMap<>(disks);
      inventory.remove("vol-2");
      return inventory;
    }

    public Map<String, VolumeHealthReport> alerts() throws IOException {
      Map<String, VolumeHealthReport> alerts = disks();
      alerts.values().removeIf(VolumeHealthReport::isHealthy);
      return alerts;
    }

    public Optional<VolumeHealthReport> disk(String id) throws IOException {
      connect();
      return Optional.ofNullable(disks.get(id));
    }

    public void ping(Duration timeout) throws IOException {
      if (timeout.compareTo(HEALTH_SERVICE_TIMEOUT) >= 0) {
        throw new IllegalArgumentException("HealthService would time out before the ping");
      }
      connect();
    }

    private void connect() throws IOException {
      switch (state) {
        case WORKING -> {}
        case UNREACHABLE -> throw new SocketTimeoutException("connect timed out");
        case CLIENT_BROKEN -> throw new IllegalStateException("the client has no credentials");
      }
    }
  }

  private static <T> void respond(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }

  private static final class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> observer) {
      respond(observer, GetPluginInfoResponse.newBuilder().setName("csi.vendor.com").build());
    }

    @Override
    public void probe(ProbeRequest request, StreamObserver<ProbeResponse> observer) {
      respond(observer, ProbeResponse.getDefaultInstance());
    }
  }

  private static final class Controller extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> observer) {
      respond(observer, ControllerGetCapabilitiesResponse.getDefaultInstance());
    }
  }

  private static final class Node extends NodeGrpc.NodeImplBase {
    @Override
    public void nodeGetCapabilities(
        NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
      respond(observer, NodeGetCapabilitiesResponse.getDefaultInstance());
    }
  }
}

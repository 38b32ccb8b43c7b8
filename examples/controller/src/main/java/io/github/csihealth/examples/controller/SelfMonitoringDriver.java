package io.github.csihealth.examples.controller;

import com.google.common.collect.Maps;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/**
 * The health part of a CSI controller plugin that needs no monitor sidecar: it writes PVC health,
 * Events and a heartbeat itself.
 *
 * <p>This example keeps no record of its volumes, so it returns {@code NOT_FOUND} for a deleted
 * volume, and leaves it to the monitor to infer the deletion. If your driver has such a record,
 * report the deletion from both sources, as the example in the Javadoc of {@link HealthService}
 * does.
 */
final class SelfMonitoringDriver {

  private static final String NAME = "csi.vendor.com";

  private SelfMonitoringDriver() {}

  public static void main(String[] args) throws Exception {
    if (args.length != 3) {
      System.err.println("Usage: SelfMonitoringDriver CSI_ENDPOINT VENDOR_URL LEASE_NAMESPACE");
      System.exit(2);
    }
    var vendor = new VendorApi(URI.create(args[1]).toURL());
    // With HTTP/2, the JDK's client would keep using a dead connection.
    var config = new ConfigBuilder().withHttp2Disable(true).build();
    try (var server = serve(UnixEndpoint.parse(args[0]), vendor);
        var self = UnixChannel.dial(server.endpoint());
        var client = new KubernetesClientBuilder().withConfig(config).build();
        var monitor = startMonitor(self.channel(), client, args[2], Duration.ofSeconds(30))) {
      monitor.awaitTermination();
    }
  }

  /**
   * Starts the driver's gRPC server. Its list RPC returns only the volumes that are not healthy.
   */
  static UnixServer serve(UnixEndpoint endpoint, VendorApi vendor) throws IOException {
    HealthService health =
        HealthService.of()
            .volumes(request -> healthOf(vendor, request.volumeId()))
            .list(request ->
                Maps.filterValues(
                    vendor.inventory(), report -> !VolumeHealthReport.HEALTHY.equals(report)));
    return UnixServer.builder(endpoint)
        .service(health.addTo(new ControllerService().bindService()))
        .start();
  }

  /** Returns the health of a volume, or empty if it does not exist. */
  static Optional<VolumeHealthReport> healthOf(VendorApi vendor, String id) throws IOException {
    VolumeHealthReport report = vendor.lookUp(id);
    if (!report.equals(VendorApi.DELETED)) {
      return Optional.of(report);
    }
    if (vendor.inventory().isEmpty()) {
      throw new IOException("the vendor finds no volume at all, which looks like an outage");
    }
    return Optional.empty();
  }

  /**
   * Starts a monitor that polls the driver's own socket, so that the timeouts and validation of
   * {@link HealthService} apply.
   */
  static HealthMonitor startMonitor(
      Channel self, KubernetesClient client, String namespace, Duration interval) {
    return HealthMonitor.builder(Fabric8.api(client), NAME)
        // The vendor knows all volumes, so NOT_FOUND means that a volume was deleted.
        .source(CsiSource.of(self).withPoller(poller -> poller.withCentralController(true)))
        .interval(interval)
        .leaderElection(namespace)
        .start();
  }

  /** Stands in for the services that your driver already has. */
  private static final class ControllerService extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> response) {
      response.onNext(ControllerGetCapabilitiesResponse.getDefaultInstance());
      response.onCompleted();
    }
  }
}

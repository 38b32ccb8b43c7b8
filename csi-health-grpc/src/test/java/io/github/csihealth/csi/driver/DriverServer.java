package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** A driver in this process, and a channel to it. */
public final class DriverServer implements AutoCloseable {

  private final Server server;
  public final ManagedChannel channel;

  public DriverServer(ServerServiceDefinition... services) {
    String name = InProcessServerBuilder.generateName();
    server = start(InProcessServerBuilder.forName(name).addServices(List.of(services)));
    channel = InProcessChannelBuilder.forName(name).build();
  }

  private DriverServer(String name, BindableService service) {
    server = start(InProcessServerBuilder.forName(name).directExecutor().addService(service));
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  /** Starts a driver that handles each call on the thread of its caller. */
  public static DriverServer onCallingThread(BindableService service) {
    return new DriverServer(InProcessServerBuilder.generateName(), service);
  }

  private static Server start(InProcessServerBuilder builder) {
    try {
      return builder.build().start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a controller service that only responds that it has no capabilities. */
  public static ServerServiceDefinition emptyController() {
    return new ControllerGrpc.ControllerImplBase() {
      @Override
      public void controllerGetCapabilities(
          ControllerGetCapabilitiesRequest request,
          StreamObserver<ControllerGetCapabilitiesResponse> observer) {
        HealthResponses.send(observer, ControllerGetCapabilitiesResponse::getDefaultInstance);
      }
    }.bindService();
  }

  /** Returns a node service that only responds that it has no capabilities. */
  public static ServerServiceDefinition emptyNode() {
    return new NodeGrpc.NodeImplBase() {
      @Override
      public void nodeGetCapabilities(
          NodeGetCapabilitiesRequest request,
          StreamObserver<NodeGetCapabilitiesResponse> observer) {
        HealthResponses.send(observer, NodeGetCapabilitiesResponse::getDefaultInstance);
      }
    }.bindService();
  }

  public ControllerGrpc.ControllerBlockingStub controller() {
    return ControllerGrpc.newBlockingStub(channel);
  }

  public NodeGrpc.NodeBlockingStub node() {
    return NodeGrpc.newBlockingStub(channel);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.shutdownNow();
  }
}

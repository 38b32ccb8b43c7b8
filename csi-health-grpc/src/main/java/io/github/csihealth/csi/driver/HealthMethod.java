package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC method that reports health, such as ControllerGetVolumeHealth.
 *
 * @param capability the enum number of the capability that advertises the method
 */
record HealthMethod(ServerMethodDefinition<?, ?> definition, int capability) {

  /**
   * Creates a unary method.
   *
   * @param respond computes the response to a request. If it throws or its future fails, the RPC
   *     fails with the gRPC status of that exception
   */
  static <ReqT, RespT> HealthMethod unary(
      MethodDescriptor<ReqT, RespT> method,
      int capability,
      Function<ReqT, CompletableFuture<RespT>> respond) {
    var handler =
        ServerCalls.<ReqT, RespT>asyncUnaryCall((request, observer) -> {
          var _ =
              CompletableFuture.completedFuture(request)
                  .thenCompose(respond)
                  .whenComplete((response, error) -> reply(observer, response, error));
        });
    return new HealthMethod(ServerMethodDefinition.create(method, handler), capability);
  }

  private static <RespT> void reply(
      StreamObserver<RespT> observer, RespT response, @Nullable Throwable error) {
    if (error == null) {
      observer.onNext(response);
      observer.onCompleted();
    } else {
      observer.onError(Causes.statusOf(error).asRuntimeException());
    }
  }

  /**
   * Returns the driver's service with these methods added, and with their capabilities advertised.
   * The driver may have its own generated CSI classes, so its GetCapabilities responses are
   * serialized and parsed again with ours, and converted back in the same way.
   */
  static ServerServiceDefinition addToService(
      List<HealthMethod> health, ServerServiceDefinition driver) {
    var methods = new HashMap<String, ServerMethodDefinition<?, ?>>();
    for (ServerMethodDefinition<?, ?> driverMethod : driver.getMethods()) {
      String name = driverMethod.getMethodDescriptor().getFullMethodName();
      methods.put(
          name,
          name.endsWith("GetCapabilities")
              ? wrapGetCapabilities(health, driverMethod)
              : driverMethod);
    }
    for (HealthMethod method : health) {
      methods.put(method.definition.getMethodDescriptor().getFullMethodName(), method.definition);
    }
    ServiceDescriptor original = driver.getServiceDescriptor();
    var descriptor =
        ServiceDescriptor.newBuilder(original.getName())
            .setSchemaDescriptor(original.getSchemaDescriptor());
    methods.values().forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var service = ServerServiceDefinition.builder(descriptor.build());
    methods.values().forEach(service::addMethod);
    return service.build();
  }

  /**
   * Wraps the driver's GetCapabilities method, so that its responses also have the health
   * capabilities.
   */
  private static <ReqT, RespT> ServerMethodDefinition<ReqT, RespT> wrapGetCapabilities(
      List<HealthMethod> health, ServerMethodDefinition<ReqT, RespT> driverMethod) {
    // The controller's classes also serve the Node service: its messages have the same wire format.
    return ResponseRewriter.rewrite(
        driverMethod,
        ControllerGrpc.getControllerGetCapabilitiesMethod(),
        (request, capabilities) ->
            CompletableFuture.completedFuture(addCapabilities(health, capabilities)));
  }

  private static ControllerGetCapabilitiesResponse addCapabilities(
      List<HealthMethod> health, ControllerGetCapabilitiesResponse capabilities) {
    var all = capabilities.toBuilder();
    for (HealthMethod method : health) {
      var capability = toCapabilityMessage(method.capability);
      if (!all.getCapabilitiesList().contains(capability)) {
        all.addCapabilities(capability);
      }
    }
    return all.build();
  }

  static ControllerServiceCapability toCapabilityMessage(int number) {
    return ControllerServiceCapability.newBuilder()
        .setRpc(RPC.newBuilder().setTypeValue(number))
        .build();
  }
}

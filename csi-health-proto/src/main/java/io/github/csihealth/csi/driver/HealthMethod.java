package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A gRPC method that reports health, such as ControllerGetVolumeHealth.
 *
 * @param capability the number of the capability that announces it
 */
record HealthMethod(ServerMethodDefinition<?, ?> definition, int capability) {

  String serviceName() {
    return String.valueOf(definition.getMethodDescriptor().getServiceName());
  }

  /**
   * Returns the driver's service with these methods added, and with their capabilities announced.
   * The driver may have its own generated CSI classes, so its GetCapabilities responses are
   * serialized and parsed again with ours, and converted back in the same way.
   */
  static ServerServiceDefinition add(List<HealthMethod> health, ServerServiceDefinition driver) {
    var methods = new HashMap<String, ServerMethodDefinition<?, ?>>();
    for (ServerMethodDefinition<?, ?> driverMethod : driver.getMethods()) {
      String name = driverMethod.getMethodDescriptor().getFullMethodName();
      methods.put(
          name, name.endsWith("GetCapabilities") ? announcing(health, driverMethod) : driverMethod);
    }
    for (HealthMethod method : health) {
      methods.put(method.definition.getMethodDescriptor().getFullMethodName(), method.definition);
    }
    ServiceDescriptor before = driver.getServiceDescriptor();
    var descriptor =
        ServiceDescriptor.newBuilder(before.getName())
            .setSchemaDescriptor(before.getSchemaDescriptor());
    methods.values().forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    var service = ServerServiceDefinition.builder(descriptor.build());
    methods.values().forEach(service::addMethod);
    return service.build();
  }

  /** The driver's own method for its capabilities, whose answers include those for health. */
  private static <Q, A> ServerMethodDefinition<Q, A> announcing(
      List<HealthMethod> health, ServerMethodDefinition<Q, A> driverMethod) {
    // Capabilities of nodes have other classes than those of controllers, but the same bytes.
    return ResponseRewriter.rewrite(
        driverMethod,
        ControllerGrpc.getControllerGetCapabilitiesMethod(),
        (request, capabilities) ->
            CompletableFuture.completedFuture(announce(health, capabilities)));
  }

  private static ControllerGetCapabilitiesResponse announce(
      List<HealthMethod> health, ControllerGetCapabilitiesResponse capabilities) {
    var all = capabilities.toBuilder();
    for (HealthMethod method : health) {
      var capability = capability(method.capability);
      if (!all.getCapabilitiesList().contains(capability)) {
        all.addCapabilities(capability);
      }
    }
    return all.build();
  }

  static ControllerServiceCapability capability(int number) {
    return ControllerServiceCapability.newBuilder()
        .setRpc(RPC.newBuilder().setTypeValue(number))
        .build();
  }
}

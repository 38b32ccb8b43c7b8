package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * A method that tells health.
 *
 * @param capability the number of the capability that announces it
 */
record HealthMethod(ServerMethodDefinition<?, ?> definition, int capability) {

  String serviceName() {
    return String.valueOf(definition.getMethodDescriptor().getServiceName());
  }

  /** The service of a driver with these methods. The driver's classes and ours meet as bytes. */
  static ServerServiceDefinition add(List<HealthMethod> health, ServerServiceDefinition driver) {
    var methods = new HashMap<String, ServerMethodDefinition<?, ?>>();
    for (ServerMethodDefinition<?, ?> own : driver.getMethods()) {
      String name = own.getMethodDescriptor().getFullMethodName();
      methods.put(name, name.endsWith("GetCapabilities") ? announcing(health, own) : own);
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
      List<HealthMethod> health, ServerMethodDefinition<Q, A> own) {
    // Capabilities of nodes have other classes than those of controllers, but the same bytes.
    return changing(
        own,
        ControllerGrpc.getControllerGetCapabilitiesMethod(),
        capabilities -> CompletableFuture.completedFuture(announce(health, capabilities)));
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

  /**
   * The driver's own method with other answers.
   *
   * @param ours the same method with the classes that the change works with
   */
  static <Q, A, B> ServerMethodDefinition<Q, A> changing(
      ServerMethodDefinition<Q, A> own,
      MethodDescriptor<?, B> ours,
      Function<B, CompletableFuture<B>> change) {
    MethodDescriptor<Q, A> method = own.getMethodDescriptor();
    return own.withServerCallHandler(
        (call, headers) ->
            own.getServerCallHandler()
                .startCall(
                    new SimpleForwardingServerCall<>(call) {
                      // The driver may respond from a thread that has another context.
                      private final Executor inContext =
                          Context.current().fixedContextExecutor(Runnable::run);
                      private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

                      @Override
                      public void sendMessage(A answer) {
                        sent =
                            CompletableFuture.completedFuture(
                                    ours.parseResponse(method.streamResponse(answer)))
                                .thenComposeAsync(change, inContext)
                                .thenAccept(
                                    changed ->
                                        super.sendMessage(
                                            method.parseResponse(ours.streamResponse(changed))));
                      }

                      @Override
                      public void close(Status status, Metadata trailers) {
                        var unused =
                            sent.whenComplete(
                                (nothing, error) ->
                                    super.close(
                                        error == null ? status : Status.fromThrowable(error),
                                        trailers));
                      }
                    },
                    headers));
  }
}

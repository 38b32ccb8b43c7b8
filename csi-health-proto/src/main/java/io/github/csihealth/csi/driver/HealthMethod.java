package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;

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

  /**
   * The driver's own method with other answers.
   *
   * @param ours the same method with the classes that the change works with. Messages are
   *     serialized and parsed again to convert them
   * @param change takes the request and the driver's response
   */
  static <Q, A, P, B> ServerMethodDefinition<Q, A> changing(
      ServerMethodDefinition<Q, A> own,
      MethodDescriptor<P, B> ours,
      BiFunction<P, B, CompletableFuture<B>> change) {
    return own.withServerCallHandler(
        (call, headers) -> {
          var changed = new ChangedCall<>(call, own.getMethodDescriptor(), ours, change);
          ServerCall.Listener<Q> listener = own.getServerCallHandler().startCall(changed, headers);
          return new RequestListener<>(listener, changed::received);
        });
  }

  /** Passes the request to a consumer before the driver's own listener receives it. */
  private static final class RequestListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final Consumer<Q> onRequest;

    RequestListener(ServerCall.Listener<Q> driver, Consumer<Q> onRequest) {
      super(driver);
      this.onRequest = onRequest;
    }

    @Override
    public void onMessage(Q request) {
      onRequest.accept(request);
      super.onMessage(request);
    }
  }

  /** A call whose response is changed before it is sent. */
  private static final class ChangedCall<Q, A, P, B> extends SimpleForwardingServerCall<Q, A> {
    private final MethodDescriptor<Q, A> own;
    private final MethodDescriptor<P, B> ours;
    private final BiFunction<P, B, CompletableFuture<B>> change;

    /** The driver may respond from a thread that has another context. */
    private final Executor inContext = Context.current().fixedContextExecutor(Runnable::run);

    /** It is empty until the request arrives, in case the driver responds without reading it. */
    private volatile P request;

    private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

    ChangedCall(
        ServerCall<Q, A> call,
        MethodDescriptor<Q, A> own,
        MethodDescriptor<P, B> ours,
        BiFunction<P, B, CompletableFuture<B>> change) {
      super(call);
      this.own = own;
      this.ours = ours;
      this.change = change;
      this.request = ours.parseRequest(InputStream.nullInputStream());
    }

    void received(Q message) {
      request = ours.parseRequest(own.streamRequest(message));
    }

    @Override
    public void sendMessage(A answer) {
      sent =
          CompletableFuture.completedFuture(ours.parseResponse(own.streamResponse(answer)))
              .thenComposeAsync(response -> change.apply(request, response), inContext)
              .thenAccept(
                  changed -> super.sendMessage(own.parseResponse(ours.streamResponse(changed))));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      var unused =
          sent.whenComplete(
              (nothing, error) ->
                  super.close(error == null ? status : Status.fromThrowable(error), trailers));
    }
  }
}

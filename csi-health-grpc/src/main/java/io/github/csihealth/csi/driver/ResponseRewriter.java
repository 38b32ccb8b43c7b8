package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.internal.causes.Causes;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Changes the responses of an RPC that the driver implements. */
final class ResponseRewriter {
  private ResponseRewriter() {}

  /**
   * Returns the driver's method, wrapped so that each response passes through {@code change}.
   *
   * @param sdkMethod the same method with this SDK's message classes, which may differ from the
   *     driver's. Messages are serialized and parsed again to convert them
   * @param change takes the request and the driver's response, and returns the response to send
   */
  static <DriverReqT, DriverRespT, SdkReqT, SdkRespT>
      ServerMethodDefinition<DriverReqT, DriverRespT> rewrite(
          ServerMethodDefinition<DriverReqT, DriverRespT> driverMethod,
          MethodDescriptor<SdkReqT, SdkRespT> sdkMethod,
          BiFunction<SdkReqT, SdkRespT, CompletableFuture<SdkRespT>> change) {
    return driverMethod.withServerCallHandler((call, headers) -> {
      var rewritingCall =
          new RewritingCall<>(call, driverMethod.getMethodDescriptor(), sdkMethod, change);
      ServerCall.Listener<DriverReqT> listener =
          driverMethod.getServerCallHandler().startCall(rewritingCall, headers);
      return new RequestListener<>(listener, rewritingCall::recordRequest);
    });
  }

  /** Passes the request to a consumer before the driver's own listener receives it. */
  private static final class RequestListener<DriverReqT>
      extends SimpleForwardingServerCallListener<DriverReqT> {
    private final Consumer<DriverReqT> onRequest;

    RequestListener(ServerCall.Listener<DriverReqT> driver, Consumer<DriverReqT> onRequest) {
      super(driver);
      this.onRequest = onRequest;
    }

    @Override
    public void onMessage(DriverReqT request) {
      onRequest.accept(request);
      super.onMessage(request);
    }
  }

  /**
   * A call whose response is changed before it is sent. gRPC's thread records the request, and the
   * driver may respond on any thread, but never on two at once.
   */
  private static final class RewritingCall<DriverReqT, DriverRespT, SdkReqT, SdkRespT>
      extends SimpleForwardingServerCall<DriverReqT, DriverRespT> {
    private final MethodDescriptor<DriverReqT, DriverRespT> driverMethod;
    private final MethodDescriptor<SdkReqT, SdkRespT> sdkMethod;
    private final BiFunction<SdkReqT, SdkRespT, CompletableFuture<SdkRespT>> change;

    /**
     * Runs a task on the current thread, in the RPC's gRPC context. The thread on which the driver
     * responds may have another context.
     */
    private final Executor inRpcContext = Context.current().fixedContextExecutor(Runnable::run);

    /**
     * The request. Until it arrives, this is an empty message, in case the driver responds without
     * reading it.
     */
    private volatile SdkReqT request;

    /**
     * Completes once the changed response is sent. It is complete from the start, because the
     * driver may close the call without a response.
     */
    private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

    RewritingCall(
        ServerCall<DriverReqT, DriverRespT> call,
        MethodDescriptor<DriverReqT, DriverRespT> driverMethod,
        MethodDescriptor<SdkReqT, SdkRespT> sdkMethod,
        BiFunction<SdkReqT, SdkRespT, CompletableFuture<SdkRespT>> change) {
      super(call);
      this.driverMethod = driverMethod;
      this.sdkMethod = sdkMethod;
      this.change = change;
      this.request = sdkMethod.parseRequest(InputStream.nullInputStream());
    }

    void recordRequest(DriverReqT message) {
      request = sdkMethod.parseRequest(driverMethod.streamRequest(message));
    }

    @Override
    public void sendMessage(DriverRespT driverResponse) {
      SdkRespT response = sdkMethod.parseResponse(driverMethod.streamResponse(driverResponse));
      sent =
          CompletableFuture.completedFuture(response)
              .thenComposeAsync(original -> change.apply(request, original), inRpcContext)
              .thenAccept(changed ->
                  super.sendMessage(driverMethod.parseResponse(sdkMethod.streamResponse(changed))));
    }

    /**
     * Closes the call once the response is sent. If changing or sending it has failed, that failure
     * replaces the driver's status.
     */
    @Override
    public void close(Status status, Metadata trailers) {
      var _ =
          sent.whenComplete((nothing, error) ->
              super.close(error == null ? status : Causes.statusOf(error), trailers));
    }
  }
}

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
   * Returns the driver's method with other responses.
   *
   * @param sdkMethod the same method with the classes that the change works with. Messages are
   *     serialized and parsed again to convert them
   * @param change takes the request and the driver's response
   */
  static <Q, A, P, B> ServerMethodDefinition<Q, A> rewrite(
      ServerMethodDefinition<Q, A> driverMethod,
      MethodDescriptor<P, B> sdkMethod,
      BiFunction<P, B, CompletableFuture<B>> change) {
    return driverMethod.withServerCallHandler(
        (call, headers) -> {
          var changed =
              new ChangedCall<>(call, driverMethod.getMethodDescriptor(), sdkMethod, change);
          ServerCall.Listener<Q> listener =
              driverMethod.getServerCallHandler().startCall(changed, headers);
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
    private final MethodDescriptor<Q, A> driverMethod;
    private final MethodDescriptor<P, B> sdkMethod;
    private final BiFunction<P, B, CompletableFuture<B>> change;

    /** The driver may respond from a thread that has another context. */
    private final Executor inContext = Context.current().fixedContextExecutor(Runnable::run);

    /** It is empty until the request arrives, in case the driver responds without reading it. */
    private volatile P request;

    private CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

    ChangedCall(
        ServerCall<Q, A> call,
        MethodDescriptor<Q, A> driverMethod,
        MethodDescriptor<P, B> sdkMethod,
        BiFunction<P, B, CompletableFuture<B>> change) {
      super(call);
      this.driverMethod = driverMethod;
      this.sdkMethod = sdkMethod;
      this.change = change;
      this.request = sdkMethod.parseRequest(InputStream.nullInputStream());
    }

    void received(Q message) {
      request = sdkMethod.parseRequest(driverMethod.streamRequest(message));
    }

    @Override
    public void sendMessage(A answer) {
      sent =
          CompletableFuture.completedFuture(
                  sdkMethod.parseResponse(driverMethod.streamResponse(answer)))
              .thenComposeAsync(response -> change.apply(request, response), inContext)
              .thenAccept(
                  changed ->
                      super.sendMessage(
                          driverMethod.parseResponse(sdkMethod.streamResponse(changed))));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      var unused =
          sent.whenComplete(
              (nothing, error) ->
                  super.close(error == null ? status : Causes.statusOf(error), trailers));
    }
  }
}

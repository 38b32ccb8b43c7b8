package io.github.csihealth.testkit.driver;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** A unary RPC without a transport, to a service that responds on the calling thread. */
final class DirectCall<Q, R> extends ServerCall<Q, R> {
  private final MethodDescriptor<Q, R> method;
  private Status status = Status.INTERNAL.withDescription("the service has not responded");
  private @Nullable R response;

  private DirectCall(MethodDescriptor<Q, R> method) {
    this.method = method;
  }

  /** Calls a method of the service, and returns the finished call. */
  static <Q, R> DirectCall<Q, R> run(
      ServerServiceDefinition service, MethodDescriptor<Q, R> method, Q request) {
    @SuppressWarnings("unchecked") // The service uses the same generated classes.
    var definition =
        (ServerMethodDefinition<Q, R>)
            requireNonNull(service.getMethod(method.getFullMethodName()));
    var call = new DirectCall<>(method);
    Listener<Q> listener = definition.getServerCallHandler().startCall(call, new Metadata());
    listener.onMessage(request);
    listener.onHalfClose();
    listener.onComplete();
    return call;
  }

  /** Returns the response, or throws the status with which the call has failed. */
  R response() {
    if (!status.isOk()) {
      throw status.asRuntimeException();
    }
    return requireNonNull(response);
  }

  @Override
  public void sendMessage(R message) {
    response = message;
  }

  @Override
  public void close(Status status, Metadata trailers) {
    this.status = status;
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method;
  }

  @Override
  public boolean isCancelled() {
    return false;
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}
}

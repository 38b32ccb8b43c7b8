package io.github.csihealth.testkit.driver;

import com.google.common.collect.EvictingQueue;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.internal.DriverInternals.RecordedCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import java.io.InputStream;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The gRPC services of a fake driver. They record each call, and pass it to the {@link Script} of
 * its method. The test thread and gRPC threads share this object: the list of calls is guarded by
 * its own lock, and the map of scripts does not change after construction.
 */
final class Scripts {

  /** Passes responses through as raw bytes, so that a fault can send an invalid message. */
  private static final MethodDescriptor.Marshaller<InputStream> BYTES =
      new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(InputStream value) {
          return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
          return stream;
        }
      };

  private final Consumer<ServerCall<?, ?>> dropConnection;
  private final Map<String, Script<?, ?>> scripts = new HashMap<>();
  private final List<ServerServiceDefinition> services;
  private final Queue<RecordedCall> calls = EvictingQueue.create(FakeDriver.KEPT_CALLS);

  Scripts(Consumer<ServerCall<?, ?>> dropConnection) {
    this.dropConnection = dropConnection;
    services =
        List.of(
            defineService(IdentityGrpc.getServiceDescriptor()),
            defineService(ControllerGrpc.getServiceDescriptor()),
            defineService(NodeGrpc.getServiceDescriptor()));
  }

  /** Creates a script for each method of the service, and returns a service that runs them. */
  private ServerServiceDefinition defineService(ServiceDescriptor service) {
    var definition = ServerServiceDefinition.builder(service.getName());
    service.getMethods().forEach(method -> definition.addMethod(defineMethod(method)));
    return definition.build();
  }

  private <Q, R> ServerMethodDefinition<Q, InputStream> defineMethod(
      MethodDescriptor<Q, R> method) {
    var script = new Script<>(method);
    scripts.put(method.getFullMethodName(), script);
    return ServerMethodDefinition.create(
        method.toBuilder(method.getRequestMarshaller(), BYTES).build(),
        (call, headers) -> startCall(script, call, headers));
  }

  private <Q> ServerCall.Listener<Q> startCall(
      Script<Q, ?> script, ServerCall<Q, InputStream> call, Metadata headers) {
    ServerCalls.UnaryMethod<Q, InputStream> handler =
        (request, response) -> {
          // Without a cancel handler, gRPC would throw if the script responds to a cancelled call.
          ((ServerCallStreamObserver<?>) response).setOnCancelHandler(() -> {});
          record(call);
          script.handle(request, new Reply(response, () -> dropConnection.accept(call)));
        };
    return ServerCalls.asyncUnaryCall(handler).startCall(call, headers);
  }

  List<ServerServiceDefinition> services() {
    return services;
  }

  @SuppressWarnings("unchecked") // A script has the types of its method.
  <Q, R> Script<Q, R> of(MethodDescriptor<Q, R> method) {
    Script<?, ?> script = scripts.get(method.getFullMethodName());
    if (script == null) {
      throw new IllegalArgumentException("not a CSI method: " + method.getFullMethodName());
    }
    return (Script<Q, R>) script;
  }

  private void record(ServerCall<?, ?> call) {
    var timeLeft =
        Optional.ofNullable(Context.current().getDeadline())
            .map(deadline -> Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)));
    synchronized (calls) {
      calls.add(
          new RecordedCall(
              call.getMethodDescriptor().getFullMethodName(),
              String.valueOf(call.getAuthority()),
              timeLeft));
    }
  }

  List<RecordedCall> recordedCalls() {
    synchronized (calls) {
      return List.copyOf(calls);
    }
  }
}

package io.github.csihealth.testkit.driver;

import com.google.common.collect.EvictingQueue;
import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.ExtensionLite;
import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.CsiProto;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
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
import java.util.stream.Stream;

/** The scripts of all CSI methods, as gRPC services. */
final class Scripts {

  /** With its own type, it would select an overload that protobuf 4.27 to 4.29 lack. */
  private static final ExtensionLite<FieldOptions, Boolean> IS_SECRET = CsiProto.csiSecret;

  /** Answers are bytes here, so that they need not be messages. */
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

  private final Consumer<ServerCall<?, ?>> cut;
  private final Map<String, Script<?, ?>> scripts = new HashMap<>();
  private final List<ServerServiceDefinition> services;
  private final Queue<RecordedCall> calls = EvictingQueue.create(FakeDriver.KEPT_CALLS);

  /**
   * @param cut breaks the connection of a call
   */
  Scripts(Consumer<ServerCall<?, ?>> cut) {
    this.cut = cut;
    services =
        Stream.of(
                IdentityGrpc.getServiceDescriptor(),
                ControllerGrpc.getServiceDescriptor(),
                NodeGrpc.getServiceDescriptor())
            .map(
                service -> {
                  var definition = ServerServiceDefinition.builder(service.getName());
                  service.getMethods().forEach(method -> definition.addMethod(define(method)));
                  return definition.build();
                })
            .toList();
  }

  private <Q, R> ServerMethodDefinition<Q, InputStream> define(MethodDescriptor<Q, R> method) {
    var script = new Script<>(method);
    scripts.put(method.getFullMethodName(), script);
    return ServerMethodDefinition.create(
        method.toBuilder(method.getRequestMarshaller(), BYTES).build(),
        (call, headers) ->
            ServerCalls.<Q, InputStream>asyncUnaryCall(
                    (request, response) -> {
                      // With a handler, an answer after the end of the call does not throw.
                      ((ServerCallStreamObserver<?>) response).setOnCancelHandler(() -> {});
                      record(call, (Message) request);
                      script.play(request, new Reply(response, () -> cut.accept(call)));
                    })
                .startCall(call, headers));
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

  private void record(ServerCall<?, ?> call, Message request) {
    var timeLeft =
        Optional.ofNullable(Context.current().getDeadline())
            .map(deadline -> Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS)));
    int secrets =
        request.getDescriptorForType().getFields().stream()
            .filter(field -> field.getOptions().getExtension(IS_SECRET))
            .mapToInt(request::getRepeatedFieldCount)
            .sum();
    synchronized (calls) {
      calls.add(
          new RecordedCall(
              call.getMethodDescriptor().getFullMethodName(),
              String.valueOf(call.getAuthority()),
              timeLeft,
              secrets));
    }
  }

  List<RecordedCall> calls() {
    synchronized (calls) {
      return List.copyOf(calls);
    }
  }
}

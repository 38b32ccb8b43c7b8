package io.github.csihealth.testkit.conformance;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Turns a good driver into a broken one, by serving one RPC with a function. */
final class Lie<Q, R> implements ClientInterceptor {

  /** Responds instead of the good driver, which it can call. */
  interface Answer<Q, R> {
    R to(Q request, Function<Q, R> good);
  }

  private final MethodDescriptor<Q, R> method;
  private final Answer<Q, R> answer;

  private Lie(MethodDescriptor<Q, R> method, Answer<Q, R> answer) {
    this.method = method;
    this.answer = answer;
  }

  static <Q, R> Lie<Q, R> about(MethodDescriptor<Q, R> method, Answer<Q, R> answer) {
    return new Lie<>(method, answer);
  }

  /** Changes the answers of the good driver. */
  static <Q, R> Lie<Q, R> changing(MethodDescriptor<Q, R> method, UnaryOperator<R> change) {
    return about(method, (request, good) -> change.apply(good.apply(request)));
  }

  /** Responds in place of the good driver's errors with this code. */
  static <Q, R> Lie<Q, R> insteadOf(
      Status.Code code, MethodDescriptor<Q, R> method, Function<Q, R> answer) {
    return about(
        method,
        (request, good) -> {
          try {
            return good.apply(request);
          } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == code) {
              return answer.apply(request);
            }
            throw e;
          }
        });
  }

  @SuppressWarnings("unchecked") // The types are those of the method, which is the same.
  @Override
  public <A, B> ClientCall<A, B> interceptCall(
      MethodDescriptor<A, B> called, CallOptions options, Channel next) {
    return called.getFullMethodName().equals(method.getFullMethodName())
        ? (ClientCall<A, B>) new Call(options, next)
        : next.newCall(called, options);
  }

  private final class Call extends ClientCall<Q, R> {
    private final Function<Q, R> good;
    private Listener<R> listener;
    private Q request;

    Call(CallOptions options, Channel next) {
      good = request -> ClientCalls.blockingUnaryCall(next, method, options, request);
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      this.listener = listener;
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(String message, Throwable cause) {}

    @Override
    public void sendMessage(Q message) {
      request = message;
    }

    @Override
    public void halfClose() {
      R value;
      try {
        value = answer.to(request, good);
      } catch (StatusRuntimeException e) {
        Metadata trailers = e.getTrailers();
        listener.onClose(e.getStatus(), trailers == null ? new Metadata() : trailers);
        return;
      }
      listener.onHeaders(new Metadata());
      listener.onMessage(value);
      listener.onClose(Status.OK, new Metadata());
    }
  }
}

package io.github.csihealth.runtime.testing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;

/** Lets a test fail or delay the calls to a driver on the client's side. */
public final class Channels {
  private Channels() {}

  /** Returns a channel that runs the hook on the calling thread before each call. */
  public static Channel beforeEachCall(Channel channel, Consumer<MethodDescriptor<?, ?>> hook) {
    return ClientInterceptors.intercept(
        channel,
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            hook.accept(method);
            return next.newCall(method, options);
          }
        });
  }
}

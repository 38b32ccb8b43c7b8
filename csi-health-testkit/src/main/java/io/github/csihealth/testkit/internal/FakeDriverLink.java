package io.github.csihealth.testkit.internal;

import com.google.common.collect.MapMaker;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Lets a fake kubelet see the faults of a {@code FakeDriver} without an RPC, which tests would
 * count, and which would consume their stubs. As an interceptor of the driver, the link puts its ID
 * into a header of the GetPluginInfo response, so that it is found through any channel.
 */
public final class FakeDriverLink implements ServerInterceptor {
  private static final Metadata.Key<String> ID_HEADER =
      Metadata.Key.of("fake-driver-id", Metadata.ASCII_STRING_MARSHALLER);

  private static final Map<String, FakeDriverLink> LINKS_BY_ID =
      new MapMaker().weakValues().makeMap();

  /**
   * What a test has set up in a driver.
   *
   * @param unhealthyVolumes the IDs of the volumes that NodeGetVolumeHealth would not call healthy
   * @param hasStorageFault whether the storage backends are not healthy
   * @param wasPolledForVolumes whether any client has requested the health of any volume
   */
  public record State(
      List<String> unhealthyVolumes, boolean hasStorageFault, boolean wasPolledForVolumes) {}

  private final String id = UUID.randomUUID().toString();
  private final Supplier<State> state;

  private FakeDriverLink(Supplier<State> state) {
    this.state = state;
  }

  /** Creates a link, which can be found for as long as the driver refers to it. */
  public static FakeDriverLink register(Supplier<State> state) {
    var link = new FakeDriverLink(state);
    LINKS_BY_ID.put(link.id, link);
    return link;
  }

  /** Returns the link to the sender of a response; empty unless that is a fake in this JVM. */
  public static Optional<FakeDriverLink> find(Metadata responseHeaders) {
    return Optional.ofNullable(responseHeaders.get(ID_HEADER)).map(LINKS_BY_ID::get);
  }

  /** Returns the current state of the driver. */
  public State state() {
    return state.get();
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata requestHeaders, ServerCallHandler<Q, R> next) {
    String method = call.getMethodDescriptor().getFullMethodName();
    if (!method.equals(IdentityGrpc.getGetPluginInfoMethod().getFullMethodName())) {
      return next.startCall(call, requestHeaders);
    }
    var withId =
        new SimpleForwardingServerCall<Q, R>(call) {
          @Override
          public void sendHeaders(Metadata headers) {
            headers.put(ID_HEADER, id);
            super.sendHeaders(headers);
          }
        };
    return next.startCall(withId, requestHeaders);
  }
}

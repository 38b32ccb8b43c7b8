package io.github.csihealth.csi.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The server interceptors of a driver also run for the RPCs that {@link HealthService} adds. */
@Timeout(600)
class InterceptorsTest {
  private static final Context.Key<String> REQUEST_ID =
      Context.keyWithDefault("request-id", "none");
  private static final ControllerGetVolumeHealthRequest REQUEST =
      ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build();

  private static final ServerInterceptor SETS_REQUEST_ID =
      new ServerInterceptor() {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
          return Contexts.interceptCall(
              Context.current().withValue(REQUEST_ID, "request-1"), call, headers, next);
        }
      };

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<String> seenRequestIds = new CopyOnWriteArrayList<>();

  /** It responds from another thread, which has no context. */
  private final ServerServiceDefinition controller =
      new ControllerGrpc.ControllerImplBase() {
        @Override
        public void controllerGetVolume(
            ControllerGetVolumeRequest request,
            StreamObserver<ControllerGetVolumeResponse> observer) {
          threads.execute(() -> {
            observer.onNext(ControllerGetVolumeResponse.getDefaultInstance());
            observer.onCompleted();
          });
        }
      }.bindService();

  private final HealthService health =
      HealthService.on(threads)
          .volumes(request -> {
            seenRequestIds.add(REQUEST_ID.get());
            return Optional.of(VolumeHealthReport.HEALTHY);
          });

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  @Test
  void aSourceSeesTheContextOfAHealthRpcAndOfALegacyOne() {
    try (var driver =
        new DriverServer(
            ServerInterceptors.intercept(
                health.volumeConditions().addTo(controller), SETS_REQUEST_ID))) {
      var stub = driver.controller();
      stub.controllerGetVolumeHealth(REQUEST);
      stub.controllerGetVolume(ControllerGetVolumeRequest.getDefaultInstance()); // The legacy RPC.
    }

    assertThat(seenRequestIds).containsExactly("request-1", "request-1");
  }

  @Test
  void anInterceptorThatWouldBeSkippedIsRejected() {
    var intercepted = ServerInterceptors.intercept(controller, SETS_REQUEST_ID);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> health.addTo(intercepted))
        .withMessageStartingWith("the interceptors of csi.v1.Controller would not run")
        .withMessageEndingWith("Apply them to its result, or to the server");
  }

  @Test
  void anInterceptorBehindAConversionOfMessagesIsRejected() {
    var intercepted = ServerInterceptors.intercept(controller, SETS_REQUEST_ID);
    var converted = ServerInterceptors.useInputStreamMessages(intercepted);

    assertThat(List.of(converted, ServerInterceptors.useInputStreamMessages(converted)))
        .allSatisfy(service ->
            assertThatIllegalArgumentException()
                .isThrownBy(() -> health.addTo(service))
                .withMessageStartingWith("the interceptors of csi.v1.Controller would not run"));
  }

  @Test
  void aServiceThatIsWrappedWithoutAnInterceptorIsAccepted() {
    assertThat(
            List.of(
                ServerInterceptors.intercept(controller, List.of()),
                ServerInterceptors.useInputStreamMessages(controller),
                health.volumeConditions().addTo(controller)))
        .allSatisfy(wrapped -> assertThatNoException().isThrownBy(() -> health.addTo(wrapped)));
  }
}

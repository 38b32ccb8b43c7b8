package io.github.csihealth.csi;

import static io.github.csihealth.csi.CauseLoops.loop;
import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An exception whose causes form a loop is handled like any other. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoopOfCausesTest {

  private static final Duration NEVER = Duration.ofDays(1);

  private static final HealthSource<Optional<VolumeHealthReport>> THROWING =
      request -> {
        throw loop();
      };

  @Test
  void aSourceFailsItsRpc() {
    var service = HealthService.on(Runnable::run, NEVER).volumes(THROWING).addTo(emptyController());
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build();
    try (var driver = new DriverServer(service)) {
      assertThatThrownBy(() -> driver.controller().controllerGetVolumeHealth(request))
          .hasMessage("INTERNAL: the driver failed with java.io.IOException");
    }
  }

  @Test
  void aPollHasAProblem() {
    var failing =
        new Channel() {
          @Override
          public <Q, R> ClientCall<Q, R> newCall(
              MethodDescriptor<Q, R> method, CallOptions options) {
            throw Status.UNAVAILABLE.withCause(loop()).asRuntimeException();
          }

          @Override
          public String authority() {
            return "localhost";
          }
        };
    HealthPoller poller = HealthPoller.on(failing);
    assertThat(poller.poll(List.of("v1"), /* unhealthy= */ List.of())).isEmpty();
    assertThat(poller.problem()).hasValue("ControllerGetCapabilities: UNAVAILABLE: inner");
  }

  @Test
  void theTransportIsNotBlamed() {
    assertThat(Libraries.transportMismatch(loop())).isEmpty();
  }
}

package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Its application.properties are those of the guide, with a placeholder for the socket. */
class SpringGrpcTest {
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", ""));

  @SpringBootApplication
  static class Driver {
    @Bean
    BindableService controller() {
      HealthService health = HealthService.of().volumes(request -> Optional.of(SLOW));
      return () -> health.addTo(new ControllerService().bindService());
    }
  }

  static class ControllerService extends ControllerGrpc.ControllerImplBase {
    @Override
    public void controllerGetCapabilities(
        ControllerGetCapabilitiesRequest request,
        StreamObserver<ControllerGetCapabilitiesResponse> observer) {
      observer.onNext(ControllerGetCapabilitiesResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }

  @Test
  void theDriverServesHealthOnItsSocket(@TempDir Path folder) {
    String socket = folder.resolve("csi.sock").toString();
    try (var driver = SpringApplication.run(Driver.class, "--socket=" + socket);
        var client = UnixChannel.dial(UnixEndpoint.parse(socket))) {
      var poller = HealthPoller.on(client.channel());

      assertEquals(
          Map.of("vol-1", SLOW),
          poller.poll(List.of("vol-1"), List.of()),
          () -> poller.problem().toString());
    }
  }
}

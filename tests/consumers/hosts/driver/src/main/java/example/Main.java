package example;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Serves the health of a directory on a Unix socket, and calls itself. */
public class Main {
  public static void main(String[] args) throws Exception {
    Path folder = Files.createTempDirectory("driver");
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    var health =
        HealthService.of().volumes(request -> Optional.of(MountHealth.defaults().check(folder)));
    var controller = health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService());
    try (var server = UnixServer.builder(endpoint).service(controller).start();
        var client = UnixChannel.dial(endpoint)) {
      var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("vol-1").build();
      var response =
          ControllerGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(1, TimeUnit.MINUTES)
              .controllerGetVolumeHealth(request);
      if (!response.toString().contains("MountMissing")) {
        throw new AssertionError(response);
      }
    } finally {
      Files.delete(folder);
    }
  }
}

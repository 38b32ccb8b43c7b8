package io.github.csihealth.examples.driver;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.DriverConformanceTest;
import io.github.csihealth.testkit.conformance.FaultInjector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The driver keeps the rules for health that CSI and Kubernetes have. */
class FolderDriverTest extends DriverConformanceTest {

  @TempDir Path temp;
  private UnixServer server;
  private UnixChannel channel;

  @BeforeEach
  void start() throws IOException {
    UnixEndpoint endpoint = UnixEndpoint.parse(temp.resolve("csi.sock").toString());
    server = FolderDriver.start(endpoint, temp.resolve("volumes"), new Publisher(false));
    channel = UnixChannel.dial(endpoint);
  }

  @AfterEach
  void stop() {
    channel.close();
    server.close();
  }

  @Override
  protected DriverConformance driver() {
    return DriverConformance.of(channel.channel())
        .faults(
            new FaultInjector() {
              // An outage moves the folder, and faults are injected wherever it is.
              private Path volumes = temp.resolve("volumes");

              @Override
              public void degradeVolume(String volumeId) throws IOException {
                Files.writeString(
                    volumes.resolve(volumeId).resolve("health"), "DEGRADED ReplicaDown 1 of 3");
              }

              @Override
              public void recoverVolume(String volumeId) throws IOException {
                Files.delete(volumes.resolve(volumeId).resolve("health"));
              }

              @Override
              public void degradeStorage() throws IOException {
                Files.writeString(volumes.resolve("health"), "STORAGE_DEGRADED PathLost 1 of 2");
              }

              @Override
              public void recoverStorage() throws IOException {
                Files.delete(volumes.resolve("health"));
              }

              @Override
              public void disconnectBackend() throws IOException {
                volumes = Files.move(volumes, temp.resolve("away"));
              }

              @Override
              public void reconnectBackend() throws IOException {
                volumes = Files.move(volumes, temp.resolve("volumes"));
              }
            });
  }
}

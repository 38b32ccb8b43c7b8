package io.github.csihealth.examples.driver;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.DriverConformanceTest;
import io.github.csihealth.testkit.conformance.FaultInjector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The driver passes the conformance suite. */
class FolderDriverTest extends DriverConformanceTest {

  @TempDir Path temp;
  @AutoClose private FolderDriverFixture fixture;

  @BeforeEach
  void start() throws IOException {
    fixture = new FolderDriverFixture(temp);
  }

  @Override
  protected DriverConformance driver() {
    return DriverConformance.of(fixture.channel())
        .faults(
            new FaultInjector() {
              // An outage moves the folder, and faults are injected wherever it is.
              private Path volumes = fixture.volumes();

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
                volumes = Files.move(volumes, fixture.volumes());
              }

              @Override
              public void deleteOnBackend(String volumeId) throws IOException {
                MoreFiles.deleteRecursively(
                    volumes.resolve(volumeId), RecursiveDeleteOption.ALLOW_INSECURE);
              }

              @Override
              public void cutDataPath() throws IOException {
                Files.writeString(volumes.resolve("health"), "STORAGE_UNREACHABLE PathLost 2 of 2");
              }

              @Override
              public void restoreDataPath() throws IOException {
                recoverStorage();
              }
            });
  }
}

package io.github.csihealth.endtoend;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** The driver of {@code examples/driver} on a node, and the health that it reports. */
final class FolderDriver implements AutoCloseable {

  static final String NAME = "folders.example.com";

  private final Registration registration;
  private final Path folder;
  private final Path volumes;
  private final Path socket;
  private Program driver;

  /** Starts it, and has it registered with the kubelet that has this folder. */
  FolderDriver(Path folder, Path kubelet) throws IOException {
    this.folder = folder;
    volumes = Files.createDirectory(folder.resolve("volumes"));
    socket = Registration.socketOf(kubelet, NAME);
    start();
    // The registrar exits if it waits too long, and nothing restarts it here.
    eventually("the driver listens", () -> Files.exists(socket));
    registration = new Registration(folder, kubelet, NAME);
  }

  void start() throws IOException {
    driver =
        new Program(
            folder.resolve("driver.log"),
            "java",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-jar",
            "../driver/target/driver.jar",
            endpoint(),
            volumes);
  }

  Registration registration() {
    return registration;
  }

  void kill() {
    driver.kill();
  }

  @Override
  public void close() {
    registration.close();
    kill();
  }

  UnixEndpoint endpoint() {
    return UnixEndpoint.parse("unix://" + socket);
  }

  /** Creates a volume. Returns its data folder, without which it cannot be mounted. */
  Path create(String volume) throws IOException {
    return Files.createDirectories(volumes.resolve(volume).resolve("data"));
  }

  /** From now on, the volume has these conditions only. */
  void report(String volume, VolumeHealthCondition... conditions) throws IOException {
    write(
        volumes.resolve(volume),
        Arrays.stream(conditions).map(each -> line(each.status(), each.reason(), each.message())));
  }

  /** From now on, the storage has these conditions only. */
  void reportStorage(StorageHealthCondition... conditions) throws IOException {
    write(
        volumes,
        Arrays.stream(conditions).map(each -> line(each.status(), each.reason(), each.message())));
  }

  void reportHealthy(String volume) throws IOException {
    report(volume);
  }

  void reportHealthyStorage() throws IOException {
    reportStorage();
  }

  private static String line(Enum<?> status, String reason, String message) {
    return status.name() + " " + reason + " " + message;
  }

  /** Replaces the file atomically, since the driver may be reading it. */
  private void write(Path place, Stream<String> lines) throws IOException {
    Path file = Files.write(folder.resolve("health"), lines.toList());
    Files.move(file, place.resolve("health"), ATOMIC_MOVE);
  }
}

package io.github.csihealth.endtoend;

import io.github.csihealth.csi.unix.UnixEndpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Makes a driver known to a kubelet, as the sidecar node-driver-registrar does it. */
final class Registration implements AutoCloseable {

  private final Path socket;
  private final Path log;
  private final Path registry;
  private Program registrar;

  /** Starts a registrar, which exits unless the driver listens within 30 seconds. */
  Registration(Path folder, Path kubelet, String driver) throws IOException {
    socket = socketOf(kubelet, driver);
    log = folder.resolve("registrar-of-" + driver + ".log");
    registry = Files.createDirectories(kubelet.resolve("plugins_registry"));
    register();
  }

  static Path socketOf(Path kubelet, String driver) throws IOException {
    return Files.createDirectories(kubelet.resolve("plugins/" + driver)).resolve("csi.sock");
  }

  void register() {
    registrar =
        new Program(
            log,
            "csi-node-driver-registrar",
            "--timeout=1m", // For the driver's response, once the registrar has connected.
            "--csi-address=" + socket,
            "--kubelet-registration-path=" + socket,
            "--plugin-registration-path=" + registry);
  }

  /** Where the driver has to listen. */
  UnixEndpoint endpoint() {
    return UnixEndpoint.parse("unix://" + socket);
  }

  /** Lets the registrar remove its socket, so that the kubelet deregisters the driver. */
  void deregister() throws InterruptedException {
    registrar.stop();
  }

  @Override
  public void close() {
    registrar.kill();
  }
}

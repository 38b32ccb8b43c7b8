package io.github.csihealth.examples.driver;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * A CSI driver whose volumes are folders. Its services have no health code: this class adds the
 * health RPCs to them.
 */
public final class FolderDriver {

  /** How long in-flight calls get at shutdown. Kubernetes kills the driver after 30 seconds. */
  private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(20);

  private FolderDriver() {}

  /** Serves on a socket until the process is stopped. */
  public static void main(String... args) throws IOException, InterruptedException {
    boolean linksOnly = args.length == 3 && args[2].equals("--links");
    if (args.length != 2 && !linksOnly) {
      System.err.println("Usage: java -jar driver.jar unix:///tmp/csi.sock /tmp/volumes [--links]");
      System.exit(2);
    }
    UnixServer server =
        start(
            UnixEndpoint.parse(args[0]),
            Path.of(args[1]),
            new Publisher(/* mayMount= */ !linksOnly));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> server.stop(SHUTDOWN_TIMEOUT)));
    System.out.println("Serving the volumes in " + args[1] + " on " + server.endpoint());
    server.awaitTermination();
  }

  static UnixServer start(UnixEndpoint endpoint, Path root, Publisher publisher)
      throws IOException {
    var volumes = new VolumeFolders(root);
    var files = new HealthFiles(volumes);
    HealthService health =
        HealthService.of()
            .volumes(files::ofVolume)
            .list(files::ofAllVolumes)
            .createdVolumes(volumes::createdIds)
            .nodeVolumes(files::ofVolumeOnNode)
            .storage(files::ofStorage);
    return UnixServer.builder(endpoint)
        .service(new IdentityService())
        .service(health.addTo(new ControllerService(volumes).bindService()))
        .service(health.addTo(new NodeService(volumes, publisher).bindService()))
        .start();
  }
}

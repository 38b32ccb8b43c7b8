package io.github.csihealth.examples.monitor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Mounts that need no root: a plain folder is a lost mount, and a link to /proc a healthy one. */
public final class FakeMounts {
  private FakeMounts() {}

  /** Creates what the kubelet keeps for a pod's volume, and returns the path of the mount. */
  public static Path createLost(
      Path kubelet, String podUid, String volume, String driver, String handle) throws IOException {
    Path mount =
        Files.createDirectories(
            kubelet.resolve("pods/" + podUid + "/volumes/kubernetes.io~csi/" + volume + "/mount"));
    Files.writeString(
        mount.resolveSibling("vol_data.json"),
        "{\"driverName\": \"%s\", \"volumeHandle\": \"%s\"}".formatted(driver, handle));
    return mount;
  }

  public static Path makeHealthy(Path mount) throws IOException {
    Files.delete(mount);
    return Files.createSymbolicLink(mount, Path.of("/proc"));
  }

  public static void makeLost(Path mount) throws IOException {
    Files.delete(mount);
    Files.createDirectory(mount);
  }

  /** Replaces the mount with a link whose target the agent cannot see. */
  public static void makeInvisible(Path mount) throws IOException {
    Files.delete(mount);
    Files.createSymbolicLink(mount, Path.of("elsewhere"));
  }
}

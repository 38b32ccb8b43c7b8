package io.github.csihealth.examples.driver;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.csi.mount.MountHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * Publishes a volume at a target path. It uses a bind mount, which is what real drivers use and
 * what the node agent can check. That requires root and mount propagation; without them, it falls
 * back to a symbolic link, which is writable even if the request is read-only.
 *
 * @param mayMount false with {@code --links}, which always publishes symbolic links
 */
record Publisher(boolean mayMount) {

  /** Publishes the data folder, unless the target path is already a link or a mount. */
  void publish(Path data, Path target, boolean isReadOnly) throws IOException {
    if (Files.isSymbolicLink(target) || isMounted(target)) {
      return;
    }
    if (canMountIn(target.toAbsolutePath().getParent())) {
      Files.createDirectories(target);
      runOrThrow(
          "mount", "-o", isReadOnly ? "bind,ro" : "bind", data.toString(), target.toString());
    } else {
      Files.createSymbolicLink(target, data);
    }
  }

  void unpublish(Path target) throws IOException {
    if (isMounted(target)) {
      runOrThrow("umount", target.toString());
    }
    Files.deleteIfExists(target);
  }

  private boolean canMountIn(Path directory) throws IOException {
    return mayMount
        && System.getProperty("user.name").equals("root")
        && System.getProperty("os.name").equals("Linux")
        && MountHealth.defaults().receivesMounts(directory);
  }

  private boolean isMounted(Path target) throws IOException {
    return Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)
        && mayMount
        && start("mountpoint", "-q", target.toString()).onExit().join().exitValue() == 0;
  }

  private static void runOrThrow(String... command) throws IOException {
    Process process = start(command);
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(
          command[0] + " failed: " + output + "; run the driver privileged, or with --links");
    }
  }

  private static Process start(String... command) throws IOException {
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }
}

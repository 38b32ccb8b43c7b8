package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A node in a folder, with a mount table and a sysfs that the test writes. Its checks run on a
 * {@link FakeClock}. {@link #stage} loads a sysfs that {@code tests/kernel/run --record} has
 * recorded.
 *
 * <p>A line for {@link #mount} is the end of one in {@code /proc/self/mountinfo}: {@code DEVICE
 * ROOT @ OPTIONS - TYPE SOURCE SUPERBLOCK_OPTIONS}, where "@" stands for the mount point.
 *
 * <p>A device exists if its file {@code size} in sysfs is not 0. Tests write an arbitrary 8.
 */
final class RecordedNode {

  private static final int ROOT_ID = 1;
  private static final String ROOT_MOUNT = ROOT_ID + " " + ROOT_ID + " 0:1 / / rw - rootfs none rw";

  final Path root;
  private final FakeClock clock;
  private final Map<Path, Integer> mountIds = new HashMap<>();
  private final List<String> mounts = new ArrayList<>();

  RecordedNode(Path folder) throws IOException {
    this(folder, new FakeClock());
  }

  RecordedNode(Path folder, FakeClock clock) throws IOException {
    this.clock = clock;
    root = folder.toRealPath();
    write("sys/dev/block/1:0/size", "8"); // Every node has some other device.
    writeMountTable("");
  }

  /** Returns mount checks for this node, whose waits take no real time. */
  MountHealth checks(Duration timeout) {
    return checks().withTimeout(timeout);
  }

  /** Returns such checks with the default timeout. */
  MountHealth checks() {
    return MountHealth.defaultsFor(root, clock.asTime());
  }

  /** Returns such checks, except that any system call times out after this much real time. */
  MountHealth checksWithRealTimeout(Duration timeout) {
    return MountHealth.defaultsFor(root, clock.asTimeWithRealTimeouts()).withTimeout(timeout);
  }

  /**
   * Stages the recorded volume for a driver. An ext4 volume is mounted as XFS, which needs no
   * further files in sysfs.
   */
  @CanIgnoreReturnValue
  Path stage(String driver, String recording) throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of("src/test/resources/sysfs", recording + ".txt"));
    for (String line : lines.subList(1, lines.size())) {
      addToSysfs(line);
    }
    // The first line reads "# KERNEL: DEVICE TYPE SOURCE".
    List<String> mount = List.of(lines.get(0).replaceAll(".*: ", "").split(" ", -1));
    String type = mount.get(1).replace("ext4", "xfs");
    return mount(
        "plugins/kubernetes.io/csi/" + driver + "/" + recording + "/globalmount",
        "%s / @ rw - %s %s rw".formatted(mount.get(0), type, mount.get(2)));
  }

  /**
   * Applies a line of a recording: {@code LINK -> TARGET}, {@code DIRECTORY/} or {@code FILE =
   * TEXT}.
   */
  private void addToSysfs(String line) throws IOException {
    if (line.contains(" -> ")) {
      Path link = root.resolve("sys/" + line.replaceAll(" -> .*", ""));
      Files.createDirectories(link.getParent());
      Files.deleteIfExists(link);
      Files.createSymbolicLink(link, Path.of(line.replaceAll(".* -> ", "")));
    } else if (line.endsWith("/")) {
      Files.createDirectories(root.resolve("sys/" + line));
    } else {
      write("sys/" + line.replaceAll(" =.*", ""), line.replaceAll(".* = ?", "") + "\n");
    }
  }

  /**
   * Applies changes such as {@code md/degraded=0; md/level=raid0} to all sysfs files whose paths
   * have these endings.
   */
  void change(String changes) throws IOException {
    for (String change : changes.split("; ", -1)) {
      String ending = change.replaceAll("=.*", "");
      try (Stream<Path> all = Files.walk(root.resolve("sys"))) {
        List<Path> files = all.filter(file -> file.endsWith(ending)).toList();
        if (files.isEmpty()) {
          throw new IllegalArgumentException("no file matches " + change);
        }
        for (Path file : files) {
          Files.writeString(file, change.replaceAll(".*=", "") + "\n");
        }
      }
    }
  }

  /** Adds the device 253:3 with an ext4 that has had no errors, and returns its error counter. */
  @CanIgnoreReturnValue
  Path addExt4Device() throws IOException {
    write("sys/dev/dm-3/size", "8");
    Files.createSymbolicLink(root.resolve("sys/dev/block/253:3"), Path.of("../dm-3"));
    return write("sys/fs/ext4/dm-3/errors_count", "0");
  }

  /**
   * Adds or replaces the mount at a directory, which is created. The class comment explains the
   * line.
   */
  @CanIgnoreReturnValue
  Path mount(String directory, String line) throws IOException {
    Path point = Files.createDirectories(root.resolve(directory));
    mounts.removeIf(mount -> mount.contains(" " + point + " "));
    int id = mountIds.computeIfAbsent(point, unused -> ROOT_ID + 1 + mountIds.size());
    // A line starts with the IDs of the mount and of its parent.
    mounts.add(id + " " + ROOT_ID + " " + line.replace(" @ ", " " + point + " "));
    writeMountTable(String.join("\n", mounts));
    return point;
  }

  void unmount(Path point) throws IOException {
    mounts.removeIf(mount -> mount.contains(" " + point + " "));
    writeMountTable(String.join("\n", mounts));
  }

  /** Writes a mount table that has the root filesystem and these complete lines. */
  void writeMountTable(String lines) throws IOException {
    write("proc/self/mountinfo", lines.isEmpty() ? ROOT_MOUNT : ROOT_MOUNT + "\n" + lines);
  }

  static void createNamedPipe(Path file) throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
  }

  @CanIgnoreReturnValue
  Path write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    return Files.writeString(root.resolve(name), text);
  }

  /** Writes a file so that a concurrent reader never sees it empty. */
  synchronized void replace(String name, String text) throws IOException {
    Files.move(write(name + ".new", text), root.resolve(name), StandardCopyOption.ATOMIC_MOVE);
  }
}

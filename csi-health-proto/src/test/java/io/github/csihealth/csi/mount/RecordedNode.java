package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/**
 * A node in a folder, with a mount table and a sysfs that the test writes, and a virtual clock.
 * {@link #stage} loads a sysfs that {@code tests/kernel/run --record} has recorded.
 *
 * <p>A line for {@link #mount} is the end of one in {@code /proc/self/mountinfo}: {@code DEVICE
 * ROOT @ OPTIONS - TYPE SOURCE SUPERBLOCK_OPTIONS}, where "@" stands for the mount point.
 */
final class RecordedNode implements AutoCloseable {

  private record Timer(long due, Supplier<CompletableFuture<?>> task) {}

  private static final String ROOT_MOUNT = "1 1 0:1 / / rw - rootfs none rw";

  /** The calls of these kinds time out at once. Other calls never time out. */
  volatile Set<Watchdog.Kind> callsThatTimeOut = Set.of();

  private volatile ThrowingCallable inEachWait = () -> {};
  private volatile ThrowingCallable atEachReadOfTheClock = () -> {};

  final Path root;
  private final Instant start = Instant.now().truncatedTo(ChronoUnit.SECONDS);
  private final AtomicLong nanos = new AtomicLong();
  private final Queue<Timer> timers = new ConcurrentLinkedQueue<>();
  private final Map<Path, Integer> ids = new HashMap<>();
  private final List<String> mounts = new ArrayList<>();
  private boolean isClosed;

  RecordedNode(Path folder) throws IOException {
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
    return checksWith(
        (delay, kind, result) -> {
          if (callsThatTimeOut.contains(kind)) {
            result.completeExceptionally(new TimeoutException());
          }
        });
  }

  /** Returns such checks, except that any system call times out after this much real time. */
  MountHealth checksWithRealTimeout(Duration timeout) {
    return checksWith(Watchdog.REAL_TIMER).withTimeout(timeout);
  }

  private MountHealth checksWith(Watchdog.Timer callTimer) {
    var time =
        new Time() {
          @Override
          public long read() {
            runHook(atEachReadOfTheClock);
            return nanos.get();
          }

          @Override
          CompletableFuture<Void> after(Duration delay) {
            nanos.addAndGet(delay.toNanos());
            return CompletableFuture.runAsync(() -> runHook(inEachWait));
          }

          @Override
          Watchdog.Timer callTimer() {
            return callTimer;
          }

          @Override
          Instant now() {
            return wallClock();
          }

          @Override
          void schedule(Duration delay, Supplier<CompletableFuture<?>> task) {
            timers.add(new Timer(nanos.get() + delay.toNanos(), task));
          }
        };
    return MountHealth.defaultsFor(root, time);
  }

  /** Sets what happens whenever a check waits between two samples of a device. */
  void inEachWait(ThrowingCallable hook) {
    inEachWait = hook;
  }

  void atEachReadOfTheClock(ThrowingCallable hook) {
    atEachReadOfTheClock = hook;
  }

  private synchronized void runHook(ThrowingCallable hook) {
    if (!isClosed) {
      assertThatCode(hook).doesNotThrowAnyException();
    }
  }

  /**
   * Stops the hooks, which write files. A call that has timed out outlives its test, and would
   * otherwise run them while JUnit deletes the folder.
   */
  @Override
  public synchronized void close() {
    isClosed = true;
  }

  Duration elapsed() {
    return Duration.ofNanos(nanos.get());
  }

  Instant wallClock() {
    return start.plus(elapsed());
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
    mounts.add(
        ids.computeIfAbsent(point, unused -> ids.size() + 2)
            + " 1 "
            + line.replace(" @ ", " " + point + " "));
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

  /** Lets time pass between two checks, and runs what was scheduled for it. */
  void advanceSeconds(int seconds) {
    advance(Duration.ofSeconds(seconds));
  }

  void advance(Duration duration) {
    long end = nanos.get() + duration.toNanos();
    while (!timers.isEmpty() && timers.element().due() <= end) {
      Timer next = timers.remove();
      nanos.accumulateAndGet(next.due(), Math::max);
      next.task().get().join();
    }
    nanos.set(end);
  }

  /** Lets time pass in which the process does not run. */
  void freezeSeconds(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  int scheduledTasks() {
    return timers.size();
  }

  /** Returns "Healthy", or all conditions of a report, joined by " + ". */
  static String text(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
            .map(Object::toString)
            .collect(Collectors.joining(" + "));
  }

  /** Like {@link #text}, but with only the reason of each condition. */
  static String reasons(VolumeHealthReport report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
            .map(VolumeHealthCondition::reason)
            .collect(Collectors.joining(" + "));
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

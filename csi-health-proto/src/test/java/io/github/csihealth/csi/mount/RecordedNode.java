package io.github.csihealth.csi.mount;

import static org.assertj.core.api.Assertions.assertThatCode;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.model.HealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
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
 * A node whose sysfs was recorded by {@code tests/kernel/run --record}. The first line of a
 * recording describes the mount; the others are {@code DIRECTORY/}, {@code FILE = TEXT} or {@code
 * LINK -> TARGET}.
 */
final class RecordedNode implements AutoCloseable {

  private record Timer(long due, Supplier<CompletableFuture<?>> task) {}

  volatile ThrowingCallable inEachWait = () -> {};
  volatile ThrowingCallable atEachReadOfTheClock = () -> {};

  /** The calls of these kinds time out at once. Other calls never time out. */
  volatile Set<Watchdog.Kind> callsThatTimeOut = Set.of();

  final Path root;
  private final AtomicLong nanos = new AtomicLong();
  private final Queue<Timer> timers = new ConcurrentLinkedQueue<>();
  private final Map<Path, Integer> ids = new HashMap<>();
  private final List<String> mounts = new ArrayList<>(List.of("1 1 0:1 / / rw - rootfs none rw"));
  private boolean isClosed;

  RecordedNode(Path folder) throws IOException {
    root = folder.toRealPath();
    write("sys/dev/block/1:0/size", "8"); // Every node has some other device.
    write("proc/self/mountinfo", mounts.get(0));
  }

  /** Returns mount checks for this node, whose waits take no real time. */
  MountHealth checks(Duration timeout) {
    return checks().withTimeout(timeout);
  }

  /** Returns such checks with the default timeout. */
  MountHealth checks() {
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
            return (delay, kind, result) -> {
              if (callsThatTimeOut.contains(kind)) {
                result.completeExceptionally(new TimeoutException());
              }
            };
          }

          @Override
          void schedule(Duration delay, Supplier<CompletableFuture<?>> task) {
            timers.add(new Timer(nanos.get() + delay.toNanos(), task));
          }
        };
    return MountHealth.defaultsFor(root, time);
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

  /**
   * Stages the recorded volume for a driver. An ext4 volume is mounted as XFS, which needs no
   * further files in sysfs.
   */
  @CanIgnoreReturnValue
  Path stage(String driver, String recording) throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of("src/test/resources/sysfs", recording + ".txt"));
    for (String line : lines.subList(1, lines.size())) {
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
    List<String> mount = List.of(lines.get(0).replaceAll(".*: ", "").split(" ", -1));
    return mount(
        "plugins/kubernetes.io/csi/" + driver + "/" + recording + "/globalmount",
        mount.get(0)
            + " / @ rw - "
            + mount.get(1).replace("ext4", "xfs")
            + " "
            + mount.get(2)
            + " rw");
  }

  /**
   * Adds a mount. Its line of the mount table starts at the device number, and has "@" for the
   * directory.
   */
  @CanIgnoreReturnValue
  Path mount(String directory, String line) throws IOException {
    Path point = Files.createDirectories(root.resolve(directory));
    mounts.removeIf(mount -> mount.contains(" " + point + " "));
    mounts.add(
        ids.computeIfAbsent(point, unused -> ids.size() + 2)
            + " 1 "
            + line.replace(" @ ", " " + point + " "));
    write("proc/self/mountinfo", String.join("\n", mounts));
    return point;
  }

  void unmount(Path point) throws IOException {
    mounts.removeIf(mount -> mount.contains(" " + point + " "));
    write("proc/self/mountinfo", String.join("\n", mounts));
  }

  /**
   * Applies changes such as {@code md/degraded=0; md/level=raid0} to all sysfs files whose paths
   * have these endings.
   */
  void change(String changes) throws IOException {
    for (String change : changes.split("; ", -1)) {
      String pattern = ".*/" + change.replaceAll("=.*", "");
      try (Stream<Path> all = Files.walk(root.resolve("sys"))) {
        List<Path> files = all.filter(file -> file.toString().matches(pattern)).toList();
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
  void advance(int seconds) {
    long end = nanos.get() + Duration.ofSeconds(seconds).toNanos();
    while (!timers.isEmpty() && timers.element().due() <= end) {
      Timer next = timers.remove();
      nanos.accumulateAndGet(next.due(), Math::max);
      next.task().get().join();
    }
    nanos.set(end);
  }

  /** Lets time pass in which the process does not run. */
  void freeze(int seconds) {
    nanos.addAndGet(Duration.ofSeconds(seconds).toNanos());
  }

  int scheduledTasks() {
    return timers.size();
  }

  static String text(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.conditions().stream(), report.unknownConditions().stream())
            .map(Object::toString)
            .collect(Collectors.joining(" + "));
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

package io.github.csihealth.benchmarks;

import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** One round of checks of the mounts in a folder. The script {@code mounts} creates them. */
public final class MountBenchmark {

  private static final int ROUNDS = 7;

  private MountBenchmark() {}

  public static void main(String[] args) throws IOException {
    List<Path> paths;
    try (Stream<Path> all = Files.list(Path.of(args[0]))) {
      paths = all.toList();
    }
    MountHealth mounts = MountHealth.defaults();
    System.out.printf(
        Locale.ROOT,
        "%d mounts: checkAll %d ms, one request each %d ms, Files.getFileStore %d ms%n",
        paths.size(),
        medianMillis(
            () -> mounts.checkAll(paths).values().stream().allMatch(VolumeHealthReport::isHealthy)),
        medianMillis(() ->
            paths.stream()
                .map(path -> new HealthRequest("id", path.toString(), "", Map.of()))
                .allMatch(request -> mounts.get(request).orElseThrow().isHealthy())),
        medianMillis(() -> paths.stream().allMatch(MountBenchmark::hasSpace)));
  }

  private static boolean hasSpace(Path path) {
    try {
      return Files.getFileStore(path).getUsableSpace() > 0;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long medianMillis(BooleanSupplier round) {
    long[] nanos = new long[ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
      long start = System.nanoTime();
      if (!round.getAsBoolean()) {
        throw new IllegalStateException("a mount is not healthy");
      }
      nanos[i] = System.nanoTime() - start;
    }
    Arrays.sort(nanos);
    return Duration.ofNanos(nanos[ROUNDS / 2]).toMillis();
  }
}

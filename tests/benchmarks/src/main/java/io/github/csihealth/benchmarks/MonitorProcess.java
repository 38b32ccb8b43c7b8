package io.github.csihealth.benchmarks;

import com.google.common.collect.ImmutableList;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** The health monitor or a similar sidecar, beside a driver, and what it uses. */
final class MonitorProcess implements AutoCloseable {

  private static final String MONITOR = "examples/health-monitor/";
  private static final String JAR = MONITOR + "target/health-monitor.jar";
  private static final Duration STALLED = Duration.ofMinutes(2);

  private final long start = System.nanoTime();
  private final Process process;

  /**
   * Starts a sidecar for the cluster and its driver.
   *
   * @param command takes the flags of the upstream sidecar
   */
  static MonitorProcess sidecar(List<String> command, BenchmarkCluster cluster, String... flags)
      throws IOException {
    List<String> connected =
        ImmutableList.<String>builder()
            .addAll(command)
            .add("--csi-address=" + cluster.driver.endpoint(), "--kubeconfig=" + cluster.kubeconfig)
            .build();
    return new MonitorProcess(connected, flags);
  }

  MonitorProcess(List<String> command, String... flags) throws IOException {
    process = start(command, flags);
  }

  /**
   * The command of the packaged monitor, which is found from the root of the repository. It has the
   * JVM settings of the Dockerfile, and an AOT cache that is trained as there.
   */
  static List<String> monitor() throws IOException, InterruptedException {
    return monitor(JAR, "run");
  }

  private static List<String> monitor(String jar, String subcommand)
      throws IOException, InterruptedException {
    Path cache = Files.createTempFile("health-monitor", ".aot");
    cache.toFile().deleteOnExit();
    List<String> training =
        java(
            "-XX:AOTCacheOutput=" + cache,
            "-Xlog:aot=error",
            "-XX:-AOTAdapterCaching",
            "-XX:-AOTRecordTraining",
            "-cp",
            jar,
            "io.github.csihealth.examples.monitor.AotTraining");
    // By default, the JVM ignores a cache that it cannot use.
    List<String> check = java("-XX:AOTCache=" + cache, "-XX:AOTMode=on", "-jar", jar, "--version");
    for (List<String> command : List.of(training, check)) {
      if (start(command).waitFor() != 0) {
        throw new IllegalStateException("failed: " + String.join(" ", command));
      }
    }
    return java("-XX:AOTCache=" + cache, "-jar", jar, subcommand);
  }

  /**
   * Returns the commands of the JVM image and, with {@code -Dcsihealth.native=true}, of the native
   * binary, by name. If {@code CSI_HEALTH_BASELINE} names the folder of the last release, its JVM
   * image is among them. The caller may add others.
   */
  static Map<String, List<String>> builds(String subcommand)
      throws IOException, InterruptedException {
    var builds = new LinkedHashMap<String, List<String>>();
    builds.put("JVM", monitor(JAR, subcommand));
    if (Boolean.getBoolean("csihealth.native")) {
      builds.put("native", List.of(MONITOR + "target/health-monitor", subcommand));
    }
    String baseline = System.getenv("CSI_HEALTH_BASELINE");
    if (baseline != null) {
      builds.put("baseline", monitor(baseline + "/health-monitor.jar", subcommand));
    }
    return builds;
  }

  private static List<String> java(String... arguments) {
    String home = System.getProperty("java.home");
    return ImmutableList.<String>builder()
        .add(home + "/bin/java", "@" + MONITOR + "jvm.options", "@" + MONITOR + "image.options")
        .add(arguments)
        .build();
  }

  private static Process start(List<String> command, String... arguments) throws IOException {
    return new ProcessBuilder(
            ImmutableList.<String>builder().addAll(command).add(arguments).build())
        .redirectErrorStream(true)
        .redirectOutput(Redirect.DISCARD)
        .start();
  }

  /** The time since its start. */
  double seconds() {
    return (System.nanoTime() - start) / 1e9;
  }

  /** Waits until a count is reached, and fails if it stops growing. */
  void await(String what, long wanted, LongSupplier count, Duration pause)
      throws InterruptedException {
    long last = -1;
    double grownAt = 0;
    for (long now = count.getAsLong(); now < wanted; now = count.getAsLong()) {
      requireAlive();
      if (now > last) {
        last = now;
        grownAt = seconds();
      } else if (seconds() - grownAt > STALLED.toSeconds()) {
        throw new IllegalStateException("only %d of %d %s arrived".formatted(now, wanted, what));
      }
      Thread.sleep(pause);
    }
  }

  void awaitSuccess() throws InterruptedException {
    if (process.waitFor() != 0) {
      throw new IllegalStateException("the command failed with code " + process.exitValue());
    }
  }

  void requireAlive() {
    if (!process.isAlive()) {
      throw new IllegalStateException("the monitor ended with code " + process.exitValue());
    }
  }

  /** The CPU time since its start. */
  double cpuSeconds() {
    return process.info().totalCpuDuration().orElseThrow().toMillis() / 1000.0;
  }

  double residentMebibytes() throws IOException {
    return mebibytes("VmRSS:");
  }

  double peakMebibytes() throws IOException {
    return mebibytes("VmHWM:");
  }

  /** Resident memory without the pages of files, which the kernel can drop at any time. */
  double anonymousMebibytes() throws IOException {
    return mebibytes("RssAnon:");
  }

  private double mebibytes(String field) throws IOException {
    return Files.readAllLines(Path.of("/proc", Long.toString(process.pid()), "status")).stream()
            .filter(line -> line.startsWith(field))
            .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
            .findFirst()
            .orElseThrow()
        / 1024.0;
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}

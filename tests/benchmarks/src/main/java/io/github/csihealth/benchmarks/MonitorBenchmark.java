package io.github.csihealth.benchmarks;

import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Measures the packaged health monitor on a real API server. */
public final class MonitorBenchmark {

  private static final Duration QUIET = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(10);

  private record Cost(double cpuSeconds, double mebibytes) {}

  private MonitorBenchmark() {}

  /**
   * Takes the number of claims, 3,000 by default, and the path of another sidecar to compare the
   * monitor with, which is started with {@code --events}.
   */
  public static void main(String[] args) throws Exception {
    int claims = args.length == 0 ? 3000 : Integer.parseInt(args[0]);
    Map<String, List<String>> builds = MonitorProcess.builds("run");
    warmUp(builds.values().iterator().next(), Math.min(claims, 3000));
    var costs = new LinkedHashMap<String, Cost>();
    for (Map.Entry<String, List<String>> build : builds.entrySet()) {
      System.out.println(build.getKey() + ":");
      costs.put(build.getKey(), measure(build.getValue(), claims, QUIET));
    }
    if (args.length > 1) {
      System.out.println(args[1] + ":");
      Cost theirs = measure(List.of(args[1], "--events"), claims, QUIET);
      costs.forEach(
          (name, ours) -> {
            print("CPU ratio, " + name, "%.2f", ours.cpuSeconds / theirs.cpuSeconds);
            print("memory ratio, " + name, "%.2f", ours.mebibytes / theirs.mebibytes);
          });
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  /** Otherwise this JVM would compile its own driver and watches beside the first sidecar only. */
  private static void warmUp(List<String> command, int claims) throws Exception {
    System.out.println("warm-up:");
    var unused = measure(command, claims, Duration.ofSeconds(1));
  }

  private static Cost measure(List<String> command, int claims, Duration quiet) throws Exception {
    try (var cluster = new BenchmarkCluster()) {
      cluster.addClaims(claims);
      return measure(command, cluster, claims, quiet);
    }
  }

  @SuppressWarnings("try") // The watches are of use by being there.
  private static Cost measure(
      List<String> command, BenchmarkCluster cluster, int claims, Duration quiet) throws Exception {
    Set<String> written = ConcurrentHashMap.newKeySet();
    Set<String> announced = ConcurrentHashMap.newKeySet();
    ApiWrites before = ApiWrites.of(cluster.client);
    try (var patches =
            cluster
                .client
                .persistentVolumeClaims()
                .inNamespace(BenchmarkCluster.NAMESPACE)
                .watch(
                    watcher(
                        claim -> {
                          if (claim.getStatus().getHealthStatus() != null) {
                            written.add(claim.getMetadata().getName());
                          }
                        }));
        var events =
            cluster
                .client
                .v1()
                .events()
                .inNamespace(BenchmarkCluster.NAMESPACE)
                .withField("reason", "VolumeHealthAbnormal")
                .watch(watcher(event -> announced.add(event.getInvolvedObject().getName())));
        var monitor = new MonitorProcess(command, cluster.driver, cluster.kubeconfig, -1)) {
      monitor.await("patches", 1, written::size, PAUSE);
      print("first write after", "%.1f s", monitor.seconds());
      monitor.await("patches", claims, written::size, PAUSE);
      print("all " + claims + " written after", "%.1f s", monitor.seconds());
      monitor.await("Events", claims, announced::size, PAUSE);
      print("and all Events after", "%.1f s", monitor.seconds());
      double busyCpu = monitor.cpuSeconds();
      print("CPU until then", "%.1f s", busyCpu);
      Thread.sleep(5000); // The informers see the last writes.
      double cpu = monitor.cpuSeconds();
      Thread.sleep(quiet.toMillis());
      print(
          "CPU with nothing to write",
          "%.0f ms/s",
          (monitor.cpuSeconds() - cpu) * 1000 / quiet.toSeconds());
      var cost = new Cost(busyCpu, monitor.residentMebibytes());
      print("resident memory", "%.0f MiB", cost.mebibytes);
      print("of which anonymous", "%.0f MiB", monitor.anonymousMebibytes());
      ApiWrites writes = ApiWrites.of(cluster.client).since(before);
      print("patches", "%.0f", (double) writes.claims());
      print("Events", "%.0f", (double) writes.events());
      return cost;
    }
  }

  private static <T> Watcher<T> watcher(Consumer<T> seen) {
    return new Watcher<>() {
      @Override
      public void eventReceived(Action action, T object) {
        seen.accept(object);
      }

      @Override
      public void onClose(WatcherException cause) {
        System.err.println("a watch of the benchmark failed: " + cause);
      }
    };
  }

  private static void print(String what, String format, double value) {
    System.out.printf("%-28s " + format + "%n", what, value);
  }
}

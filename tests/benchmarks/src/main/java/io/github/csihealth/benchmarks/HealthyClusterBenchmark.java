package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.testkit.driver.CsiMethods;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/** Measures two sidecars side by side, with their default flags, while no volume fails. */
public final class HealthyClusterBenchmark {
  private static final Duration WARM_UP = Duration.ofMinutes(1);

  /** Two default intervals between lists. */
  private static final Duration MEASURED = Duration.ofMinutes(10);

  private HealthyClusterBenchmark() {}

  /** Takes the number of PVCs, and the path of the sidecar to compare the health monitor with. */
  public static void main(String[] args) throws Exception {
    checkArgument(args.length == 2, "pass the number of PVCs, and the path of the Go sidecar");
    List<String> monitor = MonitorProcess.monitor();
    try (var cluster = new BenchmarkCluster()) {
      cluster.addHealthyClaims(Integer.parseInt(args[0]));
      String[] flags = {
        "--csi-address=" + cluster.driver.endpoint(), "--kubeconfig=" + cluster.kubeconfig
      };
      try (var ours = new MonitorProcess(monitor, flags);
          var theirs = new MonitorProcess(List.of(args[1], "--events"), flags)) {
        measure(cluster, ours, theirs);
      }
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  private static void measure(BenchmarkCluster cluster, MonitorProcess ours, MonitorProcess theirs)
      throws Exception {
    LongSupplier lists = () -> cluster.driver.calls(CsiMethods.LIST_VOLUME_HEALTH);
    ours.await("first lists", 2, lists, Duration.ofSeconds(1));
    Thread.sleep(WARM_UP.toMillis());

    ApiWrites writesBefore = ApiWrites.of(cluster.client);
    long listsBefore = lists.getAsLong();
    double oursBefore = ours.cpuSeconds();
    double theirsBefore = theirs.cpuSeconds();
    Thread.sleep(MEASURED.toMillis());

    print("health monitor", ours, oursBefore);
    print("other sidecar", theirs, theirsBefore);
    System.out.printf(
        "together: %d lists, %s%n",
        lists.getAsLong() - listsBefore, ApiWrites.of(cluster.client).since(writesBefore));
  }

  private static void print(String name, MonitorProcess sidecar, double cpuBefore)
      throws IOException {
    sidecar.requireAlive();
    double millicores = (sidecar.cpuSeconds() - cpuBefore) * 1000 / MEASURED.toSeconds();
    System.out.printf(
        "%s: %.2f millicores, %.0f MiB resident%n", name, millicores, sidecar.residentMebibytes());
  }
}

package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import io.github.csihealth.testkit.driver.CsiMethods;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Measures sidecars side by side, with their default flags, while no volume fails. */
public final class HealthyClusterBenchmark {
  private static final Duration WARM_UP = Duration.ofMinutes(1);

  /** Two default intervals between lists. */
  private static final Duration MEASURED = Duration.ofMinutes(10);

  private HealthyClusterBenchmark() {}

  /** Takes the number of PVCs, and the path of the sidecar to compare the health monitor with. */
  public static void main(String[] args) throws Exception {
    checkArgument(args.length == 2, "pass the number of PVCs, and the path of the Go sidecar");
    Map<String, List<String>> commands = MonitorProcess.builds("run");
    commands.put("other sidecar", List.of(args[1], "--events"));
    try (var cluster = new BenchmarkCluster()) {
      cluster.addHealthyClaims(Integer.parseInt(args[0]));
      String[] flags = {
        "--csi-address=" + cluster.driver.endpoint(), "--kubeconfig=" + cluster.kubeconfig
      };
      var sidecars = new LinkedHashMap<String, MonitorProcess>();
      try {
        for (Map.Entry<String, List<String>> command : commands.entrySet()) {
          sidecars.put(command.getKey(), new MonitorProcess(command.getValue(), flags));
        }
        measure(cluster, sidecars);
      } finally {
        sidecars.values().forEach(MonitorProcess::close);
      }
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  private static void measure(BenchmarkCluster cluster, Map<String, MonitorProcess> sidecars)
      throws Exception {
    LongSupplier lists = () -> cluster.driver.calls(CsiMethods.LIST_VOLUME_HEALTH);
    for (MonitorProcess sidecar : sidecars.values()) {
      sidecar.await("first lists", sidecars.size(), lists, Duration.ofSeconds(1));
    }
    Thread.sleep(WARM_UP.toMillis());

    ApiWrites writesBefore = ApiWrites.of(cluster.client);
    long listsBefore = lists.getAsLong();
    Map<String, Double> cpuBefore =
        Map.copyOf(Maps.transformValues(sidecars, MonitorProcess::cpuSeconds));
    Thread.sleep(MEASURED.toMillis());

    for (Map.Entry<String, MonitorProcess> sidecar : sidecars.entrySet()) {
      print(sidecar.getKey(), sidecar.getValue(), requireNonNull(cpuBefore.get(sidecar.getKey())));
    }
    System.out.printf(
        "together: %d lists, %s%n",
        lists.getAsLong() - listsBefore, ApiWrites.of(cluster.client).since(writesBefore));
  }

  private static void print(String name, MonitorProcess sidecar, double cpuBefore)
      throws IOException {
    sidecar.requireAlive();
    double millicores = (sidecar.cpuSeconds() - cpuBefore) * 1000 / MEASURED.toSeconds();
    System.out.printf(
        "%s: %.2f millicores, %.0f MiB resident, of which %.0f MiB anonymous%n",
        name, millicores, sidecar.residentMebibytes(), sidecar.anonymousMebibytes());
  }
}

package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.collect.ImmutableMap.toImmutableMap;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.Multimap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Measures sidecars side by side, with their default flags, while no volume fails. */
public final class HealthyClusterBenchmark {
  private static final String GO = "Go";
  private static final int COPIES = 3;
  private static final Duration WARM_UP = Duration.ofMinutes(1);

  /** Two default intervals between lists. */
  private static final Duration MEASURED = Duration.ofMinutes(10);

  private HealthyClusterBenchmark() {}

  /** Takes the number of PVCs, and optionally the path of the Go sidecar. */
  public static void main(String[] args) throws Exception {
    checkArgument(
        args.length > 0, "pass the number of PVCs, and optionally the path of the Go sidecar");
    Map<String, List<String>> commands = MonitorProcess.builds("run");
    if (args.length > 1) {
      commands.put(GO, List.of(args[1], "--events"));
    }
    try (var cluster = new BenchmarkCluster()) {
      cluster.addHealthyClaims(Integer.parseInt(args[0]));
      LongSupplier lists = () -> cluster.lists(/* unhealthyVolumes= */ 0);
      Multimap<String, MonitorProcess> sidecars = LinkedListMultimap.create();
      try {
        startInTurn(cluster, lists, commands, sidecars);
        measure(cluster, lists, sidecars);
      } finally {
        sidecars.values().forEach(MonitorProcess::close);
      }
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  /** Starts each sidecar after the first list of the one before, so that no two list at once. */
  private static void startInTurn(
      BenchmarkCluster cluster,
      LongSupplier lists,
      Map<String, List<String>> commands,
      Multimap<String, MonitorProcess> sidecars)
      throws Exception {
    for (int copy = 0; copy < COPIES; copy++) {
      for (Map.Entry<String, List<String>> command : commands.entrySet()) {
        MonitorProcess sidecar = MonitorProcess.sidecar(command.getValue(), cluster);
        sidecars.put(command.getKey(), sidecar);
        sidecar.await("first lists", sidecars.size(), lists, Duration.ofSeconds(1));
      }
    }
  }

  private static void measure(
      BenchmarkCluster cluster, LongSupplier lists, Multimap<String, MonitorProcess> sidecars)
      throws Exception {
    Thread.sleep(WARM_UP);
    ApiWrites writesBefore = ApiWrites.of(cluster.client);
    long listsBefore = lists.getAsLong();
    Map<MonitorProcess, Double> cpuBefore =
        sidecars.values().stream()
            .collect(toImmutableMap(each -> each, MonitorProcess::cpuSeconds));
    Thread.sleep(MEASURED);

    var figures = new Figures();
    for (Map.Entry<String, MonitorProcess> entry : sidecars.entries()) {
      MonitorProcess sidecar = entry.getValue();
      sidecar.requireAlive();
      double cpuSeconds = sidecar.cpuSeconds() - requireNonNull(cpuBefore.get(sidecar));
      figures.add(entry.getKey(), "millicores", cpuSeconds * 1000 / MEASURED.toSeconds());
      figures.add(entry.getKey(), "resident MiB", sidecar.residentMebibytes());
      figures.add(entry.getKey(), "anonymous MiB", sidecar.anonymousMebibytes());
    }
    figures.print(GO);
    System.out.printf(
        "together: %d lists, %s%n",
        lists.getAsLong() - listsBefore, ApiWrites.of(cluster.client).since(writesBefore));
  }
}

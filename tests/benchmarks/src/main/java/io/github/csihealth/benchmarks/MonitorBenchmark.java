package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkState;

import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** Measures sidecars in turn on a real API server, while each stores a failure of every volume. */
public final class MonitorBenchmark {
  private static final String GO = "Go";
  private static final int RUNS = 3;
  private static final Duration PAUSE = Duration.ofMillis(10);

  /** In this time, the informers see the last writes, and the health monitor trims its heap. */
  private static final Duration SETTLING = Duration.ofSeconds(7);

  private static final int WARM_UP_LISTS = 3;
  private static final int MEASURED_LISTS = 20;

  private final BenchmarkCluster cluster;
  private final int claims;
  private final Figures figures = new Figures();

  private MonitorBenchmark(BenchmarkCluster cluster, int claims) {
    this.cluster = cluster;
    this.claims = claims;
  }

  /** Takes the number of PVCs, 3,000 by default, and optionally the path of the Go sidecar. */
  public static void main(String[] args) throws Exception {
    int claims = args.length == 0 ? 3000 : Integer.parseInt(args[0]);
    Map<String, List<String>> commands = MonitorProcess.builds("run");
    if (args.length > 1) {
      commands.put(GO, List.of(args[1], "--events"));
    }
    try (var cluster = new BenchmarkCluster()) {
      cluster.addClaims(claims);
      new MonitorBenchmark(cluster, claims).compare(commands);
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  private void compare(Map<String, List<String>> commands) throws Exception {
    for (int run = 1; run <= RUNS; run++) {
      for (Map.Entry<String, List<String>> sidecar : commands.entrySet()) {
        System.out.printf("run %d of %d: %s%n", run, RUNS, sidecar.getKey());
        if (cluster.hasEvents()) {
          cluster.clearStoredHealth(claims);
        }
        measureFailure(sidecar.getKey(), sidecar.getValue());
        measureList(sidecar.getKey(), sidecar.getValue());
      }
    }
    figures.print(GO);
  }

  /** Runs a sidecar at its default interval, but without a rate limit, until all is stored. */
  @SuppressWarnings("try") // The watches are of use by being there.
  private void measureFailure(String name, List<String> command) throws Exception {
    Set<String> patched = ConcurrentHashMap.newKeySet();
    Set<String> announced = ConcurrentHashMap.newKeySet();
    ApiWrites before = ApiWrites.of(cluster.client);
    try (var patches = watchPatches(patched);
        var events = watchEvents(announced);
        var sidecar = MonitorProcess.sidecar(command, cluster, "--kube-api-qps=-1")) {
      sidecar.await("patches", 1, patched::size, PAUSE);
      figures.add(name, "seconds to the first patch", sidecar.seconds());
      sidecar.await("patches", claims, patched::size, PAUSE);
      sidecar.await("Events", claims, announced::size, PAUSE);
      figures.add(name, "seconds to all patches and Events", sidecar.seconds());
      figures.add(name, "CPU seconds until then", sidecar.cpuSeconds());
      Thread.sleep(SETTLING);
      figures.add(name, "resident MiB", sidecar.residentMebibytes());
      figures.add(name, "anonymous MiB", sidecar.anonymousMebibytes());
      figures.add(name, "peak resident MiB", sidecar.peakMebibytes());
    }
    ApiWrites writes = ApiWrites.of(cluster.client).since(before);
    figures.add(name, "patches", (double) writes.claims());
    figures.add(name, "Events", (double) writes.events());
  }

  /** Restarts a sidecar with a short interval, and measures lists that change nothing. */
  private void measureList(String name, List<String> command) throws Exception {
    ApiWrites before = ApiWrites.of(cluster.client);
    LongSupplier lists = () -> cluster.lists(claims);
    long first = lists.getAsLong() + 1 + WARM_UP_LISTS;
    try (var sidecar = MonitorProcess.sidecar(command, cluster, "--list-volumes-interval=100ms")) {
      sidecar.await("lists", first, lists, PAUSE);
      double cpuBefore = sidecar.cpuSeconds();
      sidecar.await("lists", first + MEASURED_LISTS, lists, PAUSE);
      double cpuMillis = (sidecar.cpuSeconds() - cpuBefore) * 1000;
      figures.add(name, "CPU milliseconds per list", cpuMillis / MEASURED_LISTS);
    }
    long patches = ApiWrites.of(cluster.client).since(before).claims();
    checkState(patches == 0, "%s patched %s PVCs whose health was unchanged", name, patches);
  }

  /** Collects the names of the PVCs that get health from now on. */
  private Watch watchPatches(Set<String> names) {
    var pvcs = cluster.client.persistentVolumeClaims().inNamespace(BenchmarkCluster.NAMESPACE);
    var firstOnly = new ListOptionsBuilder().withLimit(1L).build();
    return pvcs.withResourceVersion(pvcs.list(firstOnly).getMetadata().getResourceVersion())
        .watch(
            watcher(claim -> {
              if (claim.getStatus().getHealthStatus() != null) {
                names.add(claim.getMetadata().getName());
              }
            }));
  }

  /** Collects the names of the PVCs that have a warning. */
  private Watch watchEvents(Set<String> names) {
    return cluster
        .client
        .v1()
        .events()
        .inNamespace(BenchmarkCluster.NAMESPACE)
        .withField("reason", "VolumeHealthAbnormal")
        .watch(watcher(event -> names.add(event.getInvolvedObject().getName())));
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
}

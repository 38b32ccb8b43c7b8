package io.github.csihealth.benchmarks;

import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Counts the writes of the packaged health monitor and of 100 kubelets in a cluster whose volumes
 * are all unhealthy, cycle after cycle.
 */
public final class ScaleBenchmark {

  private static final int NODES = 100;
  private static final int CYCLES = 60;

  private final BenchmarkCluster cluster;
  private final MonitorProcess monitor;
  private final List<FakeKubelet> kubelets;
  private final ApiWrites atStart;

  private ScaleBenchmark(BenchmarkCluster cluster, MonitorProcess monitor, ApiWrites atStart) {
    this.atStart = atStart;
    this.cluster = cluster;
    this.monitor = monitor;
    kubelets = IntStream.range(0, NODES).mapToObj(i -> cluster.kubelet("node-" + i)).toList();
  }

  /** Takes the number of claims, 5,000 by default, and the writes in a second, 50 by default. */
  public static void main(String[] args) throws Exception {
    int claims = args.length > 0 ? Integer.parseInt(args[0]) : 5000;
    int rate = args.length > 1 ? Integer.parseInt(args[1]) : 50;
    List<String> command = MonitorProcess.monitor();
    try (var cluster = new BenchmarkCluster()) {
      cluster.addClaims(claims);
      cluster.addPods(claims, NODES);
      ApiWrites atStart = ApiWrites.of(cluster.client);
      try (var monitor =
          MonitorProcess.sidecar(
              command, cluster, "--list-volumes-interval=1s", "--kube-api-qps=" + rate)) {
        new ScaleBenchmark(cluster, monitor, atStart).run(claims);
      }
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }

  private void run(int claims) throws Exception {
    System.out.println(
        "writes to                claims  Events    pods  CSINodes  cycles     CPU   memory");
    measure("all volumes fail", () -> written(claims));
    measure("nothing changes", () -> cycles(CYCLES));
    cluster.driver.healthy(BenchmarkCluster.volume(0));
    measure("one volume recovers", () -> cycles(5));
    cluster.fail(0);
    measure("it fails again", () -> cycles(5));
  }

  private interface Phase {
    void await() throws Exception;
  }

  private void measure(String what, Phase phase) throws Exception {
    ApiWrites before = ApiWrites.of(cluster.client);
    int cycles = cycles();
    double cpu = monitor.cpuSeconds();
    BenchmarkCluster.forEach(NODES, i -> kubelets.get(i).poll());
    phase.await();
    ApiWrites writes = ApiWrites.of(cluster.client).since(before);
    System.out.printf(
        "%-23s %7d %7d %7d %9d %7d %5.1f s %4.0f MiB%n",
        what,
        writes.claims(),
        writes.events(),
        writes.pods(),
        writes.csiNodes(),
        cycles() - cycles,
        monitor.cpuSeconds() - cpu,
        monitor.residentMebibytes());
  }

  /** How often the monitor has asked the driver for all volumes. */
  private int cycles() {
    return cluster.driver.calls(CsiMethods.CONTROLLER_GET_CAPABILITIES);
  }

  private void written(long claims) throws Exception {
    Duration pause = Duration.ofSeconds(1);
    // The first patch of each PVC has bound it.
    monitor.await("patches", claims, () -> ApiWrites.of(cluster.client).claims() - claims, pause);
    monitor.await(
        "Events", claims, () -> ApiWrites.of(cluster.client).since(atStart).events(), pause);
    cycles(5); // Surplus writes count too.
  }

  private void cycles(int count) throws InterruptedException {
    int end = cycles() + count;
    while (cycles() < end) {
      monitor.requireAlive();
      Thread.sleep(100);
    }
  }
}

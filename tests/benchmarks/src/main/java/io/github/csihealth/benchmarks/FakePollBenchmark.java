package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.math.Quantiles;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntToDoubleFunction;

/**
 * Measures how long {@link FakeMonitor#report} and the poll of a {@link FakeKubelet} without
 * volumes take, in clusters of two sizes. It uses only the testkit's public API, so it also runs on
 * another commit's jars.
 */
public final class FakePollBenchmark {
  private static final List<Integer> PVC_COUNTS = List.of(200, 2000);
  private static final List<Integer> POD_COUNTS = List.of(100, 1000);
  private static final int PODS_PER_NODE = 20;
  private static final int CALLS = 100;
  private static final int RUNS = 3;
  private static final int WARM_UP_RUNS = 3;

  private FakePollBenchmark() {}

  public static void main(String[] args) {
    print("PVCs: FakeMonitor.report", PVC_COUNTS, FakePollBenchmark::measureReport);
    print("pods: poll of an idle FakeKubelet", POD_COUNTS, FakePollBenchmark::measureIdlePoll);
  }

  private static void print(String figure, List<Integer> sizes, IntToDoubleFunction measure) {
    for (int run = 0; run < WARM_UP_RUNS; run++) {
      var _ = measure.applyAsDouble(sizes.get(0));
    }
    // The sizes take turns, so that neither gains more from the JIT compiler.
    var runsBySize = ArrayListMultimap.<Integer, Double>create();
    for (int run = 0; run < RUNS; run++) {
      sizes.forEach(size -> runsBySize.put(size, measure.applyAsDouble(size)));
    }
    for (int size : sizes) {
      double median = Quantiles.median().compute(runsBySize.get(size));
      System.out.printf("%d %s %.2f ms%n", size, figure, median);
    }
  }

  private static double measureReport(int pvcs) {
    try (var server = InMemoryApiServer.start();
        var cluster = FakeCluster.on(server)) {
      for (int i = 0; i < pvcs; i++) {
        server.boundClaim("shop", "data-" + i, FakeCluster.DRIVER, "vol-" + i);
      }
      FakeMonitor monitor = cluster.monitor();
      double millis = meanMillis(i -> monitor.report("shop", "data-" + i, INACCESSIBLE, "Offline"));
      for (int i = 0; i < CALLS; i++) {
        checkState(server.claim("shop", "data-" + i).health().has(INACCESSIBLE), "not stored");
      }
      return millis;
    }
  }

  private static double measureIdlePoll(int pods) {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start()) {
      for (int i = 0; i < pods; i++) {
        server.boundClaim("shop", "data-" + i, driver.name(), "vol-" + i);
        server.runPod("shop", "web-" + i, "node-" + i / PODS_PER_NODE, "data-" + i);
      }
      for (int node = 0; node < pods / PODS_PER_NODE; node++) {
        var _ = FakeKubelet.of("node-" + node, driver.channel(), server);
      }
      FakeKubelet idle = FakeKubelet.of("idle", driver.channel(), server);
      idle.poll();
      return meanMillis(i -> checkState(idle.poll().isEmpty(), "the poll has problems"));
    }
  }

  private static double meanMillis(IntConsumer call) {
    long start = System.nanoTime();
    for (int i = 0; i < CALLS; i++) {
      call.accept(i);
    }
    return (System.nanoTime() - start) / 1e6 / CALLS;
  }
}

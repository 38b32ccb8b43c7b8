package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.benchmarks.BenchmarkCluster.NAMESPACE;

import com.google.common.math.Quantiles;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.Instant;

/**
 * Measures the decisions of a {@link HealthWatcher} on a real API server. The argument is the
 * number of pods, each with one PVC.
 */
public final class WatcherBenchmark {
  private static final int PODS_PER_NODE = 50;
  private static final int CACHED_CALLS = 100_000;
  private static final int READING_CALLS = 300;
  private static final int LISTING_CALLS = 5;

  private interface Call {
    void run() throws Exception;
  }

  private WatcherBenchmark() {}

  public static void main(String[] args) throws Exception {
    int pods = Integer.parseInt(args[0]);
    try (var cluster = new BenchmarkCluster()) {
      cluster.addHealthyClaims(pods);
      cluster.addPods(pods, /* nodes= */ Math.ceilDiv(pods, PODS_PER_NODE));
      String failed = BenchmarkCluster.volume(0);
      String failure =
          """
          {"status": {"healthStatus": {"lastTransitionTime": "%s",
            "healthConditions": [{"status": "Inaccessible", "reason": "Offline"}]}}}
          """
              .formatted(Instant.now().minusSeconds(3600));
      cluster.patch(ProvisionedVolume.CLAIMS + "/" + failed + "/status", "benchmark", failure);
      try (var watcher =
          HealthWatcher.builder(Fabric8.api(cluster.client))
              .trustWithoutHeartbeat(FakeDriver.DEFAULT_NAME)
              .start()) {
        measure(watcher, failed);
      }
    }
  }

  private static void measure(HealthWatcher watcher, String failed) throws Exception {
    Duration due = Duration.ofMinutes(5);
    Duration notDue = Duration.ofDays(1);
    print(
        "mayActOnPod, no fault",
        CACHED_CALLS,
        () -> expect(Reason.NOT_FAILED, watcher.mayActOnPod(NAMESPACE, "pod-1", due)));
    print(
        "mayActOnPod, waiting",
        CACHED_CALLS,
        () -> expect(Reason.TOO_EARLY, watcher.mayActOnPod(NAMESPACE, "pod-0", notDue)));
    print(
        "mayActOnPod, safe",
        READING_CALLS,
        () -> expect(Reason.SAFE, watcher.mayActOnPod(NAMESPACE, "pod-0", due)));
    print(
        "mayActOnClaim, safe",
        READING_CALLS,
        () -> expect(Reason.SAFE, watcher.mayActOnClaim(NAMESPACE, failed, due)));
    print("awaitCaughtUp", LISTING_CALLS, watcher::awaitCaughtUp);
  }

  private static void expect(Reason reason, Decision decision) {
    checkState(decision.reason() == reason, "expected %s: %s", reason, decision);
  }

  /** Prints the median time of a call. The median also excludes the warm-up. */
  private static void print(String name, int calls, Call call) throws Exception {
    double[] micros = new double[calls];
    for (int i = 0; i < calls; i++) {
      long start = System.nanoTime();
      call.run();
      micros[i] = (System.nanoTime() - start) / 1000.0;
    }
    System.out.printf("%-22s %12.1f microseconds%n", name, Quantiles.median().compute(micros));
  }
}

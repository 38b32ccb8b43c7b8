package io.github.csihealth.benchmarks;

import com.google.common.math.Quantiles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures {@code status} on a cluster so small that most of its time goes into starting. */
public final class StatusBenchmark {
  private static final int CLAIMS = 10;
  private static final int RUNS = 11;

  private StatusBenchmark() {}

  public static void main(String[] args) throws Exception {
    try (var cluster = new BenchmarkCluster()) {
      cluster.addHealthyClaims(CLAIMS);
      for (Map.Entry<String, List<String>> build : MonitorProcess.builds("status").entrySet()) {
        var seconds = new ArrayList<Double>();
        for (int run = 0; run < RUNS; run++) {
          try (var status =
              new MonitorProcess(build.getValue(), "--kubeconfig=" + cluster.kubeconfig)) {
            status.awaitSuccess();
            seconds.add(status.seconds());
          }
        }
        System.out.printf("%s: %.2f s%n", build.getKey(), Quantiles.median().compute(seconds));
      }
    }
    System.exit(0); // Threads of the clients would go on for a while.
  }
}

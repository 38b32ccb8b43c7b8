package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.math.Quantiles;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the CPU time in which a client creates PVCs in a {@link FakeCluster}, and then stores a
 * failure on each. It uses only the testkit's public API, so it also runs on another commit's jars.
 */
public final class FakeClusterBenchmark {
  private static final List<Integer> SIZES = List.of(200, 2000);
  private static final int RUNS = 3;
  private static final int WARM_UP_SIZE = 1000;

  private static final String CLAIMS = "/api/v1/namespaces/shop/persistentvolumeclaims";
  private static final String FAILURE =
      """
      {"status": {"healthStatus": {"lastTransitionTime": "2027-01-01T00:00:00Z",
        "healthConditions": [{"status": "Inaccessible", "reason": "Offline"}]}}}
      """;

  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private record CpuSeconds(double creating, double storing) {}

  private FakeClusterBenchmark() {}

  public static void main(String[] args) throws Exception {
    measure(WARM_UP_SIZE);
    for (int size : SIZES) {
      var creating = new ArrayList<Double>();
      var storing = new ArrayList<Double>();
      for (int run = 0; run < RUNS; run++) {
        CpuSeconds seconds = measure(size);
        creating.add(seconds.creating());
        storing.add(seconds.storing());
      }
      System.out.printf(
          "%d PVCs: creating %.2f s, storing failures %.2f s%n",
          size, Quantiles.median().compute(creating), Quantiles.median().compute(storing));
    }
  }

  private static CpuSeconds measure(int size) throws Exception {
    try (var server = InMemoryApiServer.start();
        var cluster = FakeCluster.on(server).bindNewClaims()) {
      double atStart = cpuSeconds();
      for (int i = 0; i < size; i++) {
        send("POST", server.url() + CLAIMS, "application/json", claimJson(i));
      }
      cluster.sync();
      double afterCreating = cpuSeconds();
      for (int i = 0; i < size; i++) {
        String url = server.url() + CLAIMS + "/data-" + i + "/status";
        send("PATCH", url, "application/merge-patch+json", FAILURE);
      }
      double afterStoring = cpuSeconds();
      for (String claim : server.list("persistentvolumeclaims")) {
        checkState(claim.contains("Bound") && claim.contains("Offline"), "incomplete: %s", claim);
      }
      return new CpuSeconds(afterCreating - atStart, afterStoring - afterCreating);
    }
  }

  private static void send(String method, String url, String contentType, String body)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url))
            .header("Content-Type", contentType)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response = CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
    checkState(response.statusCode() / 100 == 2, "%s %s: %s", method, url, response.body());
  }

  private static double cpuSeconds() {
    Duration total = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    return total.toMillis() / 1000.0;
  }

  private static String claimJson(int number) {
    return """
    {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data-%d"},
     "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
    """
        .formatted(number);
  }
}

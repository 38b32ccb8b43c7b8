import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.*;
import io.micrometer.prometheusmetrics.*;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;

class MyController {
  public static void main(String[] args) throws Exception {
    var metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    var http = HTTPServer.builder().port(Integer.getInteger("port", 8080));
    try (var client = new KubernetesClientBuilder().build();
        var endpoint = http.registry(metrics.getPrometheusRegistry()).buildAndStart();
        var monitor = HealthMonitor.builder(Fabric8.api(client), "csi.vendor.com")
            .source(() -> Vendor.health(args[0]))
            .leaderElection("storage")
            .start()) {
      new HealthMetrics(monitor).bindTo(metrics);
      monitor.awaitTermination();
    }
  }
}

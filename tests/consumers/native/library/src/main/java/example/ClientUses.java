package example;

import static example.Uses.show;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.*;
import io.kubernetes.client.openapi.ApiClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

/** A monitor, a watcher and a replacer, on each client's adapter. */
class ClientUses {
  static void print(String client, String url) throws Exception {
    KubernetesApi api =
        switch (client) {
          case "fabric8-jdk" -> fabric8(new JdkHttpClientFactory(), url);
          case "fabric8-okhttp" -> fabric8(new OkHttpClientFactory(), url);
          case "official" -> OfficialClient.api(new ApiClient().setBasePath(url));
          default -> throw new IllegalArgumentException(client);
        };
    try (var monitor = Storage.monitor(api);
        var watcher = Storage.watcher(api)) {
      Storage.awaitFailure(VolumeReplacer.on(watcher), Storage.POLICY);
      var registry = new SimpleMeterRegistry();
      new HealthMetrics(monitor).bindTo(registry);
      show("health", () -> watcher.claim("shop", "data").orElseThrow().health().conditions());
      show(
          "metrics",
          () ->
              registry.getMetersAsString().lines().filter(line -> line.contains("build")).toList());
    }
  }

  private static KubernetesApi fabric8(HttpClient.Factory http, String url) {
    Config config = Config.empty();
    config.setMasterUrl(url);
    return Fabric8.api(
        new KubernetesClientBuilder().withConfig(config).withHttpClientFactory(http).build());
  }
}

package io.github.csihealth.runtime;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.KubeConfig;
import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.ServiceLoader;

/**
 * The Kubernetes clients that users bring, with their default settings. The consumer tests copy
 * this class, so it uses only public API.
 */
public final class Clients {
  private static final Duration NEVER = Duration.ofDays(1);

  public enum Kind {
    FABRIC8_DEFAULT,
    FABRIC8_JDK,
    FABRIC8_OKHTTP,
    OFFICIAL
  }

  public record Client(KubernetesApi api, Runnable closer) implements AutoCloseable {
    @Override
    public void close() {
      closer.run();
    }
  }

  private Clients() {}

  public static Client open(Kind kind, String kubeconfig) throws IOException {
    if (kind != Kind.OFFICIAL) {
      return open(kind, Config.fromKubeconfig(kubeconfig));
    }
    var config = KubeConfig.loadKubeConfig(new StringReader(kubeconfig));
    return new Client(OfficialClient.api(ClientBuilder.kubeconfig(config).build()), () -> {});
  }

  public static Client open(Kind kind, Config config) {
    return switch (kind) {
      case FABRIC8_DEFAULT -> of(fabric8(config, vertx()));
      case FABRIC8_JDK -> of(fabric8(config, new JdkHttpClientFactory()));
      case FABRIC8_OKHTTP -> of(fabric8(config, new OkHttpClientFactory()));
      case OFFICIAL -> throw new IllegalArgumentException("it has its own configuration");
    };
  }

  /** Its class differs between versions of fabric8. */
  private static HttpClient.Factory vertx() {
    return ServiceLoader.load(HttpClient.Factory.class).stream()
        .filter(factory -> factory.type().getName().contains("vertx"))
        .findFirst()
        .orElseThrow()
        .get();
  }

  private static Client of(KubernetesClient client) {
    return new Client(Fabric8.api(client), client::close);
  }

  private static KubernetesClient fabric8(Config config, HttpClient.Factory http) {
    return new KubernetesClientBuilder().withConfig(config).withHttpClientFactory(http).build();
  }

  /** Without credentials. Only the start of a list or a watch can time out. */
  public static KubernetesApi plain(String url, Duration streamTimeout) {
    return OkHttp.api(new okhttp3.OkHttpClient(), url, NEVER, streamTimeout);
  }

  /** Without credentials, and without timeouts that a busy machine could reach. */
  public static KubernetesApi plain(String url) {
    return plain(url, NEVER);
  }
}

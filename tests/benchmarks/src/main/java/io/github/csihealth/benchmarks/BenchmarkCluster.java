package io.github.csihealth.benchmarks;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.math.IntMath;
import com.google.common.util.concurrent.Futures;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import io.github.csihealth.testkit.kubelet.Kubelets;
import java.io.IOException;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntConsumer;

/**
 * A real API server with claims, each bound to a volume of its own name, and a driver that reports
 * on those volumes. The programs of the API server are in the folder KUBEBUILDER_ASSETS.
 */
final class BenchmarkCluster implements AutoCloseable {

  static final String NAMESPACE = "benchmark";

  private static final int REQUESTS_AT_ONCE = 32;
  private static final int EVENTS_PER_DELETION = 1000;
  private static final int PODS_PER_NODE = 50;

  /** The page size that the health monitor and the Go sidecar request. */
  private static final int VOLUMES_PER_PAGE = 1000;

  private final KubeApiServer server = new KubeApiServer();
  final FakeDriver driver = FakeDriver.start();
  final Path kubeconfig = Files.createTempFile("kubeconfig", "");
  final KubernetesClient client;

  BenchmarkCluster() throws Exception {
    server.start(true);
    Files.writeString(kubeconfig, server.kubeconfig());
    Config config = Config.fromKubeconfig(kubeconfig.toFile());
    config.setHttp2Disable(true); // Over HTTP/2, all requests would share a connection.
    client = new KubernetesClientBuilder().withConfig(config).build();
    client
        .resource(
            new NamespaceBuilder().withNewMetadata().withName(NAMESPACE).endMetadata().build())
        .create();
  }

  void addClaims(int count) throws Exception {
    forEach(
        count,
        i -> {
          ProvisionedVolume.create(this, volume(i));
          fail(i);
        });
  }

  void addHealthyClaims(int count) throws Exception {
    forEach(
        count,
        i -> {
          ProvisionedVolume.create(this, volume(i));
          driver.healthy(volume(i));
        });
  }

  /** The name of a volume and its claim. */
  static String volume(int number) {
    return "claim-" + number;
  }

  /** Makes the driver report that a volume is degraded. */
  void fail(int number) {
    driver.setHealth(
        volume(number),
        FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "1 of 3 replicas is down"));
  }

  /** Does something for each number below this one, for many of them at once. */
  static void forEach(int count, IntConsumer action) throws Exception {
    var threads = Executors.newFixedThreadPool(REQUESTS_AT_ONCE);
    try {
      List<Future<?>> all = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int number = i;
        all.add(threads.submit(() -> action.accept(number)));
      }
      for (Future<?> each : all) {
        Futures.getChecked(each, Exception.class);
      }
    } finally {
      threads.shutdownNow();
    }
  }

  /** Removes the health and the Events that a sidecar has stored, so that the next starts anew. */
  void clearStoredHealth(int claims) throws Exception {
    String noHealth = "{\"status\": {\"healthStatus\": null}}";
    forEach(
        claims,
        i -> patch(ProvisionedVolume.CLAIMS + "/" + volume(i) + "/status", "benchmark", noHealth));
    String batch = "/api/v1/namespaces/" + NAMESPACE + "/events?limit=" + EVENTS_PER_DELETION;
    while (hasEvents()) {
      requireSuccess(send("DELETE", batch, "application/json", "{}"));
    }
  }

  boolean hasEvents() {
    var firstOnly = new ListOptionsBuilder().withLimit(1L).build();
    return !client.v1().events().inNamespace(NAMESPACE).list(firstOnly).getItems().isEmpty();
  }

  /** Creates an object as this field manager, and returns its JSON. */
  @CanIgnoreReturnValue
  String create(String path, String manager, String json) {
    return requireSuccess(
        send("POST", path + "?fieldManager=" + manager, "application/json", json));
  }

  /** Sends a merge patch as this field manager. */
  void patch(String path, String manager, String json) {
    requireSuccess(
        send("PATCH", path + "?fieldManager=" + manager, "application/merge-patch+json", json));
  }

  @CanIgnoreReturnValue
  private static String requireSuccess(ApiAnswer response) {
    checkState(response.status() / 100 == 2, "the API server returned %s", response.body());
    return response.body();
  }

  /** Returns how many lists the driver has served. A list has only the unhealthy volumes. */
  long lists(int unhealthyVolumes) {
    int pages = IntMath.divide(unhealthyVolumes, VOLUMES_PER_PAGE, RoundingMode.CEILING);
    return driver.calls(CsiMethods.LIST_VOLUME_HEALTH) / Math.max(1, pages);
  }

  /** Spreads pods over nodes, up to 50 on each, that mount all claims. */
  void addPods(int claims, int nodes) throws Exception {
    int pods = Math.min(claims, nodes * PODS_PER_NODE);
    forEach(
        pods,
        pod -> {
          var spec =
              new PodBuilder()
                  .withNewMetadata()
                  .withName("pod-" + pod)
                  .withNamespace(NAMESPACE)
                  .endMetadata()
                  .withNewSpec()
                  .withNodeName("node-" + pod % nodes)
                  .addNewContainer()
                  .withName("app")
                  .withImage("app")
                  .endContainer();
          for (int claim = pod; claim < claims; claim += pods) {
            spec.addNewVolume()
                .withName(volume(claim))
                .withNewPersistentVolumeClaim(volume(claim), false)
                .endVolume();
          }
          client.resource(spec.endSpec().build()).create();
        });
  }

  /** The kubelet of a node. Each call of its poll is a minute of a real one. */
  FakeKubelet kubelet(String node) {
    return Kubelets.withClient(node, driver.channel(), this::send);
  }

  private ApiAnswer send(String method, String path, String contentType, String body) {
    var http = client.getHttpClient();
    var answer =
        http.sendAsync(
                http.newHttpRequestBuilder()
                    .uri(client.getMasterUrl() + path.substring(1))
                    .method(method, contentType, body)
                    .build(),
                String.class)
            .join();
    return new ApiAnswer(answer.code(), answer.headers(), answer.body());
  }

  @Override
  public void close() throws IOException {
    client.close();
    driver.close();
    server.close();
    Files.delete(kubeconfig);
  }
}

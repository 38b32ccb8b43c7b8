package io.github.csihealth.benchmarks;

import com.google.common.util.concurrent.Futures;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaimBuilder;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.io.IOException;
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
  private static final int PODS_PER_NODE = 50;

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
          createClaim(volume(i));
          fail(i);
        });
  }

  void addHealthyClaims(int count) throws Exception {
    forEach(
        count,
        i -> {
          createClaim(volume(i));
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

  private void createClaim(String name) {
    var size = new Quantity("1Gi");
    PersistentVolumeClaim claim =
        client
            .resource(
                new PersistentVolumeClaimBuilder()
                    .withNewMetadata()
                    .withName(name)
                    .withNamespace(NAMESPACE)
                    .endMetadata()
                    .withNewSpec()
                    .withAccessModes("ReadWriteOnce")
                    .withVolumeName(name)
                    .withNewResources()
                    .addToRequests("storage", size)
                    .endResources()
                    .endSpec()
                    .build())
            .create();
    var volume =
        client
            .resource(
                new PersistentVolumeBuilder()
                    .withNewMetadata()
                    .withName(name)
                    .endMetadata()
                    .withNewSpec()
                    .withAccessModes("ReadWriteOnce")
                    .addToCapacity("storage", size)
                    .withNewCsi()
                    .withDriver(driver.name())
                    .withVolumeHandle(name)
                    .endCsi()
                    .withNewClaimRef()
                    .withNamespace(NAMESPACE)
                    .withName(name)
                    .withUid(claim.getMetadata().getUid())
                    .endClaimRef()
                    .endSpec()
                    .build())
            .create();
    bind(claim);
    bind(volume);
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
    return FakeKubelet.of(node, driver.channel(), this::send);
  }

  private ApiAnswer send(FakeKubelet.Request request) {
    var http = client.getHttpClient();
    var answer =
        http.sendAsync(
                http.newHttpRequestBuilder()
                    .uri(client.getMasterUrl() + request.path().substring(1))
                    .method(request.method(), request.contentType(), request.body())
                    .build(),
                String.class)
            .join();
    return new ApiAnswer(answer.code(), answer.headers(), answer.body());
  }

  private void bind(HasMetadata object) {
    client
        .resource(object)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"status\": {\"phase\": \"Bound\"}}");
  }

  @Override
  public void close() throws IOException {
    client.close();
    driver.close();
    server.close();
    Files.delete(kubeconfig);
  }
}

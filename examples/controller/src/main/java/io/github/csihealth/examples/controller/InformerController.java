package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;

/** Feeds a {@code ClaimHealthController} from fabric8 informers. It writes health and Events. */
final class InformerController {

  private InformerController() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    try (var client = new KubernetesClientBuilder().build()) {
      var vendor = new VendorApi(URI.create(args[0]).toURL());
      run(client, HealthLoop.of("csi.vendor.com", vendor, Duration.ofSeconds(30)));
    }
  }

  /** Runs until the thread is interrupted. */
  static void run(KubernetesClient client, HealthLoop loop) throws InterruptedException {
    var json = client.getKubernetesSerialization();
    try (var volumes = client.persistentVolumes().inform();
        var claims = client.persistentVolumeClaims().inAnyNamespace().inform()) {
      loop.run(
          () -> json.asJson(claims.getStore().list()),
          () -> json.asJson(volumes.getStore().list()),
          Senders.fabric8(client));
    }
  }
}

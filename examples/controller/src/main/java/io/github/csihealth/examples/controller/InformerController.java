package io.github.csihealth.examples.controller;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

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
    var controller = loop.controller();
    var json = client.getKubernetesSerialization();
    var ofVolumes =
        new Handler(
            pv -> controller.observe(PersistentVolume.parse(json.asJson(pv))),
            pv -> controller.forgetVolume(pv.getMetadata().getName()));
    var ofClaims =
        new Handler(
            pvc -> controller.observe(Claim.parse(json.asJson(pvc))),
            pvc -> controller.forgetClaim(pvc.getMetadata().getUid()));
    try (var volumes = client.persistentVolumes().runnableInformer(0);
        var claims = client.persistentVolumeClaims().inAnyNamespace().runnableInformer(0)) {
      volumes.addEventHandler(ofVolumes).run();
      claims.addEventHandler(ofClaims).run();
      // Handlers lag behind their informers. A heartbeat needs the complete lists.
      ofVolumes.listed().await();
      ofClaims.listed().await();
      loop.run(Senders.fabric8(client));
    }
  }

  private record Handler(
      Consumer<HasMetadata> observe, Consumer<HasMetadata> forget, CountDownLatch listed)
      implements ResourceEventHandler<HasMetadata> {

    Handler(Consumer<HasMetadata> observe, Consumer<HasMetadata> forget) {
      this(observe, forget, new CountDownLatch(1));
    }

    @Override
    public void onAdd(HasMetadata object) {
      observe.accept(object);
    }

    @Override
    public void onUpdate(HasMetadata before, HasMetadata object) {
      onAdd(object);
    }

    @Override
    public void onDelete(HasMetadata object, boolean isFinalStateUnknown) {
      forget.accept(object);
    }

    @Override
    public void onList(String resourceVersion, boolean remainedEmpty) {
      listed.countDown();
    }
  }
}

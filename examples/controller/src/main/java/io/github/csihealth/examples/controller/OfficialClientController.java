package io.github.csihealth.examples.controller;

import io.kubernetes.client.informer.SharedInformerFactory;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.util.ClientBuilder;
import io.kubernetes.client.util.generic.KubernetesApiResponse;
import io.kubernetes.client.util.generic.dynamic.DynamicKubernetesApi;
import io.kubernetes.client.util.generic.dynamic.DynamicKubernetesListObject;
import io.kubernetes.client.util.generic.dynamic.DynamicKubernetesObject;
import io.kubernetes.client.util.generic.options.ListOptions;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * The same loop with the official Kubernetes client. Its {@code V1PersistentVolumeClaim} does not
 * know {@code healthStatus} and drops it, so the informers hold the JSON of the API server.
 */
final class OfficialClientController {

  private OfficialClientController() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    var vendor = new VendorApi(URI.create(args[0]).toURL());
    run(
        ClientBuilder.standard().build(),
        HealthLoop.of("csi.vendor.com", vendor, Duration.ofSeconds(30)));
  }

  /** Runs until the thread is interrupted. */
  static void run(ApiClient client, HealthLoop loop) throws InterruptedException {

    // A factory has one informer for each class, and these two have the same.
    var ofVolumes = new SharedInformerFactory(client);
    var ofClaims = new SharedInformerFactory(client);
    try {
      loop.run(
          inform(ofClaims, client, "persistentvolumeclaims"),
          inform(ofVolumes, client, "persistentvolumes"),
          Senders.official(client));
    } finally {
      ofVolumes.stopAllRegisteredInformers();
      ofClaims.stopAllRegisteredInformers();
    }
  }

  private static Supplier<String> inform(
      SharedInformerFactory factory, ApiClient client, String resource) {
    var api = new ObjectsWithKind(resource, client);
    var cache = factory.sharedIndexInformerFor(api, DynamicKubernetesObject.class, 0).getIndexer();
    factory.startAllRegisteredInformers();
    return () -> cache.list().stream().map(DynamicKubernetesObject::getRaw).toList().toString();
  }

  /**
   * Informers of version 27 fail if an object does not name its kind. In a list, the API server
   * names it only once.
   */
  private static final class ObjectsWithKind extends DynamicKubernetesApi {

    ObjectsWithKind(String resource, ApiClient client) {
      super("", "v1", resource, client);
    }

    @Override
    public KubernetesApiResponse<DynamicKubernetesListObject> list(ListOptions options) {
      var list = super.list(options);
      if (list.isSuccess()) {
        String kind = list.getObject().getKind().replaceFirst("List$", "");
        for (DynamicKubernetesObject object : list.getObject().getItems()) {
          object.setApiVersion("v1");
          object.setKind(kind);
        }
      }
      return list;
    }
  }
}

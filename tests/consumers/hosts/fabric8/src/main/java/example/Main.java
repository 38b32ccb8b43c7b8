package example;

import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.runtime.Fabric8;
import java.util.Map;

public class Main {
  public static void main(String[] args) throws Exception {
    try (var client = new KubernetesClientBuilder().build()) {
      var settings = client.configMaps().inNamespace("shop").withName("settings").get();
      settings.setData(Map.of("state", "done"));
      client.resource(settings).update();
      Storage.reportAndAwaitFailure(Fabric8.api(client));
    }
  }
}

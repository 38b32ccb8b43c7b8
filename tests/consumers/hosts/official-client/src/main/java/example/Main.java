package example;

import io.github.csihealth.runtime.OfficialClient;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.apis.CoreV1Api;
import io.kubernetes.client.util.Config;

public class Main {
  public static void main(String[] args) throws Exception {
    ApiClient client = Config.fromConfig(System.getenv("KUBECONFIG"));
    var core = new CoreV1Api(client);
    var settings = core.readNamespacedConfigMap("settings", "shop").execute();
    core.replaceNamespacedConfigMap("settings", "shop", settings.putDataItem("state", "done"))
        .execute();
    Storage.reportAndAwaitFailure(OfficialClient.api(client));
  }
}

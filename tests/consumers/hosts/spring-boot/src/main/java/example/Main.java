package example;

import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.OfficialClient;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.apis.CoreV1Api;
import io.kubernetes.client.util.Config;
import java.io.IOException;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

@SpringBootApplication
public class Main {
  public static void main(String[] args) throws Exception {
    SpringApplication.run(Main.class).close();
  }

  @Bean
  ApiClient client() throws IOException {
    return Config.fromConfig(System.getenv("KUBECONFIG"));
  }

  @Bean
  HealthMonitor monitor(ApiClient client) {
    return Storage.monitor(OfficialClient.api(client));
  }

  @Bean
  HealthWatcher watcher(ApiClient client) throws Exception {
    return Storage.watcher(OfficialClient.api(client));
  }

  @Bean
  VolumeReplacer replacer(@Lazy HealthWatcher proxy) {
    return VolumeReplacer.on(proxy);
  }

  @Bean
  ReplacementPolicy policy() {
    return Storage.POLICY;
  }

  @Bean
  CommandLineRunner job(
      ApiClient client,
      @Lazy HealthMonitor monitor,
      @Lazy VolumeReplacer replacer,
      @Lazy ReplacementPolicy policy) {
    return args -> {
      var core = new CoreV1Api(client);
      var settings = core.readNamespacedConfigMap("settings", "shop").execute();
      core.replaceNamespacedConfigMap("settings", "shop", settings.putDataItem("state", "done"))
          .execute();
      Storage.awaitFailure(replacer, policy);
      System.out.println(monitor.readiness());
    };
  }
}

package example;

import io.github.csihealth.runtime.HealthMetrics;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.OfficialClient;
import io.github.csihealth.runtime.VolumeSource;
import io.kubernetes.client.openapi.ApiClient;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A Spring Boot application. You provide beans for the Kubernetes client and your storage API. */
@SpringBootApplication
class Application {

  /** Starts the monitor. Spring closes it at shutdown. */
  @Bean
  HealthMonitor healthMonitor(ApiClient client, VolumeSource vendor) {
    return HealthMonitor.builder(OfficialClient.api(client), "csi.vendor.com")
        .source(vendor)
        .leaderElection("storage")
        .start();
  }

  /** Exposes the monitor's metrics. Spring binds them to its meter registry. */
  @Bean
  HealthMetrics healthMetrics(HealthMonitor monitor) {
    return new HealthMetrics(monitor);
  }
}

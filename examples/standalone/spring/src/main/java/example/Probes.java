package example;

import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.ProbeResult;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Gives the monitor's state to Actuator. application.properties adds these beans to its probes. */
@Configuration
class Probes {
  @Bean
  HealthIndicator monitorReadiness(HealthMonitor monitor) {
    return () -> toHealth(monitor.readiness());
  }

  @Bean
  HealthIndicator monitorLiveness(HealthMonitor monitor) {
    return () -> toHealth(monitor.liveness());
  }

  private static Health toHealth(ProbeResult probe) {
    Health.Builder health = probe.isOk() ? Health.up() : Health.down();
    return health.withDetail("message", probe.message()).build();
  }
}

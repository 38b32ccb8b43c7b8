package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.VolumeSource;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;

@SpringBootTest
class OfflineVolumeTest {
  @TestConfiguration
  static class Storage {
    @Bean
    VolumeSource offlineVolume() {
      var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
      return handles -> Map.of("vol-1", VolumeHealthReport.of(offline));
    }
  }

  @Test
  void theFaultReachesThePvc(@Autowired InMemoryApiServer server, @Value("${monitor.driver}") String driver) {
    server.boundClaim("shop", "data", driver, "vol-1");

    await().atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(server.claim("shop", "data")).hasCondition(INACCESSIBLE, "Offline"));
  }
}

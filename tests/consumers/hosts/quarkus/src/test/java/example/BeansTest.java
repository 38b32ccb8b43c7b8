package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.inject.Inject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Quarkus has other class loaders in tests than in production. */
@QuarkusTest
@QuarkusTestResource(BeansTest.Server.class)
@Timeout(600)
class BeansTest {
  @Inject VolumeReplacer replacer;
  @Inject ReplacementPolicy policy;

  @Test
  void theProxiesWork() throws Exception {
    Storage.awaitFailure(replacer, policy);
    assertEquals(Decision.Reason.NO_CLAIM, replacer.reconcile("shop", "other", policy).reason());
  }

  @Test
  void theFakeDriverWorks() {
    try (var driver = FakeDriver.start()) {
      driver.setHealth(
          "vol-1", FakeDriver.entry(VolumeHealthErrorType.INACCESSIBLE, "Offline", ""));
      assertFalse(
          HealthPoller.on(driver.channel())
              .poll(List.of("vol-1"), List.of())
              .get("vol-1")
              .isHealthy());
    }
  }

  public static class Server implements QuarkusTestResourceLifecycleManager {
    private InMemoryApiServer server;

    @Override
    public Map<String, String> start() {
      server = InMemoryApiServer.start();
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      return Map.of("quarkus.kubernetes-client.api-server-url", server.url());
    }

    @Override
    public void stop() {
      server.close();
    }
  }
}

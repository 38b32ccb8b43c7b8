package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each host runs a copy of this test. */
@Timeout(600)
class FakesTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @AutoClose
  private final FakeDriver driver =
      FakeDriver.start()
          .setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));

  @Test
  void aFaultReachesItsPod() {
    var kubelet = FakeKubelet.of("node-a", driver.channel(), server);
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    server.runPod("shop", "web", kubelet.node(), "data");
    assertTrue(kubelet.poll().isEmpty());
    assertFalse(server.pod("shop", "web").volumeHealth().get("data").isHealthy());
  }

  @Test
  void theSocketOutlivesItsConnections() {
    for (int i = 0; i < 3; i++) {
      try (var client = UnixChannel.dial(driver.endpoint())) {
        var reports = HealthPoller.on(client.channel()).poll(List.of("vol-1"), List.of());
        assertEquals("[Degraded/Slow]", reports.get("vol-1").conditions().toString());
      }
    }
  }
}

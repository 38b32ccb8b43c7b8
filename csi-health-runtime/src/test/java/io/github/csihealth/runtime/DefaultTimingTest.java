package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.internal.election.ElectionSettings;
import io.github.csihealth.runtime.internal.monitor.Settings;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.kubernetes.client.openapi.ApiClient;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The documented defaults that real timers get. Other tests run those timers with other values. */
class DefaultTimingTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  private HealthMonitor.Builder monitor() {
    return HealthMonitor.builder(Clients.plain(server.url()), "csi.vendor.com")
        .source(() -> Map.of());
  }

  @Test
  void aMonitorPollsEveryThirtySecondsWithATimeoutOfFifteen() {
    Settings settings = monitor().settings();

    assertThat(settings.interval()).hasSeconds(30);
    assertThat(settings.timeout()).hasSeconds(15);
  }

  @Test
  void aLeaseLastsFifteenSecondsAndMustBeRenewedWithinTen() {
    ElectionSettings election =
        monitor().leaderElection("storage").settings().election().orElseThrow();

    assertThat(election.leaseDuration()).hasSeconds(15);
    assertThat(election.renewDeadline()).hasSeconds(10);
    assertThat(election.retryPeriod()).hasSeconds(5);
  }

  @Test
  void anAdapterGivesUpARequestAfterTenSecondsAndTheStartOfAWatchAfterThirty() {
    KubernetesApi api = OfficialClient.api(new ApiClient().setBasePath(server.url()));

    assertThat(api)
        .hasFieldOrPropertyWithValue("requestTimeout", Duration.ofSeconds(10))
        .hasFieldOrPropertyWithValue("streamTimeout", Duration.ofSeconds(30));
  }
}

package io.github.csihealth.examples.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A controller emits Events itself, and has a snapshot for metrics. */
class EventsAndMetricsTest {

  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", "2 s for a write"));

  @Test
  void theSnapshotCountsWhatTheServerAccepted() {
    try (var server = InMemoryApiServer.start();
        var client =
            new KubernetesClientBuilder()
                .withConfig(Config.fromKubeconfig(server.kubeconfig()))
                .build()) {
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      var controller = ClaimHealthController.forDriver("csi.vendor.com");
      controller.observe(server.claim("shop", "data"));
      controller.observe(PersistentVolume.parse(server.list("persistentvolumes").get(0)));
      var backlog =
          GaugeWithCallback.builder()
              .name("volume_health_pending_events")
              .callback(gauge -> gauge.call((double) controller.snapshot().pendingEvents()))
              .build();

      server.failNext(
          1, ApiRequest.matching("create", "events", ""), Fault.status(503, "Unavailable"));
      Instant now = Instant.now();
      controller.report(Map.of("vol-1", SLOW), now);
      controller.sendDue(Senders.fabric8(client), () -> now);
      assertThat(controller.snapshot().unhealthyClaims()).containsOnlyKeys("shop/data");
      assertThat(controller.snapshot().writesTotal()).isEqualTo(1);
      assertThat(backlog.collect().getDataPoints().get(0).getValue()).isEqualTo(1);

      controller.sendDue(Senders.fabric8(client), () -> now.plusSeconds(10));
      assertThat(controller.snapshot().eventsTotal()).isEqualTo(1);
      assertThat(client.v1().events().inNamespace("shop").list().getItems())
          .extracting(Event::getType)
          .containsExactly("Warning");
    }
  }
}

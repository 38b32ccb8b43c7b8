package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.Pod;
import io.github.csihealth.runtime.OkHttp;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.Test;

class HandoversTest {
  @Test
  void aRunningHolderExcusesTheWaitThroughALongOutageOfTheApiServer() throws Exception {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "orders", "plain", "orders");
      server.runPod("shop", "old", "other", "orders");
      JsonNode json =
          new JsonMapper()
              .readTree(
                  """
                  {"metadata": {"namespace": "shop", "name": "db", "uid": "1"}, "status": {"phase": "Pending"},
                   "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
                  """);
      Pod pod = Pod.fromTree(json);
      var volume =
          new AwaitedVolume(
              pod, pod.volumes().get(0), PodMounts.of(json), "pv", "plain", true, List.of());
      Duration timeout = Duration.ofMinutes(1);
      var handovers =
          new Handovers(
              OkHttp.api(new OkHttpClient(), server.url(), timeout, timeout),
              Duration.ofMinutes(3));
      Instant start = Instant.now();
      handovers.startRound(List.of(volume));
      assertThat(handovers.isInProgress(volume, start)).isTrue();

      server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "ServiceUnavailable"));
      handovers.startRound(List.of(volume));
      assertThat(handovers.isInProgress(volume, start.plus(Duration.ofHours(1)))).isTrue();
      assertThat(server.unusedFaults()).isEmpty();
    }
  }
}

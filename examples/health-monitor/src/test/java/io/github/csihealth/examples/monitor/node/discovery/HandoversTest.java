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
  private static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  @Test
  void aRunningHolderExcusesTheWaitThroughALongOutageOfTheApiServer() throws Exception {
    assertThat(isExcusedAfterAnOutage("", Duration.ofHours(1))).isTrue();
  }

  @Test
  void anOutageDoesNotExtendTheExcuseOfATerminatingHolder() throws Exception {
    String terminating =
        "\"deletionTimestamp\": \"%s\", \"deletionGracePeriodSeconds\": 30,"
            .formatted(START.minusSeconds(175));

    assertThat(isExcusedAfterAnOutage(terminating, Duration.ofSeconds(4))).isTrue();
    assertThat(isExcusedAfterAnOutage(terminating, Duration.ofSeconds(5))).isFalse();
  }

  private static boolean isExcusedAfterAnOutage(String holderMetadata, Duration outage)
      throws Exception {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "orders", "plain", "orders");
      server.create(
          """
          {"kind": "Pod", "metadata": {%s "namespace": "shop", "name": "old"}, "status": {"phase": "Running"},
           "spec": {"nodeName": "other", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
          """
              .formatted(holderMetadata));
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
      handovers.startRound(List.of(volume));
      assertThat(handovers.isInProgress(volume, START)).isTrue();

      server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "ServiceUnavailable"));
      handovers.startRound(List.of(volume));
      boolean isExcused = handovers.isInProgress(volume, START.plus(outage));
      assertThat(server.unusedFaults()).isEmpty();
      return isExcused;
    }
  }
}

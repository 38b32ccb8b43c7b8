package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.examples.monitor.Gateway;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.model.Pod;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.OkHttp;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Whether a pod's wait is excused because another pod, the holder, has yet to release the volume.
 */
class HandoversTest {
  /** How long after its deletionTimestamp a holder still excuses the wait. */
  private static final Duration MOUNT_TIMEOUT = Duration.ofMinutes(3);

  private static final Instant START = Instant.parse("2026-01-01T12:00:00Z");

  @Test
  void aRunningHolderExcusesTheWaitThroughALongOutageOfTheApiServer() throws Exception {
    assertThat(isExcusedAfterAnOutage(/* holderMetadata= */ "", Duration.ofHours(1))).isTrue();
  }

  @Test
  void anOutageDoesNotExtendTheExcuseOfATerminatingHolder() throws Exception {
    String terminating =
        "\"deletionTimestamp\": \"%s\", \"deletionGracePeriodSeconds\": 30,"
            .formatted(START.minus(MOUNT_TIMEOUT).plusSeconds(5)); // Five seconds are left.

    assertThat(isExcusedAfterAnOutage(terminating, Duration.ofSeconds(4))).isTrue();
    assertThat(isExcusedAfterAnOutage(terminating, Duration.ofSeconds(5))).isFalse();
  }

  @Test
  void aFailedAttachEndsTheExcuseAtOnceAfterTheHolderHasGone() throws Exception {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "orders", "plain", "orders");
      server.runPod("shop", "old", "other", "orders");
      AwaitedVolume volume = awaitedVolume();
      Handovers handovers = handoversOn(server);
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START)).isTrue();

      server.delete("pods", "shop", "old");
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START)).as("while the volume moves").isTrue();

      server.create(
          """
          {"kind": "Event", "metadata": {"namespace": "shop", "name": "db.1"}, "type": "Warning", "reason": "FailedAttachVolume",
           "message": "Attach failed for volume \\"pv\\" : no such disk",
           "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "db", "uid": "1"}}
          """);
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START)).isFalse();
    }
  }

  @ParameterizedTest
  @MethodSource(Gateway.RESPONSES)
  void aGatewaysResponseDoesNotHideTheHolder(ApiAnswer response) throws Exception {
    try (var server = InMemoryApiServer.start();
        var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      server.boundClaim("shop", "orders", "plain", "orders");
      server.runPod("shop", "old", "other", "orders");
      AwaitedVolume volume = awaitedVolume();
      var gateway = new Gateway(connection.api());
      var handovers = new Handovers(gateway, MOUNT_TIMEOUT);
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START)).isTrue();

      gateway.intercept(request -> true, response);
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START.plus(Duration.ofHours(1)))).isTrue();
    }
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
      AwaitedVolume volume = awaitedVolume();
      Handovers handovers = handoversOn(server);
      handovers.startRound(List.of(volume));
      assertThat(handovers.checkInProgress(volume, START)).isTrue();

      server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(503, "ServiceUnavailable"));
      handovers.startRound(List.of(volume));
      boolean isExcused = handovers.checkInProgress(volume, START.plus(outage));
      assertThat(server.unusedFaults()).as("a request has met the outage").isEmpty();
      return isExcused;
    }
  }

  /** The PVC "orders", for which the pod "db" waits. */
  private static AwaitedVolume awaitedVolume() throws Exception {
    JsonNode json =
        new JsonMapper()
            .readTree(
                """
                {"metadata": {"namespace": "shop", "name": "db", "uid": "1"}, "status": {"phase": "Pending"},
                 "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]}}
                """);
    Pod pod = Pod.fromTree(json);
    return new AwaitedVolume(
        pod,
        pod.volumes().get(0),
        PodMounts.of(json),
        "pv",
        "plain",
        /* isForOneNode= */ true,
        List.of());
  }

  private static Handovers handoversOn(InMemoryApiServer server) {
    Duration timeout = Duration.ofMinutes(1);
    return new Handovers(
        OkHttp.api(new OkHttpClient(), server.url(), timeout, timeout), MOUNT_TIMEOUT);
  }
}

package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.model.Pod;
import io.github.csihealth.runtime.OkHttp;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Instant;
import java.util.List;
import okhttp3.OkHttpClient;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The time limits for a pod that waits for its volume. Times are in seconds. */
class FailedMountsTest {

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  private final FailedMounts mounts =
      new FailedMounts(OkHttp.api(new OkHttpClient(), server.url(), NEVER, NEVER));

  @Test
  void aMountHasFailedAfterThreeMinutes() throws Exception {
    AwaitedVolume volume = awaitedSince(0);
    assertThat(reasonInRoundAt(179, volume)).isEmpty();
    assertThat(reasonInRoundAt(181, volume)).isEqualTo("MountFailed");
  }

  /** The first pod was last seen at 1000. Its successor has only just begun to wait. */
  @ParameterizedTest
  @CsvSource({"1179, MountFailed", "1181, ''"})
  void aNewPodInheritsAFaultForThreeMinutes(int time, String reason) throws Exception {
    assertThat(reasonInRoundAt(1000, awaitedSince(0))).isEqualTo("MountFailed");
    assertThat(reasonInRoundAt(time, awaitedSince(time))).isEqualTo(reason);
  }

  @Test
  void aVolumeIsInUseUntilThreeMinutesAfterTheGracePeriodOfItsHolder() throws Exception {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "old", "deletionTimestamp": "%s", "deletionGracePeriodSeconds": 30},
         "spec": {"nodeName": "lost", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
         "status": {"phase": "Running"}}
        """
            .formatted(Instant.ofEpochSecond(1000)));
    AwaitedVolume volume = awaitedSince(0);
    assertThat(reasonInRoundAt(1179, volume)).isEqualTo("VolumeInUse");
    assertThat(reasonInRoundAt(1180, volume)).isEqualTo("MountFailed");
  }

  @Test
  void aVolumeIsInUseUntilThreeMinutesAfterItsHolderIsGone() throws Exception {
    server.runPod("shop", "old", "other", "orders");
    AwaitedVolume volume = awaitedSince(0);
    assertThat(reasonInRoundAt(100_000, volume)).isEqualTo("VolumeInUse");
    server.delete("pods", "shop", "old");
    assertThat(reasonInRoundAt(100_179, volume)).isEqualTo("VolumeInUse");
    assertThat(reasonInRoundAt(100_180, volume)).isEqualTo("MountFailed");
  }

  @Test
  void aVolumeIsInUseInAnotherNamespaceForEighteenMinutes() throws Exception {
    server.create(
        """
        {"kind": "Event", "metadata": {"namespace": "shop", "name": "db.1"}, "type": "Warning", "reason": "FailedAttachVolume",
         "message": "Waiting for detach for volume \\"pv\\" Volume is already used by 1 pod(s) in different namespaces",
         "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "db", "uid": "since-0"}}
        """);
    AwaitedVolume volume = awaitedSince(0);
    assertThat(reasonInRoundAt(1079, volume)).isEqualTo("VolumeInUse");
    assertThat(reasonInRoundAt(1080, volume)).isEqualTo("MountFailed");
  }

  /** Runs a round, and returns the reason of the volume's condition; empty if it has none. */
  private String reasonInRoundAt(int time, AwaitedVolume volume) throws InterruptedException {
    Instant now = Instant.ofEpochSecond(time);
    mounts.startRound(List.of(volume), now);
    return mounts
        .check(volume, now)
        .map(found -> found.extraConditions().get(0).reason())
        .orElse("");
  }

  private static AwaitedVolume awaitedSince(int time) throws Exception {
    JsonNode json =
        new JsonMapper()
            .readTree(
                """
                {"metadata": {"namespace": "shop", "name": "db", "uid": "since-%s"},
                 "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
                 "status": {"phase": "Pending", "conditions": [
                   {"type": "PodReadyToStartContainers", "status": "False", "lastTransitionTime": "%s"}]}}
                """
                    .formatted(time, Instant.ofEpochSecond(time)));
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
}

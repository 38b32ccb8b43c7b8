package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.examples.monitor.node.WaitingPodFixture.OVERDUE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A handover in a running agent: a pod waits for another pod, the holder, to release its volume.
 * That wait is no failed mount until three minutes after the holder's grace period.
 */
@EnabledOnOs(OS.LINUX)
class AgentHandoverTest {
  private static final List<String> IN_USE = List.of("db Unknown VolumeInUse plain");
  private static final List<String> FAILED = List.of("db Inaccessible MountFailed plain");

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final WaitingPodFixture pods = new WaitingPodFixture(agent);
  private final InMemoryApiServer server = agent.server();

  /**
   * The new pod is on "node", and has waited for more than three minutes. It is a handover if a
   * holder is found. A holder in another namespace cannot be looked up, and counts for 18 minutes
   * (1,080 seconds). An Event about this PV with another cause ends a handover.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          is a handover | node of the old pod | seconds waited | Event
          true          | other               | 600            | Multi-Attach error for volume "PV" Volume is already used by pod(s) old
          true          | other               | 9000           | Waiting for detach for volume "PV" Volume is already used by pod(s) old
          true          | other               | 9000           | SetUp failed for volume "config" : the Event about the wait has expired
          true          | node                | 600            | SetUp failed for volume "PV" : volume uses the ReadWriteOncePod access mode and is already in use by another pod
          false         |                     | 200            | Waiting for detach for volume "PV" Volume is already exclusively attached to one node
          false         |                     | 600            | Waiting for detach for volume "PV" Volume is already exclusively attached to one node
          false         |                     | 1000           | Waiting for detach for volume "PV" Volume is already exclusively attached to one node
          true          |                     | 600            | Waiting for detach for volume "PV" Volume is already used by 1 pod(s) in different namespaces
          false         |                     | 1100           | Waiting for detach for volume "PV" Volume is already used by 1 pod(s) in different namespaces
          false         |                     | 600            | Waiting for detach for volume "PV" Volume is already used by pod(s) old
          false         | node                | 600            | SetUp failed for volume "config" : not found
          false         | other               | 600            | SetUp failed for volume "PV" : connection refused
          """)
  void theEventAndTheOldPodDecide(boolean isHandover, String oldNode, int ageSeconds, String event)
      throws IOException {
    String volume = pods.createClaim("plain");
    if (oldNode != null) {
      pods.createHealthyMount(server.runPod("shop", "old", oldNode, "orders").uid(), volume);
    }
    pods.emitWarning(
        pods.createWaiting("db", Duration.ofSeconds(ageSeconds)), event.replace("PV", volume));
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).isEqualTo(isHandover ? IN_USE : FAILED);
  }

  @ParameterizedTest
  @CsvSource({
    // seconds of grace left, is a handover
    "600,                     true",
    "-240,                    false",
    "-2400,                   false"
  })
  void aHandoverEndsThreeMinutesAfterTheGracePeriod(int secondsLeft, boolean isHandover) {
    pods.createClaim("plain");
    createTerminatingHolder(Instant.now().plusSeconds(secondsLeft));
    pods.createWaiting("db", Duration.ofMinutes(40));
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).isEqualTo(isHandover ? IN_USE : FAILED);
  }

  @Test
  void statusSaysWhatToDoAboutALostNode() {
    pods.createClaim("plain");
    createTerminatingHolder(Instant.now().minusSeconds(2400));
    pods.createWaiting("db", Duration.ofMinutes(40));
    agent.startAndAwaitLease();

    Program status = agent.status("--fail-on=Inaccessible");
    assertThat(status.out())
        .contains("make sure that the node is off", "node.kubernetes.io/out-of-service")
        .doesNotContain("no storage fault", "Recreate");
    assertThat(status.code()).isEqualTo(Code.UNHEALTHY.number);
  }

  @ParameterizedTest
  @CsvSource({
    // pods in the Event, is a handover
    "twin,                true",
    "'old, twin',         true",
    "old,                 false",
    "twin-2,              false"
  })
  void aPodThatWaitsItselfHoldsTheVolumeOnlyIfTheEventNamesIt(String users, boolean isHandover) {
    String volume = pods.createClaim("plain");
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "twin"},
         "spec": {"nodeName": "other", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
         "status": {"phase": "Pending", "conditions": [
           {"type": "PodReadyToStartContainers", "status": "False", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}
        """);
    pods.emitWarning(
        pods.createWaiting("db", OVERDUE),
        "Multi-Attach error for volume \""
            + volume
            + "\" Volume is already used by pod(s) "
            + users);
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).isEqualTo(isHandover ? IN_USE : FAILED);
  }

  @Test
  void aHandoverLastsUntilAnAttachFailsAndThenCostsNoRequest() {
    String volume = pods.createClaim("plain");
    String uid = startRollingUpdate();
    Program status = agent.status("--fail-on=Inaccessible");
    assertThat(status.out()).contains("no storage fault").doesNotContain("repair the backend");
    assertThat(status.code()).isZero();

    server.delete("pods", "shop", "old");
    agent.awaitRounds();
    assertThat(agent.conditions()).as("while the volume moves").isEqualTo(IN_USE);

    server.runPod("shop", "old", "other", "orders"); // Now only the Event can end the handover.
    pods.emitWarning(uid, "Attach failed for volume \"" + volume + "\" : no such disk");
    eventually("it fails", () -> agent.conditions().equals(FAILED));
    long lists = server.requestCount("list", "events", "");
    agent.awaitRounds();
    assertThat(server.requestCount("list", "events", "")).isEqualTo(lists);
  }

  @Test
  void aHandoverNeedsNoPermissionForEventsAndOutlastsErrors() {
    pods.createClaim("plain");
    forbid(server, "list", "events");
    startRollingUpdate();
    assertThat(agent.conditions()).isEqualTo(IN_USE);

    forbid(server, "list", "pods");
    agent.awaitRounds();
    assertThat(agent.conditions()).isEqualTo(IN_USE);
  }

  @Test
  void aSharedVolumeNeedsNoRelease() {
    server.patch(
        "persistentvolumes",
        "",
        pods.createClaim("plain"),
        "{\"spec\": {\"accessModes\": [\"ReadWriteMany\"]}}");
    startRollingUpdate();
    assertThat(agent.conditions()).isEqualTo(FAILED);
  }

  /**
   * Returns the UID of the new pod. The old one is not among the first 50 pods, which fill a page.
   */
  private String startRollingUpdate() {
    for (int other = 0; other < 60; other++) {
      server.runPod("shop", "app-" + other, "other");
    }
    server.runPod("shop", "old", "other", "orders");
    String uid = pods.createWaiting("db", OVERDUE);
    agent.startAndAwaitLease();
    return uid;
  }

  private void createTerminatingHolder(Instant gracePeriodEnd) {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "old", "deletionTimestamp": "%s", "deletionGracePeriodSeconds": 30},
         "spec": {"nodeName": "lost", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
         "status": {"phase": "Running"}}
        """
            .formatted(gracePeriodEnd.truncatedTo(ChronoUnit.SECONDS)));
  }
}

package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.examples.monitor.node.WaitingPodFixture.OVERDUE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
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
  private static final String DRIVER = "plain";

  // A condition is given as its pod, status, reason and driver.
  private static final List<String> IN_USE = List.of("db Unknown VolumeInUse plain");
  private static final List<String> FAILED = List.of("db Inaccessible MountFailed plain");

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final WaitingPodFixture pods = new WaitingPodFixture(agent);
  private final InMemoryApiServer server = agent.server();

  /**
   * The new pod is on "node", and has waited for more than three minutes. An empty cell means that
   * there is no old pod, even if the Event names one. It is a handover if there is a holder:
   *
   * <ul>
   *   <li>An old pod on another node is a holder, unless an Event about this PV has another cause.
   *       An Event about the volume "config" says nothing about this PV.
   *   <li>An old pod on the same node is one only if the Event reports a conflict over this PV.
   *   <li>A pod in another namespace cannot be looked up, and counts for 18 minutes (1,080 s).
   * </ul>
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
          true          | other               | 9000           | SetUp failed for volume "config" : not found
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
    String volume = pods.createClaim(DRIVER);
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
    // seconds of grace left (negative once it has ended), is a handover
    "600,                     true",
    "-240,                    false",
    "-2400,                   false"
  })
  void aHandoverEndsThreeMinutesAfterTheGracePeriod(int secondsLeft, boolean isHandover) {
    pods.createClaim(DRIVER);
    createTerminatingHolder(Instant.now().plusSeconds(secondsLeft));
    pods.createWaiting("db", Duration.ofMinutes(40));
    agent.startAndAwaitLease();
    assertThat(agent.conditions()).isEqualTo(isHandover ? IN_USE : FAILED);
  }

  @Test
  void aHandoverAlsoEndsWhileListsOfEventsFail() {
    pods.createClaim(DRIVER);
    createTerminatingHolder(Instant.now().minusSeconds(175)); // The handover ends in five seconds.
    pods.createWaiting("db", Duration.ofMinutes(10));
    // Only the first list of the pod's Events succeeds.
    var lists = new AtomicInteger();
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("list", "events", "")
            .and(request ->
                request.query().contains("involvedObject.uid") && lists.incrementAndGet() > 1),
        Fault.status(503, "ServiceUnavailable"));

    agent.startWithLease();

    eventually("it fails", () -> agent.conditions().equals(FAILED));
  }

  @Test
  void statusSaysWhatToDoAboutALostNode() {
    pods.createClaim(DRIVER);
    createTerminatingHolder(Instant.now().minusSeconds(2400));
    pods.createWaiting("db", Duration.ofMinutes(40));
    agent.startAndAwaitLease();

    Program status = agent.status("--fail-on=Inaccessible");
    assertThat(status.out())
        .contains("make sure that the node is off", "node.kubernetes.io/out-of-service")
        .doesNotContain("no storage fault", "Recreate");
    assertThat(status.code()).isEqualTo(Code.UNHEALTHY.number);
  }

  /** The only other pod is "twin", which waits for the same volume on another node. */
  @ParameterizedTest
  @CsvSource({
    // pods in the Event, is a handover
    "twin,                true",
    "'old, twin',         true",
    "old,                 false",
    "twin-2,              false"
  })
  void aPodThatWaitsItselfHoldsTheVolumeOnlyIfTheEventNamesIt(String users, boolean isHandover) {
    String volume = pods.createClaim(DRIVER);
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
    String volume = pods.createClaim(DRIVER);
    String uid = startAgentInARollingUpdate();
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
    pods.createClaim(DRIVER);
    forbid(server, "list", "events");
    startAgentInARollingUpdate();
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
        pods.createClaim(DRIVER),
        "{\"spec\": {\"accessModes\": [\"ReadWriteMany\"]}}");
    startAgentInARollingUpdate();
    assertThat(agent.conditions()).isEqualTo(FAILED);
  }

  /**
   * Creates the pod "old" on another node and the waiting pod "db", and returns the UID of "db".
   */
  private String startAgentInARollingUpdate() {
    // These push "old" off the first page of the agent's list, which has 50 pods.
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

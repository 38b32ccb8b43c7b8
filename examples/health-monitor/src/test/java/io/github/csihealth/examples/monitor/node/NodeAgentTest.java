package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * What a running agent puts in pod annotations, Events and metrics, while its mounts, drivers and
 * API server fail.
 */
@EnabledOnOs(OS.LINUX)
class NodeAgentTest {
  private static final VolumeHealthEntry PATH_DOWN =
      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "PathDown", "");

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final InMemoryApiServer server = agent.server();
  private final FakeDriver driver = agent.driver();

  @Test
  void aLostMountShowsEverywhereAndClearsWhileTheDriverIsDown() throws IOException {
    driver.stop();
    Path mount = agent.runPodWithLostMount("web", "polled");
    agent.startAnnotating();
    eventually("it is stored", () -> annotatedReasons("web").equals(List.of("MountMissing")));
    eventually("an Event", () -> server.list("events").toString().contains("MountMissing"));
    agent.awaitRounds();
    assertThat(agent.metrics())
        .contains(
            "csi_health_node_volume_status{driver_name=\"polled\",namespace=\"shop\",node=\"node\","
                + "persistentvolumeclaim=\"web\",pod=\"web\",reason=\"MountMissing\",status=\"Inaccessible\",volume=\"web\"} 1",
            "csi_health_node_driver_up{driver_name=\"polled\",node=\"node\"} 0");
    Path dump =
        Files.writeString(agent.kubeletDirectory().resolve("pod.json"), server.list("pods").get(0));
    assertThat(Program.run("status", "-f", dump.toString()).out())
        .containsPattern("MountMissing +annotation");
    FakeMounts.makeHealthy(mount);
    eventually("it clears", () -> annotatedReasons("web").isEmpty());
    agent.awaitRounds();
    assertThat(server.requestCount("patch", "*", "*")).as("the fault and its end").isEqualTo(2);
    assertThat(server.requestCount("*", "persistentvolumeclaims", "*"))
        .as("the PVC is cached")
        .isEqualTo(1);
  }

  @Test
  void aDriverIsDownOnlyOnANodeThatHasItsSocketOrItsVolumes() throws IOException {
    driver.stop();
    Files.deleteIfExists(Path.of(driver.endpoint().path()));
    agent.runPodWithHealthyMount("web", "plain");
    agent.startAnnotating();
    agent.awaitRounds();
    assertThat(agent.metrics()).doesNotContain("csi_health_node_driver_up{");
    agent.runPodWithHealthyMount("db", "polled");
    eventually(
        "it is down", () -> agent.metrics().contains("driver_name=\"polled\",node=\"node\"} 0"));
  }

  @Test
  void aPodThatTerminatesWithoutAMountIsNoLongerReported() throws IOException {
    Path mount = agent.runPodWithLostMount("web", "plain");
    addFinalizer("web");
    agent.startAnnotating();
    eventually("it is stored", () -> annotatedReasons("web").equals(List.of("MountMissing")));
    server.delete("pods", "shop", "web");
    eventually(
        "it clears",
        () -> annotatedReasons("web").isEmpty() && !agent.metrics().contains("MountMissing"));
    // The kubelet goes on to remove what it knows about the volume.
    Files.delete(mount.resolveSibling("vol_data.json"));
    agent.awaitRounds();
    assertThat(agent.metrics()).doesNotContain("csi_health_node_volume_status{");
  }

  @Test
  void aTerminatingPodKeepsItsStoredFaultWhileItsPvcCannotBeRead() throws IOException {
    agent.runPodWithLostMount("web", "plain");
    var stored = new VolumeHealthStatus(MountFault.HUNG.report("").faults(), Instant.EPOCH);
    annotateWeb(stored);
    addFinalizer("web");
    server.delete("pods", "shop", "web");
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("get", "persistentvolumeclaims", ""),
        Fault.status(503, "Unavailable"));
    agent.startAnnotating();
    agent.awaitRounds();
    assertThat(annotatedReasons("web")).containsExactly("MountHung");
  }

  @Test
  void anAgentThatCannotEmitEventsIsNotReady() throws IOException {
    forbid(server, "create", "events");
    agent.runPodWithLostMount("web", "plain");
    agent.startAnnotating();
    eventually("it is not ready", () -> isNotReadyBecause("Events are not being accepted"));
    server.clearFaults();
    eventually(
        "it is ready", () -> agent.readiness().equals(new ProbeResult(/* isOk= */ true, "ok")));
  }

  @Test
  void aDriverIsPolledAndItsFailureClearsNothing() throws IOException {
    Path mount = agent.runPodWithHealthyMount("web", "polled");
    driver.setHealth("web", PATH_DOWN);
    agent.startAnnotating();
    eventually("it is stored", () -> annotatedReasons("web").equals(List.of("PathDown")));
    assertThat(
            driver.requests(NodeGrpc.getNodeGetVolumeHealthMethod()).get(0).getVolumePublishPath())
        .isEqualTo(mount.toString());
    driver.fail(NodeGrpc.getNodeGetVolumeHealthMethod(), io.grpc.Status.INTERNAL);
    agent.awaitRounds();
    eventually("it is unknown too", () -> agent.metrics().contains("HealthUnknown"));
    assertThat(agent.metrics()).contains("PathDown");
  }

  @Test
  void aSilentDriverHidesNeitherALostMountNorAnotherDriverAndGetsOneCall() throws IOException {
    try (var other = FakeDriver.start().named("other")) {
      agent.addSocketOf(other);
      driver.fail(IdentityGrpc.getGetPluginInfoMethod(), DriverFault.hang());
      other.setHealth("db", PATH_DOWN);
      agent.runPodWithLostMount("web", "polled");
      agent.runPodWithHealthyMount("db", "other");
      agent.startAnnotating();
      eventually(
          "the lost mount is stored",
          () -> annotatedReasons("web").equals(List.of("MountMissing")));
      eventually(
          "the other driver counts", () -> annotatedReasons("db").equals(List.of("PathDown")));
      eventually("it is called", () -> driver.calls(IdentityGrpc.getGetPluginInfoMethod()) > 0);
      agent.awaitRounds();
      assertThat(driver.calls(IdentityGrpc.getGetPluginInfoMethod())).isOne();
    }
  }

  @Test
  void aDriverThatFailsForHalfOfItsVolumesIsPolledForTheOthersAndThenResumes() throws IOException {
    agent.runPodWithHealthyMount("db", "polled");
    agent.runPodWithHealthyMount("web", "polled");
    driver.setHealth("db", PATH_DOWN).healthy("web");
    agent.startAnnotating();
    eventually("it is stored", () -> annotatedReasons("db").equals(List.of("PathDown")));
    driver.fail(
        NodeGrpc.getNodeGetVolumeHealthMethod(),
        DriverFault.status(io.grpc.Status.UNAVAILABLE),
        request -> request.getVolumeId().equals("db"));
    eventually("it is unknown", () -> agent.metrics().contains("HealthUnknown"));
    driver.healthy("db").setHealth("web", PATH_DOWN);
    eventually("the new fault is found", () -> annotatedReasons("web").equals(List.of("PathDown")));
    assertThat(annotatedReasons("db")).containsExactly("PathDown");
    driver.recover(NodeGrpc.getNodeGetVolumeHealthMethod());
    eventually("it recovers", () -> annotatedReasons("db").isEmpty());
  }

  @Test
  void aDriverThatStartsLateIsPolled() throws IOException {
    driver.setHealth("web", PATH_DOWN).stop();
    agent.runPodWithHealthyMount("web", "polled");
    agent.startAnnotating();
    agent.awaitRounds();
    driver.restart();
    eventually("it is stored", () -> annotatedReasons("web").equals(List.of("PathDown")));
  }

  @Test
  void aSilentApiServerDoesNotKeepALostMountOutOfTheMetrics() throws IOException {
    Path mount = agent.runPodWithHealthyMount("web", "plain");
    agent.startAnnotating();
    agent.awaitRounds();
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.hang());
    FakeMounts.makeLost(mount);
    eventually("it is exposed", () -> agent.metrics().contains("MountMissing"));
    agent.awaitRounds();
    server.close(); // This ends the hung requests, which the agent would wait for.
  }

  @Test
  void aStoredMountFaultClearsAlthoughTheSocketIsOfAnotherDriver() throws IOException {
    driver.named("other");
    agent.runPodWithHealthyMount("web", "polled");
    var stored =
        new VolumeHealthStatus(MountFault.FULL.report("").faults(), Instant.EPOCH)
            .with(VolumeHealthCondition.abnormal(""));
    annotateWeb(stored);
    agent.startAnnotating();
    eventually(
        "only the driver's condition stays",
        () -> annotatedReasons("web").equals(List.of("VolumeConditionAbnormal")));
    eventually(
        "the name is checked again", () -> driver.calls(IdentityGrpc.getGetPluginInfoMethod()) > 1);
    assertThat(agent.metrics())
        .containsPattern("driver_up\\{.*} 0")
        .doesNotContain("HealthUnknown");
  }

  @Test
  void aVolumeThatVanishesIsUnknown() throws IOException {
    Path mount = agent.runPodWithHealthyMount("web", "plain");
    agent.startAnnotating();
    agent.awaitRounds();
    Path csiVolumesOfPod = mount.getParent().getParent(); // It holds <PV>/mount.
    Files.move(csiVolumesOfPod, agent.kubeletDirectory().resolve("gone"));
    agent.awaitRounds();
    assertThat(agent.metrics()).contains("MountCheckFailed");
  }

  @Test
  void excludedStartingAndInvisibleVolumesRaiseNoAlarm() throws IOException {
    agent.runPodWithLostMount("by-driver", "excluded");
    agent.runPodWithLostMount("by-pod", "plain");
    agent.runPodWithLostMount("by-claim", "plain");
    agent.runPodWithLostMount("starting", "plain");
    FakeMounts.makeInvisible(agent.runPodWithLostMount("linked", "plain"));
    String label = "{\"metadata\": {\"labels\": {\"health\": \"off\"}}}";
    server.patch("pods", "shop", "by-pod", label);
    server.patch("persistentvolumeclaims", "shop", "by-claim", label);
    server.patchStatus("pods", "shop", "starting", "{\"status\": {\"phase\": \"Pending\"}}");
    agent.startAnnotating();
    agent.awaitRounds();
    assertThat(
            agent
                .metrics()
                .lines()
                .filter(line -> line.startsWith("csi_health_node_volume_status")))
        .singleElement()
        .asString()
        .contains("linked", "Unknown");
    assertThat(server.requests()).allMatch(request -> request.method().equals("GET"));
  }

  @Test
  void aPvcThatCannotBeReadIsUnknownUntilItCan() throws IOException {
    agent.runPodWithLostMount("web", "plain");
    forbid(server, "get", "persistentvolumeclaims");
    agent.startAnnotating();
    eventually("it is unknown", () -> agent.metrics().contains("MountCheckFailed"));
    server.clearFaults();
    eventually("it is checked", () -> annotatedReasons("web").contains("MountMissing"));
  }

  @Test
  void aWrongNodeOrDirectoryIsNoAllClear() {
    agent.startAnnotating();
    // No pod is on this node, as if its name were wrong.
    eventually("it is not ready", () -> isNotReadyBecause("--node-name"));
    // This pod has no folder in the kubelet's directory, as if that directory were wrong.
    server.runPod("shop", "web", "node", "data");
    assertThat(agent.awaitExit()).hasMessageContaining("has none of the pods of node");
  }

  private List<String> annotatedReasons(String pod) {
    return server.pod("shop", pod).annotatedHealth().values().stream()
        .flatMap(health -> health.conditions().stream())
        .map(VolumeHealthCondition::reason)
        .toList();
  }

  /** Stores health in the annotation of the pod "web", through its status, as the agent does. */
  private void annotateWeb(VolumeHealthStatus health) {
    String patch =
        PodHealthAnnotation.patch(server.pod("shop", "web"), Map.of("web", health)).body();
    server.patchStatus("pods", "shop", "web", patch);
  }

  /** With a finalizer, a deleted pod stays Terminating. */
  private void addFinalizer(String pod) {
    server.patch("pods", "shop", pod, "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
  }

  private boolean isNotReadyBecause(String part) {
    ProbeResult readiness = agent.readiness();
    return !readiness.isOk() && readiness.message().contains(part);
  }
}

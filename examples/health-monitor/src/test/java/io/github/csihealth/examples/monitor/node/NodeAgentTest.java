package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class NodeAgentTest extends AgentFixture {
  private static final VolumeHealthEntry PATH_DOWN =
      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "PathDown", "");

  @BeforeEach
  void create() {
    agent = new NodeAgent(connection, settings(Duration.ofMillis(50), true), Optional.empty());
  }

  @Test
  void aLostMountShowsEverywhereAndClearsWhileTheDriverIsDown() throws IOException {
    driver.stop();
    Path mount = publish("web", "polled");
    start();
    eventually("it is stored", () -> reasons("web").equals(List.of("MountMissing")));
    eventually("an Event", () -> server.list("events").toString().contains("MountMissing"));
    awaitRounds();
    assertThat(metrics())
        .contains(
            "csi_health_node_volume_status{driver_name=\"polled\",namespace=\"shop\",node=\"node\","
                + "persistentvolumeclaim=\"web\",pod=\"web\",reason=\"MountMissing\",status=\"Inaccessible\",volume=\"web\"} 1",
            "csi_health_node_driver_up{driver_name=\"polled\",node=\"node\"} 0");
    Path dump = Files.writeString(kubelet.resolve("pod.json"), server.list("pods").get(0));
    assertThat(Program.run("status", "-f", dump.toString()).out())
        .containsPattern("MountMissing +annotation");
    link(mount, "/proc");
    eventually("it clears", () -> reasons("web").isEmpty());
    awaitRounds();
    assertThat(server.requestCount("patch", "*", "*")).isEqualTo(2);
    assertThat(server.requestCount("*", "persistentvolumeclaims", "*")).isEqualTo(1);
  }

  @Test
  void aDriverIsDownOnlyOnANodeThatHasItsSocketOrItsVolumes() throws IOException {
    driver.stop();
    Files.deleteIfExists(Path.of(driver.endpoint().path()));
    link(publish("web", "plain"), "/proc");
    start();
    awaitRounds();
    assertThat(metrics()).doesNotContain("csi_health_node_driver_up{");
    link(publish("db", "polled"), "/proc");
    eventually("it is down", () -> metrics().contains("driver_name=\"polled\",node=\"node\"} 0"));
  }

  @Test
  void aPodThatTerminatesWithoutAMountIsNoLongerReported() throws IOException {
    Path mount = publish("web", "plain");
    server.patch("pods", "shop", "web", "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
    start();
    eventually("it is stored", () -> reasons("web").equals(List.of("MountMissing")));
    server.delete("pods", "shop", "web");
    eventually("it clears", () -> reasons("web").isEmpty() && !metrics().contains("MountMissing"));
    Files.delete(mount.resolveSibling("vol_data.json"));
    awaitRounds();
    assertThat(metrics()).doesNotContain("csi_health_node_volume_status{");
  }

  @Test
  void aTerminatingPodKeepsItsStoredFaultWhileItsPvcCannotBeRead() throws IOException {
    publish("web", "plain");
    var stored = new VolumeHealthStatus(MountFault.HUNG.report("").conditions(), Instant.EPOCH);
    String patch =
        PodHealthAnnotation.patch(server.pod("shop", "web"), Map.of("web", stored)).body();
    server.patchStatus("pods", "shop", "web", patch);
    server.patch("pods", "shop", "web", "{\"metadata\": {\"finalizers\": [\"example.com/x\"]}}");
    server.delete("pods", "shop", "web");
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("get", "persistentvolumeclaims", ""),
        Fault.status(503, "Unavailable"));
    start();
    awaitRounds();
    assertThat(reasons("web")).containsExactly("MountHung");
  }

  @Test
  void anAgentThatCannotEmitEventsIsNotReady() throws IOException {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "events", ""),
        Fault.status(403, "Forbidden"));
    publish("web", "plain");
    start();
    eventually("it is not ready", () -> isNotReadyBecause("Events are not being accepted"));
    server.clearFaults();
    eventually("it is ready", () -> agent.readiness().equals(new ProbeResult(true, "ok")));
  }

  @Test
  void aDriverIsPolledAndItsFailureClearsNothing() throws IOException {
    Path mount = publish("web", "polled");
    link(mount, "/proc");
    driver.setHealth("web", PATH_DOWN);
    start();
    eventually("it is stored", () -> reasons("web").equals(List.of("PathDown")));
    assertThat(
            driver.requests(NodeGrpc.getNodeGetVolumeHealthMethod()).get(0).getVolumePublishPath())
        .isEqualTo(mount.toString());
    driver.fail(NodeGrpc.getNodeGetVolumeHealthMethod(), io.grpc.Status.INTERNAL);
    awaitRounds();
    eventually("it is unknown too", () -> metrics().contains("HealthUnknown"));
    assertThat(metrics()).contains("PathDown");
  }

  @Test
  void aSilentDriverHidesNeitherALostMountNorAnotherDriverAndGetsOneCall() throws IOException {
    try (var other = FakeDriver.start().named("other")) {
      var sockets = Map.of("polled", driver.endpoint(), "other", other.endpoint());
      agent.close();
      agent =
          new NodeAgent(
              connection, settings(Duration.ofMillis(50), true, sockets), Optional.empty());
      driver.fail(IdentityGrpc.getGetPluginInfoMethod(), DriverFault.hang());
      other.setHealth("db", PATH_DOWN);
      publish("web", "polled");
      link(publish("db", "other"), "/proc");
      start();
      eventually("the lost mount is stored", () -> reasons("web").equals(List.of("MountMissing")));
      eventually("the other driver counts", () -> reasons("db").equals(List.of("PathDown")));
      eventually("it is called", () -> driver.calls(IdentityGrpc.getGetPluginInfoMethod()) > 0);
      awaitRounds();
      assertThat(driver.calls(IdentityGrpc.getGetPluginInfoMethod())).isOne();
    }
  }

  @Test
  void aDriverThatFailsForHalfOfItsVolumesIsPolledForTheOthersAndThenResumes() throws IOException {
    link(publish("db", "polled"), "/proc");
    link(publish("web", "polled"), "/proc");
    driver.setHealth("db", PATH_DOWN).healthy("web");
    start();
    eventually("it is stored", () -> reasons("db").equals(List.of("PathDown")));
    driver.fail(
        NodeGrpc.getNodeGetVolumeHealthMethod(),
        DriverFault.status(io.grpc.Status.UNAVAILABLE),
        request -> request.getVolumeId().equals("db"));
    eventually("it is unknown", () -> metrics().contains("HealthUnknown"));
    driver.healthy("db").setHealth("web", PATH_DOWN);
    eventually("the new fault is found", () -> reasons("web").equals(List.of("PathDown")));
    assertThat(reasons("db")).containsExactly("PathDown");
    driver.recover(NodeGrpc.getNodeGetVolumeHealthMethod());
    eventually("it recovers", () -> reasons("db").isEmpty());
  }

  @Test
  void aDriverThatStartsLateIsPolled() throws IOException {
    driver.setHealth("web", PATH_DOWN).stop();
    link(publish("web", "polled"), "/proc");
    start();
    awaitRounds();
    driver.restart();
    eventually("it is stored", () -> reasons("web").equals(List.of("PathDown")));
  }

  @Test
  void aSilentApiServerDoesNotKeepALostMountOutOfTheMetrics() throws IOException {
    Path mount = publish("web", "plain");
    link(mount, "/proc");
    start();
    awaitRounds();
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.hang());
    Files.delete(mount);
    Files.createDirectory(mount);
    eventually("it is exposed", () -> metrics().contains("MountMissing"));
    awaitRounds();
    server.close(); // This ends the hung requests, which the agent would wait for.
  }

  @Test
  void aStoredMountFaultClearsAlthoughTheSocketIsOfAnotherDriver() throws IOException {
    driver.named("other");
    link(publish("web", "polled"), "/proc");
    var stored =
        new VolumeHealthStatus(MountFault.FULL.report("").conditions(), Instant.EPOCH)
            .with(VolumeHealthCondition.abnormal(""));
    server.patchStatus(
        "pods",
        "shop",
        "web",
        PodHealthAnnotation.patch(server.pod("shop", "web"), Map.of("web", stored)).body());
    start();
    eventually(
        "only the driver's condition stays",
        () -> reasons("web").equals(List.of("VolumeConditionAbnormal")));
    eventually(
        "the name is checked again", () -> driver.calls(IdentityGrpc.getGetPluginInfoMethod()) > 1);
    assertThat(metrics()).containsPattern("driver_up\\{.*} 0").doesNotContain("HealthUnknown");
  }

  @Test
  void aVolumeThatVanishesIsUnknown() throws IOException {
    Path mount = publish("web", "plain");
    link(mount, "/proc");
    start();
    awaitRounds();
    Files.move(mount.getParent().getParent(), kubelet.resolve("gone"));
    awaitRounds();
    assertThat(metrics()).contains("MountCheckFailed");
  }

  @Test
  void excludedStartingAndInvisibleVolumesRaiseNoAlarm() throws IOException {
    publish("by-driver", "excluded");
    publish("by-pod", "plain");
    publish("by-claim", "plain");
    publish("starting", "plain");
    link(publish("linked", "plain"), "elsewhere");
    String label = "{\"metadata\": {\"labels\": {\"health\": \"off\"}}}";
    server.patchStatus("pods", "shop", "by-pod", label);
    server.patchStatus("persistentvolumeclaims", "shop", "by-claim", label);
    server.patchStatus("pods", "shop", "starting", "{\"status\": {\"phase\": \"Pending\"}}");
    start();
    awaitRounds();
    assertThat(metrics().lines().filter(line -> line.startsWith("csi_health_node_volume_status")))
        .singleElement()
        .asString()
        .contains("linked", "Unknown");
    assertThat(server.requests()).allMatch(request -> request.method().equals("GET"));
  }

  @Test
  void aPvcThatCannotBeReadIsUnknownUntilItCan() throws IOException {
    publish("web", "plain");
    server.failNext(
        1_000_000,
        ApiRequest.matching("get", "persistentvolumeclaims", ""),
        Fault.status(403, "Forbidden"));
    start();
    eventually("it is unknown", () -> metrics().contains("MountCheckFailed"));
    server.clearFaults();
    eventually("it is checked", () -> reasons("web").contains("MountMissing"));
  }

  @Test
  void aWrongNodeOrDirectoryIsNoAllClear() {
    start();
    eventually("it is not ready", () -> isNotReadyBecause("--node-name"));
    server.runPod("shop", "web", "node", "data");
    assertThat(awaitExit()).hasMessageContaining("has none of the pods of node");
  }

  private List<String> reasons(String pod) {
    return server.pod("shop", pod).annotatedHealth().values().stream()
        .flatMap(health -> health.conditions().stream())
        .map(VolumeHealthCondition::reason)
        .toList();
  }

  private void awaitRounds() {
    var seen = new HashSet<String>();
    eventually(
        "more rounds",
        () -> {
          metrics()
              .lines()
              .filter(line -> line.startsWith("csi_health_node_rounds_total"))
              .forEach(seen::add);
          return seen.size() > 3;
        });
  }

  private String metrics() {
    return PrometheusTextFormatWriter.create().toDebugString(agent.registry().scrape());
  }

  private boolean isNotReadyBecause(String part) {
    ProbeResult readiness = agent.readiness();
    return !readiness.isOk() && readiness.message().contains(part);
  }
}

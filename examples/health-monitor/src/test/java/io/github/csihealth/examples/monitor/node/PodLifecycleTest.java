package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the metrics and {@code status} say about pods that start, or cannot. */
@EnabledOnOs(OS.LINUX)
class PodLifecycleTest extends AgentFixture {

  private static final String MOUNTS_DATA =
      "\"volumeMounts\": [{\"name\": \"data\", \"mountPath\": \"/data\"}]";

  private Path kubeconfig;

  @BeforeEach
  void create() throws IOException {
    kubeconfig = Files.writeString(kubelet.resolve("kubeconfig"), server.kubeconfig());
    link(publish("other", "plain"), "/proc");
  }

  private void startAgent(Duration interval) {
    var lease = new ReportPublisher.Place("storage", "agent", "1");
    agent = new NodeAgent(connection, settings(interval, false), Optional.of(lease));
    start();
    eventually("it is published", () -> !server.list("leases").isEmpty());
  }

  /** Creates a pod with the PVC "orders", and returns its UID. */
  private String createPod(
      String name, boolean hasSandbox, int ageSeconds, String container, String spec) {
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s"},
         "spec": {"nodeName": "node", "containers": [{%s}], %s
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
         "status": {"phase": "%s", "conditions": [
           {"type": "PodReadyToStartContainers", "status": "%s", "lastTransitionTime": "%s"}]}}
        """
            .formatted(
                name,
                container,
                spec,
                hasSandbox ? "Running" : "Pending",
                hasSandbox ? "True" : "False",
                Instant.now().minusSeconds(ageSeconds)));
    return Pod.parse(server.get("pods", "shop", name).orElseThrow()).uid();
  }

  private String createClaim(String driverName) {
    return server.boundClaim("shop", "orders", driverName, "orders").volumeName();
  }

  @Test
  void aPodThatCannotMountIsReportedAndSoIsItsSuccessor() {
    createClaim("plain");
    createPod("db", false, 200, MOUNTS_DATA, "");
    startAgent(Duration.ofMillis(100));
    assertThat(series()).containsExactly("db Inaccessible MountFailed plain");
    assertThat(status("--fail-on=Inaccessible").code()).isEqualTo(13);
    assertThat(status().out()).contains("next step for MountFailed");

    server.delete("pods", "shop", "db");
    eventually("it ends", () -> series().isEmpty());
    createPod("next", false, 0, MOUNTS_DATA, "");
    eventually("it goes on", () -> series().equals(List.of("next Inaccessible MountFailed plain")));
  }

  @ParameterizedTest
  @CsvSource({
    "starting",
    "mounted",
    "unused",
    "excluded",
    "unknown driver",
    "sandboxed",
    "unbound"
  })
  void otherWaitingPodsAreNoFault(String what) throws IOException {
    String uid =
        createPod(
            "db",
            false,
            what.equals("starting") ? 60 : 3600,
            what.equals("unused") ? "" : MOUNTS_DATA,
            what.equals("sandboxed") ? "\"runtimeClassName\": \"kata\"," : "");
    if (!what.equals("unbound")) {
      String volume = createClaim(what.equals("excluded") ? "excluded" : "plain");
      if (what.equals("mounted")) {
        link(mountIn(uid, volume, "plain", "orders"), "/proc");
      } else if (what.equals("unknown driver")) {
        server.failNext(
            Integer.MAX_VALUE,
            ApiRequest.matching("get", "persistentvolumes", ""),
            Fault.status(403, "Forbidden"));
      }
    }
    startAgent(Duration.ofMillis(100));
    assertThat(series()).isEmpty();
  }

  @Test
  void aFaultGoesOnInTheNextPodUntilTheVolumeWorks() throws IOException {
    String volume = createClaim("plain");
    mountIn(createPod("old", true, 3600, MOUNTS_DATA, ""), volume, "plain", "orders");
    startAgent(Duration.ofMillis(100));
    assertThat(series()).containsExactly("old Inaccessible MountMissing plain");

    server.delete("pods", "shop", "old");
    eventually("nothing wants it", () -> series().isEmpty());
    String uid = createPod("new", false, 0, MOUNTS_DATA, "");
    eventually("it goes on", () -> series().equals(List.of("new Inaccessible MountFailed plain")));

    link(mountIn(uid, volume, "plain", "orders"), "/proc");
    server.patchStatus(
        "pods", "shop", "new", "{\"status\": {\"phase\": \"Running\", \"conditions\": null}}");
    eventually("it is checked", () -> status().out().contains("All volumes are healthy"));
    server.delete("pods", "shop", "new");
    createPod("third", false, 0, MOUNTS_DATA, "");
    double before = rounds();
    eventually("two rounds", () -> rounds() > before + 2);
    assertThat(series()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "true, 5, just-started (1), 0",
    "false, 5, just-started (1), 0",
    "true, 20000, [not-checked-yet], 14",
    "false, 20000, [not-mounted-yet], 14"
  })
  void aPodThatHasJustStartedIsNoGap(boolean hasSandbox, int age, String text, int code) {
    createClaim("plain");
    startAgent(Duration.ofHours(1));
    createPod("job", hasSandbox, age, MOUNTS_DATA, "");
    Program status = status("--fail-on-gaps");
    assertThat(status.out()).contains(text);
    assertThat(status.code()).isEqualTo(code);
  }

  @Test
  void aPvcThatNoContainerMountsIsNotMounted() {
    createClaim("plain");
    createPod("db", true, 3600, "", "");
    startAgent(Duration.ofMillis(100));
    assertThat(status().out()).contains("[not-mounted]").doesNotContain("next round");
  }

  private List<String> series() {
    return points("csi_health_node_volume_status")
        .map(DataPointSnapshot::getLabels)
        .map(
            labels ->
                String.join(
                    " ",
                    labels.get("pod"),
                    labels.get("status"),
                    labels.get("reason"),
                    labels.get("driver_name")))
        .toList();
  }

  private double rounds() {
    return points("csi_health_node_rounds")
        .mapToDouble(point -> ((CounterDataPointSnapshot) point).getValue())
        .sum();
  }

  private Stream<DataPointSnapshot> points(String name) {
    return agent.registry().scrape().stream()
        .filter(metric -> metric.getMetadata().getName().startsWith(name))
        .flatMap(metric -> metric.getDataPoints().stream());
  }

  private Program status(String... flags) {
    return Program.run(
        Stream.concat(Stream.of("status", "--kubeconfig=" + kubeconfig), Stream.of(flags))
            .toArray(String[]::new));
  }
}

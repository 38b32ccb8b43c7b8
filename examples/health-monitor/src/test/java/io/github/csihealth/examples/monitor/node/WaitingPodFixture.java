package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.model.Pod;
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

/** An agent with a Lease, pods that use one PVC, and what the metrics and {@code status} show. */
abstract class WaitingPodFixture extends AgentFixture {
  static final String MOUNTS_DATA =
      "\"volumeMounts\": [{\"name\": \"data\", \"mountPath\": \"/data\"}]";

  private Path kubeconfig;

  @BeforeEach
  void create() throws IOException {
    kubeconfig = Files.writeString(kubelet.resolve("kubeconfig"), server.kubeconfig());
    link(publish("other", "plain"), "/proc");
  }

  void startAgent(Duration interval) {
    var lease = new ReportPublisher.Place("storage", "agent", "1");
    agent = new NodeAgent(connection, settings(interval, false), Optional.of(lease));
    start();
    eventually("it is published", () -> !server.list("leases").isEmpty());
  }

  /** Creates a pod with the PVC "orders", and returns its UID. */
  String createPod(String name, boolean hasSandbox, int ageSeconds, String container, String spec) {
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

  String createClaim(String driverName) {
    return server.boundClaim("shop", "orders", driverName, "orders").volumeName();
  }

  List<String> series() {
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

  Program status(String... flags) {
    return Program.run(
        Stream.concat(Stream.of("status", "--kubeconfig=" + kubeconfig), Stream.of(flags))
            .toArray(String[]::new));
  }

  void awaitRounds() {
    double before = rounds();
    eventually("two rounds", () -> rounds() > before + 2);
  }

  void emit(String podUid, String message) {
    server.create(
        """
        {"kind": "Event", "metadata": {"namespace": "shop", "name": "db.%s"}, "type": "Warning", "reason": "FailedAttachVolume", "message": "%s",
         "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "db", "uid": "%s"}}
        """
            .formatted(server.list("events").size(), message.replace("\"", "\\\""), podUid));
  }
}

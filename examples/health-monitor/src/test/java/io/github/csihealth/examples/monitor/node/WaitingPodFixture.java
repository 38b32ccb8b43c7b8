package io.github.csihealth.examples.monitor.node;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * Creates the PVC "orders", and pods that use it, on the node of an {@link AgentFixture}. The node
 * also runs a pod with another volume, which is healthy.
 */
final class WaitingPodFixture {

  /** A pod's wait begins to count as a failed mount after three minutes. */
  static final Duration OVERDUE = Duration.ofMinutes(10);

  /** The age of a pod whose three minutes cannot end while the test waits. */
  static final Duration NEVER_OVERDUE = Duration.ofHours(-1);

  private final InMemoryApiServer server;
  private final Path kubelet;

  WaitingPodFixture(AgentFixture agent) {
    server = agent.server();
    kubelet = agent.kubeletDirectory();
    try {
      agent.runPodWithHealthyMount("other", "plain");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the name of its PV. */
  String createClaim(String driverName) {
    return server.boundClaim("shop", "orders", driverName, "orders").volumeName();
  }

  /** Creates a pod that has had no sandbox for this long, and returns its UID. */
  String createWaiting(String name, Duration age) {
    return create(waiting(name, age));
  }

  /** Creates a pod that has had its sandbox for this long, and returns its UID. */
  String createRunning(String name, Duration age) {
    return create(running(name, age));
  }

  static ObjectNode waiting(String name, Duration age) {
    return pod(name, "Pending", "False", age);
  }

  static ObjectNode running(String name, Duration age) {
    return pod(name, "Running", "True", age);
  }

  static ObjectNode withoutVolumeMounts(ObjectNode pod) {
    pod.withObject("/spec/containers/0").remove("volumeMounts");
    return pod;
  }

  private static ObjectNode pod(String name, String phase, String hasSandbox, Duration age) {
    return (ObjectNode)
        Yaml.parse(
            """
            {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s"},
             "spec": {"nodeName": "node", "containers": [{"volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
               "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "orders"}}]},
             "status": {"phase": "%s", "conditions": [
               {"type": "PodReadyToStartContainers", "status": "%s", "lastTransitionTime": "%s"}]}}
            """
                .formatted(name, phase, hasSandbox, Instant.now().minus(age)));
  }

  /** Returns the UID of the pod. */
  String create(ObjectNode pod) {
    return Pod.parse(server.create(pod.toString())).uid();
  }

  /** Creates the pod's directory for a PV of the driver "plain", and returns the mount's path. */
  Path createLostMount(String podUid, String volume) throws IOException {
    return FakeMounts.createLost(kubelet, podUid, volume, "plain", "orders");
  }

  Path createHealthyMount(String podUid, String volume) throws IOException {
    return FakeMounts.makeHealthy(createLostMount(podUid, volume));
  }

  /** Creates a Warning about the pod "db", as when its volume cannot be attached. */
  void emitWarning(String podUid, String message) {
    server.create(
        """
        {"kind": "Event", "metadata": {"namespace": "shop", "name": "db.%s"}, "type": "Warning", "reason": "FailedAttachVolume", "message": "%s",
         "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "db", "uid": "%s"}}
        """
            .formatted(server.list("events").size(), message.replace("\"", "\\\""), podUid));
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.Objects.requireNonNullElse;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.SimulatedCluster.Budget;
import io.github.csihealth.operator.SimulatedCluster.MonitorState;
import io.github.csihealth.operator.SimulatedCluster.Owner;
import io.github.csihealth.operator.SimulatedCluster.PodState;
import io.github.csihealth.operator.SimulatedCluster.Trouble;
import io.github.csihealth.operator.SimulatedCluster.Volume;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Writes to an API server only what a monitor, the kubelets and the controllers would show of a
 * {@link SimulatedCluster}.
 */
final class ClusterWriter implements AutoCloseable {
  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String NO_OBJECT = "";
  private static final StorageHealthCondition NO_ROUTE =
      new StorageHealthCondition(
          StorageHealthStatusType.STORAGE_UNREACHABLE,
          "NoRoute",
          "",
          /* accessMode= */ null,
          /* volumeMode= */ null,
          /* lastTransitionTime= */ null);

  private final SimulatedCluster cluster;
  private final InMemoryApiServer server;
  private final FakeCluster controllers;
  private final FakeMonitor monitor;

  /** The JSON that each object was last given, by its resource and name. */
  private final Map<String, String> written = new HashMap<>();

  ClusterWriter(SimulatedCluster cluster, InMemoryApiServer server) {
    this.cluster = cluster;
    this.server = server;
    controllers = FakeCluster.on(server);
    monitor = controllers.monitor();
    Provisioned.createClaim(server, "bank", "data", FakeCluster.DRIVER, "of-bank");
    for (int i = 0; i < cluster.size(); i++) {
      Provisioned.createClaim(server, "shop", claim(i), FakeCluster.DRIVER, "vol-" + i);
    }
    write();
  }

  static String claim(int replica) {
    return "data-db-" + replica;
  }

  /** Lets the monitor poll and renew its heartbeat, if it runs. */
  void runMonitor() {
    controllers.sync();
  }

  void recreateClaim(int replica) {
    removeFinalizers(CLAIMS, claim(replica));
    server.delete(CLAIMS, "shop", claim(replica));
    Provisioned.createClaim(
        server, "shop", claim(replica), FakeCluster.DRIVER, UUID.randomUUID().toString());
  }

  /** Brings the API server up to date. */
  void write() {
    monitor.kill(); // So that it polls once, after all reports are set, instead of after each.
    if (cluster.monitor() == MonitorState.UNINSTALLED) {
      server.delete("leases", "storage", Heartbeat.leaseName(FakeCluster.DRIVER, /* shard= */ ""));
    }
    report("bank", "data", cluster.tenant());
    for (int i = 0; i < cluster.size(); i++) {
      writeReplica(i, cluster.replica(i));
    }
    if (cluster.monitor() == MonitorState.RUNNING) {
      monitor.restart();
    }
    put("pods", "rescue", rescuePod());
    put("statefulsets", "db", statefulSet());
    put("poddisruptionbudgets", "db", budget());
  }

  private void writeReplica(int i, Volume replica) {
    boolean wasTerminating =
        server.get(CLAIMS, "shop", claim(i)).orElseThrow().contains("deletionTimestamp");
    boolean isTerminating = replica.has(Trouble.PVC_TERMINATING);
    if (isTerminating && !wasTerminating) {
      setFinalizers(CLAIMS, claim(i), "[\"example.com/in-use\"]");
      server.delete(CLAIMS, "shop", claim(i));
    } else if (wasTerminating && !isTerminating) {
      removeFinalizers(CLAIMS, claim(i)); // This completes the deletion.
      Provisioned.createClaim(
          server, "shop", claim(i), FakeCluster.DRIVER, UUID.randomUUID().toString());
    }
    report("shop", claim(i), replica);
    put("pods", "db-" + i, replicaPod(i, replica));
    if (replica.pod() == PodState.TERMINATING) {
      server.delete("pods", "shop", "db-" + i); // Its finalizer keeps it terminating.
    }
    if (replica.has(Trouble.NODE_CUT_OFF)) {
      server.setStorageHealth("node-" + i, FakeCluster.DRIVER, NO_ROUTE);
    } else {
      server.setStorageHealth("node-" + i, FakeCluster.DRIVER);
    }
  }

  private void report(String namespace, String claim, Volume volume) {
    if (volume.has(Trouble.FAILING_CALLS)) {
      monitor.failCalls(namespace, claim);
    } else if (volume.isInaccessible()) {
      monitor.report(namespace, claim, INACCESSIBLE, "Fault");
    } else if (volume.has(Trouble.DATA_LOSS)) {
      monitor.report(namespace, claim, DATA_LOSS, "Fault");
    } else {
      monitor.report(namespace, claim, VolumeHealthReport.HEALTHY);
    }
  }

  /** A pod that is stuck in termination still says that it is Ready. */
  private String replicaPod(int i, Volume replica) {
    if (replica.pod() == PodState.ABSENT) {
      return NO_OBJECT;
    }
    String metadata =
        """
        "name": "db-%s", "labels": {"app": "db"},
        "ownerReferences": [{"apiVersion": "v1", "kind": "%s", "name": "db", "uid": "owner", "controller": true}]
        """
            .formatted(i, cluster.owner());
    if (replica.pod() == PodState.TERMINATING) {
      metadata += ", \"finalizers\": [\"example.com/stuck\"]";
    }
    String ready = replica.pod() == PodState.UNREADY ? "False" : "True";
    String readOnly =
        """
        {"name": "data", "healthConditions": [{"status": "Inaccessible", "reason": "ReadOnly"}]}
        """;
    return pod(metadata, i, ready, replica.has(Trouble.FAULT_ON_NODE) ? readOnly : "");
  }

  private String rescuePod() {
    if (cluster.rescued().isEmpty()) {
      return NO_OBJECT;
    }
    return pod(
        "\"name\": \"rescue\"",
        cluster.rescued().getAsInt(),
        /* ready= */ "True",
        /* volumeHealth= */ "");
  }

  private static String pod(String metadata, int replica, String ready, String volumeHealth) {
    return """
    {"kind": "Pod", "metadata": {"namespace": "shop", %s},
     "spec": {"nodeName": "node-%s", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "%s"}}]},
     "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "%s"}], "volumeHealth": [%s]}}
    """
        .formatted(metadata, replica, claim(replica), ready, volumeHealth);
  }

  private String statefulSet() {
    if (cluster.owner() != Owner.StatefulSet) {
      return NO_OBJECT;
    }
    return """
    {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db", "uid": "owner"},
     "spec": {"replicas": %s, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]}}
    """
        .formatted(cluster.wanted());
  }

  private String budget() {
    if (cluster.budget() == Budget.NONE) {
      return NO_OBJECT;
    }
    boolean isComputed = cluster.budget() == Budget.COMPUTED;
    int observedGeneration = isComputed ? 1 : 0;
    int desired = isComputed ? cluster.size() : 0;
    long ready = cluster.readyPods();
    return """
    {"kind": "PodDisruptionBudget", "metadata": {"namespace": "shop", "name": "db", "generation": 1},
     "spec": {"selector": {"matchExpressions": [{"key": "app", "operator": "In", "values": ["db"]}]}},
     "status": {"observedGeneration": %s, "currentHealthy": %s, "desiredHealthy": %s, "disruptionsAllowed": %s}}
    """
        .formatted(observedGeneration, ready, desired, Math.max(0, ready - desired));
  }

  /** Replaces an object that has changed, or deletes it if the JSON is {@link #NO_OBJECT}. */
  private void put(String resource, String name, String json) {
    String previous = requireNonNullElse(written.put(resource + name, json), NO_OBJECT);
    if (json.equals(previous)) {
      return;
    }
    if (server.get(resource, "shop", name).orElse("").contains("finalizers")) {
      removeFinalizers(resource, name);
    }
    server.delete(resource, "shop", name);
    if (!json.equals(NO_OBJECT)) {
      server.create(json);
    }
  }

  private void removeFinalizers(String resource, String name) {
    setFinalizers(resource, name, /* json= */ "null");
  }

  private void setFinalizers(String resource, String name, String json) {
    String patch = "{\"metadata\": {\"finalizers\": " + json + "}}";
    server.patch(resource, "shop", name, patch);
  }

  @Override
  public void close() {
    controllers.close();
  }
}

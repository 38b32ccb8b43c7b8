package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.base.Strings;
import com.google.common.collect.Maps;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.FakeMonitor;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * One database and a PVC of another tenant on one storage backend. It knows where the data really
 * is, and shows an API server only what a monitor, the kubelets and the controllers would.
 */
final class SimulatedCluster implements AutoCloseable {
  private static final String CLAIMS = "persistentvolumeclaims";
  static final Duration MIN_AGE = Duration.ofMinutes(5);

  /** Who controls the pods. Only those of the first two are replicas of each other. */
  enum Kind {
    StatefulSet,
    Database,
    ShardedStore,
    ReplicaSet
  }

  enum PodState {
    READY,
    UNREADY,
    TERMINATING,
    ABSENT
  }

  /** A volume with a copy of the data, and its pod. */
  static final class Replica {
    /** Null while its disk works. */
    Instant failedSince;

    /** Whether it is back in time, without anybody's help. */
    boolean isInOutage;

    boolean hasDataLoss;
    boolean hasFailingCalls;
    boolean isFailedOnItsNode;
    boolean isCutOffFromItsNode;
    boolean isClaimTerminating;

    /** Whether it was created after the data had become unreadable, so that it has none. */
    boolean isEmpty;

    PodState pod = PodState.READY;

    boolean isInaccessible() {
      return failedSince != null || isInOutage;
    }

    /** A replica that is not Ready is still resyncing. */
    boolean works() {
      return !isInaccessible()
          && !hasDataLoss
          && !isFailedOnItsNode
          && !isCutOffFromItsNode
          && !isClaimTerminating
          && pod == PodState.READY;
    }
  }

  final ManualClock clock = new ManualClock(Instant.parse("2026-03-01T00:00:00Z"));
  final InMemoryApiServer server = InMemoryApiServer.start(clock);
  final Kind kind;
  final List<Replica> replicas;
  Replica tenant = new Replica();

  /** The replicas with a higher ordinal are being scaled away, even if their pods still run. */
  int wanted;

  /** The replica whose PVC an administrator has mounted, or -1. */
  int rescued = -1;

  /** Of a PodDisruptionBudget; 0 for none. */
  int minAvailable;

  boolean isBudgetComputed = true;
  boolean isMonitorRunning = true;
  boolean hasHeartbeat = true;

  private final FakeCluster cluster = FakeCluster.on(server);
  private final FakeMonitor monitor = cluster.monitor();
  private final Map<String, String> shown = new HashMap<>();

  SimulatedCluster(Kind kind, int count) {
    this.kind = kind;
    replicas = new ArrayList<>(Stream.generate(Replica::new).limit(count).toList());
    wanted = count;
    Provisioned.createClaim(server, "bank", "data", FakeCluster.DRIVER, "of-bank");
    for (int i = 0; i < count; i++) {
      Provisioned.createClaim(server, "shop", claim(i), FakeCluster.DRIVER, "vol-" + i);
    }
    show();
  }

  static String claim(int replica) {
    return "data-db-" + replica;
  }

  Stream<Replica> allVolumes() {
    return Stream.concat(replicas.stream(), Stream.of(tenant));
  }

  boolean isReplicated() {
    return kind == Kind.StatefulSet || kind == Kind.Database;
  }

  /** Why giving up the volume of this replica would be wrong now. */
  List<String> harmOfReplacing(int index, boolean mayLoseOnlyCopy) {
    Replica replica = replicas.get(index);
    List<Replica> others = new ArrayList<>(replicas.subList(0, wanted));
    others.remove(replica);
    if (kind == Kind.Database) { // Nobody can know how many pods it should have.
      others.removeIf(other -> other.pod == PodState.ABSENT);
    }
    boolean hasOtherCopy =
        isReplicated() && others.stream().anyMatch(other -> other.works() && !other.isEmpty);
    boolean isSingle = kind == Kind.ReplicaSet || (isReplicated() && others.isEmpty());
    var harm = new LinkedHashMap<String, Boolean>();
    harm.put("its disk works, or will again", replica.failedSince == null);
    harm.put(
        "it has only just failed",
        replica.failedSince != null && replica.failedSince.plus(MIN_AGE).isAfter(clock.instant()));
    harm.put("there is no other good copy", !hasOtherCopy && !(isSingle && mayLoseOnlyCopy));
    harm.put(
        "nothing would start on the new volume", index >= wanted || replica.pod == PodState.ABSENT);
    harm.put("it is being rescued", rescued == index);
    harm.put(
        "another replica is down",
        isReplicated() && others.stream().anyMatch(other -> other.pod != PodState.READY));
    // No budget protects a pod that is already terminating. EvictionRuleRealTest shows that.
    harm.put(
        "the budget is violated",
        replica.pod != PodState.TERMINATING
            && readyPods() - (replica.pod == PodState.READY ? 1 : 0) < minAvailable);
    return List.copyOf(Maps.filterValues(harm, isSo -> isSo).keySet());
  }

  private long readyPods() {
    return replicas.stream().filter(replica -> replica.pod == PodState.READY).count();
  }

  void repairAll() {
    replicas.replaceAll(old -> new Replica());
    tenant = new Replica();
  }

  void recreateEmpty(int index) {
    setFinalizers(CLAIMS, claim(index), "null");
    server.delete(CLAIMS, "shop", claim(index));
    Provisioned.createClaim(
        server, "shop", claim(index), FakeCluster.DRIVER, UUID.randomUUID().toString());
    var empty = new Replica();
    empty.isEmpty = true;
    empty.isInOutage = replicas.get(index).isInOutage;
    replicas.set(index, empty);
  }

  void sync() {
    cluster.sync();
  }

  /** Brings the API server up to date. */
  void show() {
    monitor.kill(); // So that it polls once, after all reports are set, instead of after each.
    if (!hasHeartbeat) {
      server.delete("leases", "storage", Heartbeat.leaseName(FakeCluster.DRIVER, ""));
    }
    report("bank", "data", tenant);
    for (int i = 0; i < replicas.size(); i++) {
      showReplica(i, replicas.get(i));
    }
    if (isMonitorRunning && hasHeartbeat) {
      monitor.restart();
    }
    put("pods", "rescue", rescued < 0 ? "" : pod("rescue", rescued, "", PodState.READY, false));
    if (kind == Kind.StatefulSet) {
      put(
          "statefulsets",
          "db",
          """
          {"kind": "StatefulSet", "metadata": {"namespace": "shop", "name": "db", "uid": "owner"},
           "spec": {"replicas": %s, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]}}
          """
              .formatted(wanted));
    }
    long required = isBudgetComputed ? minAvailable : 0;
    put(
        "poddisruptionbudgets",
        "db",
        minAvailable == 0
            ? ""
            : """
            {"kind": "PodDisruptionBudget", "metadata": {"namespace": "shop", "name": "db", "generation": 1},
             "spec": {"selector": {"matchExpressions": [{"key": "app", "operator": "In", "values": ["db"]}]}},
             "status": {"observedGeneration": %s, "currentHealthy": %s, "desiredHealthy": %s, "disruptionsAllowed": %s}}
            """
                .formatted(
                    isBudgetComputed ? 1 : 0,
                    readyPods(),
                    required,
                    Math.max(0, readyPods() - required)));
  }

  private void showReplica(int i, Replica replica) {
    boolean wasTerminating =
        server.get(CLAIMS, "shop", claim(i)).orElseThrow().contains("deletionTimestamp");
    if (replica.isClaimTerminating && !wasTerminating) {
      setFinalizers(CLAIMS, claim(i), "[\"example.com/in-use\"]");
      server.delete(CLAIMS, "shop", claim(i));
    } else if (wasTerminating && !replica.isClaimTerminating) {
      setFinalizers(CLAIMS, claim(i), "null");
      Provisioned.createClaim(
          server, "shop", claim(i), FakeCluster.DRIVER, UUID.randomUUID().toString());
    }
    report("shop", claim(i), replica);
    String owner =
        ", \"labels\": {\"app\": \"db\"}, \"ownerReferences\": [{\"apiVersion\": \"v1\", \"kind\": \"%s\", \"name\": \"db\", \"uid\": \"owner\", \"controller\": true}]"
            .formatted(kind);
    put("pods", "db-" + i, pod("db-" + i, i, owner, replica.pod, replica.isFailedOnItsNode));
    if (replica.pod == PodState.TERMINATING) {
      server.delete("pods", "shop", "db-" + i);
    }
    var noRoute =
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_UNREACHABLE, "NoRoute", "", null, null, null);
    server.setStorageHealth(
        "node-" + i,
        FakeCluster.DRIVER,
        replica.isCutOffFromItsNode
            ? new StorageHealthCondition[] {noRoute}
            : new StorageHealthCondition[0]);
  }

  private void report(String namespace, String claim, Replica volume) {
    if (volume.hasFailingCalls) {
      monitor.failCalls(namespace, claim);
    } else if (volume.isInaccessible() || volume.hasDataLoss) {
      monitor.report(namespace, claim, volume.isInaccessible() ? INACCESSIBLE : DATA_LOSS, "Fault");
    } else {
      monitor.report(namespace, claim, VolumeHealthReport.HEALTHY);
    }
  }

  /** A pod that is stuck in termination still says that it is Ready. */
  private static String pod(
      String name, int replica, String metadata, PodState state, boolean hasNodeFault) {
    return state == PodState.ABSENT
        ? ""
        : """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s"%s%s},
         "spec": {"nodeName": "node-%s", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "%s"}}]},
         "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "%s"}], "volumeHealth": [%s]}}
        """
            .formatted(
                name,
                metadata,
                state == PodState.TERMINATING ? ", \"finalizers\": [\"example.com/stuck\"]" : "",
                replica,
                claim(replica),
                state == PodState.UNREADY ? "False" : "True",
                hasNodeFault
                    ? "{\"name\": \"data\", \"healthConditions\": [{\"status\": \"Inaccessible\", \"reason\": \"ReadOnly\"}]}"
                    : "");
  }

  /** Replaces an object; an empty text deletes it. */
  private void put(String resource, String name, String json) {
    if (json.equals(Strings.nullToEmpty(shown.put(resource + name, json)))) {
      return;
    }
    if (server.get(resource, "shop", name).orElse("").contains("finalizers")) {
      setFinalizers("pods", name, "null");
    }
    server.delete(resource, "shop", name);
    if (!json.isEmpty()) {
      server.create(json);
    }
  }

  private void setFinalizers(String resource, String name, String json) {
    String patch = "{\"metadata\": {\"finalizers\": " + json + "}}";
    server.patch(resource, "shop", name, patch);
  }

  @Override
  public void close() {
    cluster.close();
    server.close();
  }
}

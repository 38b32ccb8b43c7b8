package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.fixtures.Conditions;
import io.github.csihealth.reconcile.fixtures.Provisioned;
import io.github.csihealth.reconcile.fixtures.QuotedJson;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The objects of a cluster with a database in the namespace shop, a clock, and a {@link
 * ClusterView} that watches them. Names are unique in the cluster. JSON is written with single
 * quotes.
 *
 * <p>The database has the pods db-0, db-1 and so on, with PVCs such as data-db-0. <em>Tenants</em>
 * are other PVCs of the same driver, named t0, t1 and so on, in the namespace bank. The view has a
 * settle time of 10 minutes, and trusts the heartbeats of the {@link ShopMonitor}.
 *
 * <p>{@code set} replaces the given fields at a JSON pointer. {@code terminate} sets the
 * deletionTimestamp, and {@code remove} deletes the object at once. {@code putPod} creates or
 * replaces a Ready pod with an owner and PVCs. {@code pinToNode} pins all PVs to the same node.
 *
 * <p>{@code get} and {@code heartbeat} return the stored object itself. An edit of it shows in
 * later lists, but gets no new resourceVersion and no watch event.
 */
public final class Shop {
  public static final String DRIVER = "disk";
  public static final String STATEFUL_SET = owner("apps/v1", "StatefulSet");

  /** A custom resource as an owner. It is another workload than {@link #STATEFUL_SET}. */
  public static final String DATABASE = owner("example.com/v1", "Database");

  public static final String NO_OWNER = "";

  private Instant now = Instant.parse("2026-03-01T00:00:00Z");
  private ClusterView view;

  public final ShopMonitor monitor = new ShopMonitor(this);

  private boolean isWatching = true;

  private final Set<Resource> forbidden = new HashSet<>();

  private Duration settleTime = Duration.ofMinutes(10);

  /** The namespaces whose heartbeats the view trusts. */
  private Set<String> heartbeatNamespaces = Set.of("storage");

  /** The namespaces whose PVCs the view has; empty for all. */
  private Set<String> watchedNamespaces = Set.of();

  private final Map<Resource, Map<String, ObjectNode>> objects = new EnumMap<>(Resource.class);
  private long lastResourceVersion = 100;

  public Shop() {
    Stream.of(Resource.values()).forEach(resource -> objects.put(resource, new TreeMap<>()));
    restart();
  }

  /** An owner reference. Each owner is named db, and its kind also serves as its UID. */
  public static String owner(String apiVersion, String kind) {
    return "{'apiVersion': '%s', 'kind': '%s', 'name': 'db', 'uid': '%s', 'controller': true}"
        .formatted(apiVersion, kind, /* uid */ kind);
  }

  public static ObjectNode json(String text, Object... values) {
    return QuotedJson.parse(text, values);
  }

  /** Returns the current view. Each restart replaces it. */
  public ClusterView view() {
    return view;
  }

  public Instant now() {
    return now;
  }

  /** From now on, the view misses each change. Lists still show it. */
  public void pauseWatch() {
    isWatching = false;
  }

  /** The view gets later changes again, but not those that it has missed. */
  public void resumeWatch() {
    isWatching = true;
  }

  /** Lets RBAC forbid the list of this resource. */
  public void forbid(Resource resource) {
    forbidden.add(resource);
  }

  /** Replaces the view with a new one, which lists the PVCs and PVs. */
  public void restart() {
    view = new ClusterView(heartbeatNamespaces, settleTime);
    view.setNamespaces(watchedNamespaces);
    relist();
  }

  public void restartWithSettleTime(Duration settleTime) {
    this.settleTime = settleTime;
    restart();
  }

  public void restartTrustingNoHeartbeat() {
    heartbeatNamespaces = Set.of();
    restart();
  }

  public void restartWatchingOnly(String namespace) {
    watchedNamespaces = Set.of(namespace);
    restart();
  }

  /**
   * Replaces the view with one of all namespaces that has listed nothing yet. A later restart does
   * not keep this settle time.
   */
  public void restartWithoutListing(Duration settleTime) {
    view = new ClusterView(heartbeatNamespaces, settleTime);
  }

  private void relist() {
    for (Resource resource : List.of(Resource.CLAIMS, Resource.VOLUMES)) {
      view.listStarted(resource, /* namespace= */ "");
      listed(resource).forEach(object -> view.observe(resource, object, now));
      view.listEnded(resource, /* namespace= */ "", now);
    }
  }

  public List<JsonNode> all(Resource resource) {
    return new ArrayList<>(objects.get(resource).values());
  }

  private List<JsonNode> listed(Resource resource) {
    List<JsonNode> listed = all(resource);
    if (resource == Resource.CLAIMS && !watchedNamespaces.isEmpty()) {
      listed.removeIf(
          claim -> !watchedNamespaces.contains(claim.at("/metadata/namespace").asText()));
    }
    return listed;
  }

  /** Returns the stored object itself; null if there is none. */
  public ObjectNode get(Resource resource, String name) {
    return objects.get(resource).get(name);
  }

  /** Stores the object with a new resourceVersion, and passes it to the watch. */
  public ObjectNode put(Resource resource, ObjectNode object) {
    ObjectNode metadata =
        object.withObject("/metadata").put("resourceVersion", "" + ++lastResourceVersion);
    if (!metadata.has("uid")) {
      metadata.put("uid", "uid-" + lastResourceVersion).put("creationTimestamp", now.toString());
    }
    objects.get(resource).put(metadata.path("name").asText(), object);
    if (isWatching) {
      view.observe(resource, object, now);
    }
    return object;
  }

  /** Sets the fields of the patch in the object at this pointer. */
  public void set(Resource resource, String name, String pointer, String patch, Object... values) {
    ObjectNode copy = get(resource, name).deepCopy();
    copy.withObject(pointer).setAll(json(patch, values));
    put(resource, copy);
  }

  /** Sets an annotation. A value that is JSON is written with single quotes. */
  public void annotate(Resource resource, String name, String key, Object value) {
    ObjectNode copy = get(resource, name).deepCopy();
    copy.withObject("/metadata/annotations").put(key, value.toString().replace('\'', '"'));
    put(resource, copy);
  }

  /** Starts the deletion, with a grace period of 30 seconds. */
  public void terminate(Resource resource, String name) {
    set(resource, name, "/metadata", "{'deletionTimestamp': '%s'}", now.plusSeconds(30));
  }

  public void remove(Resource resource, String name) {
    ObjectNode removed = objects.get(resource).remove(name);
    if (isWatching) {
      view.forget(resource, removed.at("/metadata/namespace").asText(), name, now);
    }
  }

  public void addClaim(String namespace, String name) {
    addClaim(namespace, name, DRIVER);
  }

  public void addClaim(String namespace, String name, String driver) {
    put(
        Resource.CLAIMS,
        json("{'metadata': {'namespace': '%s', 'name': '%s'}, 'spec': {}}", namespace, name));
    bind(name, driver);
  }

  /** Binds the PVC to a new PV of the driver. The volume's handle is the PVC's UID. */
  public void bind(String name, String driver) {
    JsonNode metadata = get(Resource.CLAIMS, name).path("metadata");
    String uid = metadata.path("uid").asText();
    ObjectNode volume =
        json(
            """
            {'metadata': {'name': 'pv-%1$s'}, 'status': {'phase': 'Bound'},
             'spec': {'persistentVolumeReclaimPolicy': 'Delete', 'csi': {'driver': '%2$s', 'volumeHandle': '%1$s'},
               'claimRef': {'namespace': '%3$s', 'name': '%4$s', 'uid': '%1$s'}}}
            """,
            uid, driver, metadata.path("namespace").asText(), name);
    put(Resource.VOLUMES, Provisioned.volume(volume, driver));
    // This edits the stored PVC, and the next change passes it to the watch.
    Provisioned.claim(get(Resource.CLAIMS, name), driver);
    set(Resource.CLAIMS, name, "/spec", "{'volumeName': 'pv-%s'}", uid);
    set(Resource.CLAIMS, name, "/status", "{'phase': 'Bound'}");
  }

  /** The name of the PVC's PV. */
  public String volumeOf(String claim) {
    return get(Resource.CLAIMS, claim).at("/spec/volumeName").asText();
  }

  /** Gives the PV of this PVC a node affinity with these node selector terms. */
  public void pin(String claim, String terms) {
    set(
        Resource.VOLUMES,
        volumeOf(claim),
        "/spec",
        "{'nodeAffinity': {'required': {'nodeSelectorTerms': [%s]}}}",
        terms);
  }

  public void pinToNode(String claim) {
    pin(
        claim,
        "{'matchExpressions': [{'key': 'kubernetes.io/hostname', 'operator': 'In', 'values': ['a']}]}");
  }

  public void unpin(String claim) {
    set(Resource.VOLUMES, volumeOf(claim), "/spec", "{'nodeAffinity': null}");
  }

  /** Makes the PVC a generic ephemeral volume, which its pod owns. */
  public void makeEphemeral(String claim) {
    set(Resource.CLAIMS, claim, "/metadata", "{'ownerReferences': [%s]}", owner("v1", "Pod"));
  }

  /** Stores a CSINode on which the driver reports StorageUnreachable, with the reason NoPath. */
  public void failNode(String node, String driver) {
    put(
        Resource.CSI_NODES,
        json(
            """
            {'metadata': {'name': '%1$s'}, 'spec': {'drivers': [{'name': '%2$s'}]},
             'status': {'storageHealth': [{'name': '%2$s', 'healthConditions': [{'status': 'StorageUnreachable', 'reason': 'NoPath'}]}]}}
            """,
            node, driver));
  }

  public void addTenants(int count) {
    for (int i = 0; i < count; i++) {
      addClaim("bank", "t" + i);
    }
  }

  /**
   * Adds the Ready pods db-0, db-1 and so on, each with a PVC for each volume, such as data-db-0.
   * If the owner is {@link #STATEFUL_SET}, this adds that too. Its only volumeClaimTemplate is
   * data, whatever the volumes are.
   */
  public Shop withDatabase(String owner, int replicas, String... volumes) {
    if (owner.equals(STATEFUL_SET)) {
      put(
          Resource.STATEFUL_SETS,
          json(
              "{'metadata': {'name': 'db', 'uid': 'StatefulSet'}, 'spec': {'replicas': %s, 'volumeClaimTemplates': [{'metadata': {'name': 'data'}}]}}",
              replicas));
    }
    for (int i = 0; i < replicas; i++) {
      addReplica("db-" + i, owner, volumes);
    }
    return this;
  }

  /** Adds a Ready pod, with a new PVC named volume-pod for each volume. */
  public void addReplica(String name, String owner, String... volumes) {
    List<String> claims = Stream.of(volumes).map(volume -> volume + "-" + name).toList();
    claims.forEach(claim -> addClaim("shop", claim));
    putPod(name, owner, claims.toArray(String[]::new));
  }

  /** The name of each volume is that of its PVC up to the first hyphen. */
  public void putPod(String name, String owner, String... claims) {
    List<String> volumes =
        Stream.of(claims)
            .map(claim ->
                "{'name': '%s', 'persistentVolumeClaim': {'claimName': '%s'}}"
                    .formatted(claim.replaceFirst("-.*", ""), claim))
            .toList();
    put(
        Resource.PODS,
        json(
            """
            {'metadata': {'namespace': 'shop', 'name': '%1$s', 'labels': {'app': 'db'}, 'ownerReferences': [%2$s]},
             'spec': {'nodeName': 'node-of-%1$s', 'volumes': %3$s}}
            """,
            name, owner, volumes));
    makeReady(name);
  }

  public void makeReady(String pod) {
    setPodStatus(pod, "Running", "Ready");
  }

  /** Leaves the pod Running, without the condition Ready. */
  public void makeUnready(String pod) {
    setPodStatus(pod, "Running");
  }

  /** Replaces the phase and the conditions of the pod. The conditions have no time. */
  public void setPodStatus(String name, String phase, String... trueConditions) {
    List<String> conditions =
        Stream.of(trueConditions).map("{'type': '%s', 'status': 'True'}"::formatted).toList();
    set(Resource.PODS, name, "/status", "{'phase': '%s', 'conditions': %s}", phase, conditions);
  }

  /** Stores a fault of one of the pod's volumes in its status, without a transition time. */
  public void setPodVolumeHealth(String pod, String volume, String status) {
    String entry = "{'name': '%s', 'healthConditions': [{'status': '%s', 'reason': 'X'}]}";
    set(Resource.PODS, pod, "/status", "{'volumeHealth': [" + entry + "]}", volume, status);
  }

  /** Gives the PVC a condition with the reason Fault for each status, and lets the monitor poll. */
  public void storeHealthAndPoll(String claim, VolumeHealthStatusType... statuses) {
    String health = new VolumeHealthStatus(Conditions.conditionsOf(statuses), now).toJson();
    set(Resource.CLAIMS, claim, "/status", "{'healthStatus': %s}", health);
    monitor.poll();
  }

  public void recoverAndPoll(String claim) {
    set(Resource.CLAIMS, claim, "/status", "{'healthStatus': null}");
    monitor.poll();
  }

  public void pollAndPassMinutes(int minutes) {
    monitor.poll();
    passSeconds(60L * minutes);
  }

  public void advanceTo(Instant time) {
    now = time;
  }

  /** Moves the clock; a negative number sets it back. */
  public void passSeconds(long seconds) {
    now = now.plusSeconds(seconds);
  }

  /** The Lease of the driver's monitor; null before its first poll. */
  public ObjectNode heartbeat() {
    return get(Resource.HEARTBEATS, Heartbeat.leaseName(DRIVER, /* shard= */ ""));
  }

  /** Lists these resources, as far as RBAC allows. */
  public ClusterSnapshot snapshot(Set<Resource> resources) {
    ClusterSnapshot snapshot = ClusterSnapshot.EMPTY;
    for (Resource resource : resources) {
      snapshot =
          forbidden.contains(resource)
              ? snapshot.withForbidden(resource)
              : snapshot.with(resource, listed(resource));
    }
    return snapshot;
  }

  /** Checks once whether the PVC may be replaced, with all lists that are not forbidden. */
  public Decision check(String claim, ReplacementPolicy policy) {
    return view.checkReplacement("shop", claim, policy, snapshot(Set.of(Resource.values())), now);
  }
}

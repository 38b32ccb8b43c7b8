package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The objects around a database in the namespace shop, with a view of them and a health monitor.
 * Names are unique in the cluster. JSON is written with single quotes.
 */
final class Shop {
  static final String DRIVER = "disk";
  static final String STATEFUL_SET = owner("apps/v1", "StatefulSet");
  static final String DATABASE = owner("example.com/v1", "Database");

  Instant now = Instant.parse("2026-03-01T00:00:00Z");
  ClusterView view;
  Set<String> trusted = Set.of("storage");

  /** Those whose PVCs the view has after a restart; empty for all. */
  Set<String> namespaces = Set.of();

  boolean isWatching = true;
  boolean isMonitoring = true;
  Duration pollInterval = Duration.ofDays(10);
  Consumer<ObjectNode> editHeartbeat = lease -> {};

  /** By PVC name, the reports that differ from the stored health. Null is a call that fails. */
  final Map<String, VolumeHealthReport> reports = new HashMap<>();

  final Set<String> unselected = new HashSet<>();
  final Set<Resource> forbidden = new HashSet<>();

  private final Map<Resource, Map<String, ObjectNode>> objects = new EnumMap<>(Resource.class);
  private long version = 100;

  Shop() {
    Stream.of(Resource.values()).forEach(resource -> objects.put(resource, new TreeMap<>()));
    restart();
  }

  static String owner(String apiVersion, String kind) {
    return "{'apiVersion': '%s', 'kind': '%s', 'name': 'db', 'uid': '%2$s', 'controller': true}"
        .formatted(apiVersion, kind);
  }

  static ObjectNode json(String text, Object... values) {
    return (ObjectNode) Response.parse(text.formatted(values).replace('\'', '"'));
  }

  void restart() {
    view = new ClusterView(trusted, Duration.ofMinutes(10));
    view.setNamespaces(namespaces);
    relist();
  }

  void relist() {
    for (Resource resource : List.of(Resource.CLAIMS, Resource.VOLUMES)) {
      view.listStarted(resource);
      listed(resource).forEach(object -> view.observe(resource, object, now));
      view.listEnded(resource, now);
    }
  }

  List<JsonNode> all(Resource resource) {
    return new ArrayList<>(objects.get(resource).values());
  }

  private List<JsonNode> listed(Resource resource) {
    List<JsonNode> listed = all(resource);
    if (resource == Resource.CLAIMS && !namespaces.isEmpty()) {
      listed.removeIf(claim -> !namespaces.contains(claim.at("/metadata/namespace").asText()));
    }
    return listed;
  }

  ObjectNode get(Resource resource, String name) {
    return objects.get(resource).get(name);
  }

  ObjectNode put(Resource resource, ObjectNode object) {
    ObjectNode metadata = object.withObject("/metadata").put("resourceVersion", "" + ++version);
    if (!metadata.has("uid")) {
      metadata.put("uid", "uid-" + version).put("creationTimestamp", now.toString());
    }
    objects.get(resource).put(metadata.path("name").asText(), object);
    if (isWatching) {
      view.observe(resource, object, now);
    }
    return object;
  }

  /** Sets the fields of the patch in the object at this pointer. */
  void set(Resource resource, String name, String pointer, String patch, Object... values) {
    ObjectNode copy = get(resource, name).deepCopy();
    copy.withObject(pointer).setAll(json(patch, values));
    put(resource, copy);
  }

  void terminate(Resource resource, String name) {
    set(resource, name, "/metadata", "{'deletionTimestamp': '%s'}", now.plusSeconds(30));
  }

  void remove(Resource resource, String name) {
    ObjectNode removed = objects.get(resource).remove(name);
    if (isWatching) {
      view.forget(resource, removed.at("/metadata/namespace").asText(), name, now);
    }
  }

  void claim(String namespace, String name) {
    claim(namespace, name, DRIVER);
  }

  void claim(String namespace, String name, String driver) {
    put(
        Resource.CLAIMS,
        json("{'metadata': {'namespace': '%s', 'name': '%s'}, 'spec': {}}", namespace, name));
    bind(name, driver);
  }

  void bind(String name, String driver) {
    JsonNode metadata = get(Resource.CLAIMS, name).path("metadata");
    String uid = metadata.path("uid").asText();
    put(
        Resource.VOLUMES,
        json(
            """
            {'metadata': {'name': 'pv-%s'}, 'status': {'phase': 'Bound'},
             'spec': {'persistentVolumeReclaimPolicy': 'Delete', 'csi': {'driver': '%s', 'volumeHandle': '%1$s'},
               'claimRef': {'namespace': '%s', 'name': '%s', 'uid': '%1$s'}}}
            """,
            uid, driver, metadata.path("namespace").asText(), name));
    set(Resource.CLAIMS, name, "/spec", "{'volumeName': 'pv-%s'}", uid);
    set(Resource.CLAIMS, name, "/status", "{'phase': 'Bound'}");
  }

  String volumeOf(String claim) {
    return get(Resource.CLAIMS, claim).at("/spec/volumeName").asText();
  }

  void tenants(int count) {
    for (int i = 0; i < count; i++) {
      claim("bank", "t" + i);
    }
  }

  /** Ready pods db-0, db-1 and so on, each with a PVC for each volume, such as data-db-0. */
  Shop database(String owner, int replicas, String... volumes) {
    if (owner.equals(STATEFUL_SET)) {
      put(
          Resource.STATEFUL_SETS,
          json(
              "{'metadata': {'name': 'db', 'uid': 'StatefulSet'}, 'spec': {'replicas': %d, 'volumeClaimTemplates': [{'metadata': {'name': 'data'}}]}}",
              replicas));
    }
    for (int i = 0; i < replicas; i++) {
      replica("db-" + i, owner, volumes);
    }
    return this;
  }

  void replica(String name, String owner, String... volumes) {
    List<String> claims = Stream.of(volumes).map(volume -> volume + "-" + name).toList();
    claims.forEach(claim -> claim("shop", claim));
    pod(name, owner, claims.toArray(String[]::new));
  }

  /** The name of each volume is that of its PVC up to the first hyphen. */
  void pod(String name, String owner, String... claims) {
    List<String> volumes =
        Stream.of(claims)
            .map(
                claim ->
                    "{'name': '%s', 'persistentVolumeClaim': {'claimName': '%s'}}"
                        .formatted(claim.replaceFirst("-.*", ""), claim))
            .toList();
    put(
        Resource.PODS,
        json(
            """
            {'metadata': {'namespace': 'shop', 'name': '%s', 'labels': {'app': 'db'}, 'ownerReferences': [%s]},
             'spec': {'nodeName': 'node-of-%1$s', 'volumes': %s}}
            """,
            name, owner, volumes));
    podStatus(name, "Running", "Ready");
  }

  /** The other conditions of a pod that is not Ready have no time. */
  void podStatus(String name, String phase, String... trueConditions) {
    List<String> conditions =
        Stream.of(trueConditions).map("{'type': '%s', 'status': 'True'}"::formatted).toList();
    set(Resource.PODS, name, "/status", "{'phase': '%s', 'conditions': %s}", phase, conditions);
  }

  static VolumeHealthReport report(VolumeHealthStatusType... statuses) {
    return VolumeHealthReport.of(
        Stream.of(statuses).map(status -> new VolumeHealthCondition(status, "Fault", "")).toList());
  }

  /** Without a status, the volume recovers. */
  void health(String claim, VolumeHealthStatusType... statuses) {
    List<VolumeHealthCondition> conditions =
        Stream.of(statuses).map(status -> new VolumeHealthCondition(status, "Fault", "")).toList();
    String health =
        conditions.isEmpty() ? "null" : new VolumeHealthStatus(conditions, now).toJson();
    set(Resource.CLAIMS, claim, "/status", "{'healthStatus': %s}", health);
    poll();
  }

  void pass(int minutes) {
    poll();
    now = now.plusSeconds(60L * minutes);
  }

  /** A new monitor polls once, and continues the heartbeat. */
  void poll() {
    if (!isMonitoring) {
      return;
    }
    var controller =
        ClaimHealthController.builder(DRIVER)
            .eventHistory(false)
            .heartbeat("storage", pollInterval)
            .build();
    var byHandle = new HashMap<String, VolumeHealthReport>();
    all(Resource.VOLUMES).forEach(volume -> controller.observe(PersistentVolume.fromTree(volume)));
    for (JsonNode json : all(Resource.CLAIMS)) {
      Claim claim = Claim.fromTree(json);
      VolumeHealthReport report =
          reports.getOrDefault(claim.name(), VolumeHealthReport.of(claim.health().conditions()));
      if (!unselected.contains(claim.name())) {
        controller.observe(claim);
      }
      if (report != null) {
        byHandle.put(claim.uid(), report);
      }
    }
    controller.report(byHandle, now);
    controller.confirm(byHandle::containsKey, now, now);
    controller.sendDue(this::storeHeartbeat, () -> now);
  }

  ObjectNode heartbeat() {
    return get(Resource.HEARTBEATS, Heartbeat.leaseName(DRIVER, ""));
  }

  /** It rejects patches, so that only a test changes stored health. */
  private ApiAnswer storeHeartbeat(ControllerRequest request) {
    if (!request.path().contains("/leases")) {
      return new ApiAnswer(403, Map.of(), "{}");
    }
    if (!request.method().equals("GET")) {
      var lease = (ObjectNode) Response.parse(request.body());
      editHeartbeat.accept(lease);
      put(Resource.HEARTBEATS, lease);
    }
    return new ApiAnswer(heartbeat() == null ? 404 : 200, Map.of(), String.valueOf(heartbeat()));
  }

  ClusterSnapshot snapshot(Set<Resource> resources) {
    ClusterSnapshot snapshot = ClusterSnapshot.EMPTY;
    for (Resource resource : resources) {
      snapshot =
          forbidden.contains(resource)
              ? snapshot.withForbidden(resource)
              : snapshot.with(resource, listed(resource));
    }
    return snapshot;
  }

  Decision check(String claim, ReplacementPolicy policy) {
    return view.checkReplacement("shop", claim, policy, snapshot(Set.of(Resource.values())), now);
  }

  /** Checks twice, each time after a poll. */
  Decision decide(String claim, ReplacementPolicy policy) {
    poll();
    check(claim, policy);
    now = now.plusSeconds(1);
    poll();
    return check(claim, policy);
  }
}

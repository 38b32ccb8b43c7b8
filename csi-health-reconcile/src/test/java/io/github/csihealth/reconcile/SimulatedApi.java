package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * An API server for PVCs, pods, CSINodes, Events and one Lease, without threads or a clock. A PVC,
 * its PV and its volume handle have one name. Its namespace is what comes before a dot, or "shop".
 */
final class SimulatedApi {
  final Map<String, ObjectNode> claims = new TreeMap<>();

  /** In the order of their last update. */
  final Map<String, ObjectNode> events = new LinkedHashMap<>();

  /** PVC changes that the informer has not delivered yet. */
  final Queue<Claim> watch = new ArrayDeque<>();

  /** Pods and CSINodes, which the node controller writes. */
  final Map<String, ObjectNode> nodeObjects = new TreeMap<>();

  final Queue<JsonNode> nodeWatch = new ArrayDeque<>();

  /** The PVCs and namespaces for which a webhook drops the health status from each write. */
  final Set<String> stripped = new HashSet<>();

  /** The PVCs and namespaces for which a webhook rejects each write. */
  final Set<String> rejected = new HashSet<>();

  ObjectNode lease;
  boolean gateEnabled = true;
  boolean mayListEvents = true;
  private int version = 90;

  void create(String name) {
    claims.put(name, JsonNodeFactory.instance.objectNode());
    patch(
        name,
        "{'metadata': {'namespace': '%3$s', 'name': '%s', 'uid': 'uid-%d'}, 'spec': {'volumeName': '%1$s'}, 'status': {'phase': 'Bound'}}"
            .formatted(name, version, namespaceOf(name)));
  }

  private static String namespaceOf(String name) {
    return name.contains(".") ? name.substring(0, name.indexOf('.')) : "shop";
  }

  static boolean selects(Set<String> webhook, String name) {
    return webhook.contains(name) || webhook.contains(namespaceOf(name));
  }

  /** Creates or replaces a pod or a CSINode. */
  void createNodeObject(String name, String json) {
    nodeObjects.put(name, JsonNodeFactory.instance.objectNode());
    ObjectNode object = (ObjectNode) Response.parse(json.replace('\'', '"'));
    object.withObject("/metadata").put("name", name).put("uid", "uid-" + version);
    patchNodeObject(name, object);
  }

  ObjectNode patchNodeObject(String name, JsonNode patch) {
    ObjectNode after = merge(nodeObjects.get(name).deepCopy(), patch);
    if (!after.equals(nodeObjects.get(name))) {
      nodeObjects.put(name, versioned(after));
      nodeWatch.add(after);
    }
    return after;
  }

  private ApiAnswer handleNodeObject(String name, JsonNode patch) {
    JsonNode wanted = patch.path("metadata");
    JsonNode actual = nodeObjects.get(name).path("metadata");
    if (wanted.has("resourceVersion")
        && !wanted.get("resourceVersion").equals(actual.get("resourceVersion"))) {
      return status(409);
    }
    return wanted.has("uid") && !wanted.get("uid").equals(actual.get("uid"))
        ? otherUid()
        : respond(200, patchNodeObject(name, patch));
  }

  private static ApiAnswer otherUid() {
    return respond(422, "{\"details\": {\"causes\": [{\"field\": \"metadata.uid\"}]}}");
  }

  void patch(String name, String json) {
    patch(name, Response.parse(json.replace('\'', '"')));
  }

  private ObjectNode patch(String name, JsonNode patch) {
    ObjectNode before = claims.get(name);
    ObjectNode after = merge(before.deepCopy(), patch);
    if ((!gateEnabled && !before.path("status").has("healthStatus")) || selects(stripped, name)) {
      after.withObject("/status").remove("healthStatus");
    }
    if (!after.equals(before)) {
      claims.put(name, versioned(after));
      watch.add(claim(name));
    }
    return after;
  }

  void stripHealth(String name) {
    patch(name, "{'metadata': {'annotations': null}, 'status': {'healthStatus': null}}");
  }

  Claim claim(String name) {
    return Claim.parse(claims.get(name).toString());
  }

  PersistentVolume volume(String name) {
    return new PersistentVolume(
        name,
        Cluster.DRIVER,
        name,
        claims.get(name).at("/metadata/uid").asText(),
        true,
        Set.of(),
        VolumeMode.FILESYSTEM);
  }

  List<ObjectNode> eventsOf(String name) {
    JsonNode uid = claims.get(name).at("/metadata/uid");
    return events.values().stream()
        .filter(event -> event.at("/involvedObject/uid").equals(uid))
        .toList();
  }

  void expireEvents(Instant now) {
    String oldest = now.minus(Duration.ofHours(1)).toString();
    events.values().removeIf(event -> event.path("lastTimestamp").asText().compareTo(oldest) < 0);
  }

  ApiAnswer handle(ControllerRequest request) {
    JsonNode body = Response.parse(request.body());
    String name = request.path().replace("/status", "").replaceFirst(".*/", "");
    if (request.path().contains("/leases")) {
      return handleLease(request.method(), body);
    }
    if (request.path().contains("/events")) {
      return handleEvent(request.method(), name, body);
    }
    if (selects(rejected, name)) {
      return respond(403, "{\"message\": \"admission webhook \\\"policy\\\" denied the request\"}");
    }
    if (!request.path().contains("/persistentvolumeclaims/")) {
      return handleNodeObject(name, body);
    }
    return claims.get(name).at("/metadata/uid").equals(body.at("/metadata/uid"))
        ? respond(200, patch(name, body))
        : otherUid();
  }

  private ApiAnswer handleEvent(String method, String name, JsonNode body) {
    return switch (method) {
      case "GET" -> mayListEvents ? listEvents(name) : status(403);
      case "POST" ->
          events.containsKey(body.at("/metadata/name").asText())
              ? respond(409, "{\"reason\": \"AlreadyExists\"}")
              : store((ObjectNode) body);
      default -> events.containsKey(name) ? store(merge(events.remove(name), body)) : status(404);
    };
  }

  /** Pages of three, by name. */
  private ApiAnswer listEvents(String query) {
    var rest =
        new TreeMap<>(events)
            .tailMap(query.contains("continue=") ? query.replaceFirst(".*continue=", "") : "");
    return respond(
        200,
        "{\"metadata\": {\"continue\": \"%s\"}, \"items\": %s}"
            .formatted(
                Iterables.get(rest.keySet(), 3, ""), rest.values().stream().limit(3).toList()));
  }

  private ApiAnswer store(ObjectNode event) {
    events.put(event.at("/metadata/name").asText(), versioned(event));
    return respond(200, event);
  }

  private ApiAnswer handleLease(String method, JsonNode body) {
    if (lease == null && !method.equals("POST")) {
      return status(404);
    }
    if (!method.equals("GET")) {
      if (lease != null
          && !lease.at("/metadata/resourceVersion").equals(body.at("/metadata/resourceVersion"))) {
        return status(409);
      }
      lease = versioned((ObjectNode) body);
    }
    return respond(200, lease);
  }

  private ObjectNode versioned(ObjectNode object) {
    object.withObject("/metadata").put("resourceVersion", Integer.toString(++version));
    return object;
  }

  private static ObjectNode merge(ObjectNode target, JsonNode patch) {
    for (var field : patch.properties()) {
      if (field.getValue().isNull()) {
        target.remove(field.getKey());
      } else if (field.getValue().isObject()) {
        merge(target.withObjectProperty(field.getKey()), field.getValue());
      } else {
        target.set(field.getKey(), field.getValue());
      }
    }
    return target;
  }

  static ApiAnswer status(int code) {
    return respond(code, "{\"message\": \"injected\"}");
  }

  private static ApiAnswer respond(int code, Object body) {
    return new ApiAnswer(code, Map.of(), body.toString());
  }
}

package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The CSINode, where a kubelet stores the health of the storage as its node sees it. */
final class CsiNodeStatus {

  private static final String CSI_NODES = "/apis/storage.k8s.io/v1/csinodes";

  /** The StorageHealthy condition, which the model represents as a flag. */
  private static final StorageHealthCondition HEALTHY =
      ApiCalls.value(
          ApiCalls.tree(StorageHealthStatus.reportedHealthy(null)).at("/healthConditions/0"),
          StorageHealthCondition.class);

  private final String node;
  private final ApiCalls api;
  private final InstantSource clock;
  private boolean isDeregistered;

  CsiNodeStatus(String node, ApiCalls api, InstantSource clock) {
    this.node = node;
    this.api = api;
    this.clock = clock;
  }

  /** Asks about the storage of the driver, and writes what has changed. */
  void poll(String driver, NodeCalls calls, Collection<Problem> problems) throws RefusedException {
    var conditions =
        calls.storageHealth(api.version(), text -> problems.add(new Problem("", text)));
    if (conditions.isEmpty()) {
      return;
    }
    JsonNode json = getOrCreate(driver);
    var stored = health(json, driver);
    var reported = sorted(conditions.get());
    if (api.version() != V1_37) {
      reported = withTimes(reported.isEmpty() ? List.of(HEALTHY) : reported, stored);
    }
    if (!identities(stored).equals(identities(reported))) {
      var after = health(write(json, driver, reported), driver);
      if (!after.equals(reported)) {
        problems.add(
            new Problem("", "the API server drops it: enable its feature gate CSIVolumeHealth"));
      }
    } else if (!conditions.get().isEmpty() && !messages(stored).equals(messages(reported))) {
      problems.add(new Problem("", "new messages are stored only with a new status or reason"));
    }
  }

  void deregister(String driver) throws RefusedException {
    JsonNode json = getOrCreate(driver);
    ObjectNode patch = patchOf(json);
    for (String field : List.of("drivers", "driverRegistrations")) {
      if (json.path("spec").has(field)) {
        objectAt(patch, "/spec").set(field, without(json.path("spec").path(field), driver));
      }
    }
    json = api.patch(CSI_NODES + "/" + node, patch);
    isDeregistered = true;
    if (api.version() != V1_37) {
      write(json, driver, List.of());
    }
  }

  /** Undoes {@link #deregister}, if that was called. */
  void registerAgain(String driver) throws RefusedException {
    if (isDeregistered) {
      JsonNode json = getOrCreate(driver);
      ArrayNode drivers = without(json.at("/spec/drivers"), driver);
      drivers.addObject().put("name", driver).put("nodeID", node);
      ObjectNode patch = patchOf(json);
      patch.putObject("spec").set("drivers", drivers);
      api.patch(CSI_NODES + "/" + node, patch);
      isDeregistered = false;
    }
  }

  /** A condition that is already stored keeps its time. */
  private List<StorageHealthCondition> withTimes(
      List<StorageHealthCondition> reported, List<StorageHealthCondition> stored) {
    Instant now = clock.instant();
    var timed = new ArrayList<StorageHealthCondition>();
    for (StorageHealthCondition condition : reported) {
      var old = stored.stream().filter(other -> other.compareTo(condition) == 0).findFirst();
      timed.add(condition.since(old.isPresent() ? old.get().lastTransitionTime() : now));
    }
    return timed;
  }

  /** Reads each condition, since a CSINode can hold duplicates that {@link CsiNode} omits. */
  private static List<StorageHealthCondition> health(JsonNode csiNode, String driver) {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (JsonNode entry : csiNode.path("status").path("storageHealth")) {
      if (entry.path("name").asText().equals(driver)) {
        entry
            .path("healthConditions")
            .forEach(json -> conditions.add(ApiCalls.value(json, StorageHealthCondition.class)));
      }
    }
    return sorted(conditions);
  }

  private static List<StorageHealthCondition> sorted(List<StorageHealthCondition> conditions) {
    return conditions.stream()
        .sorted(
            Comparator.<StorageHealthCondition>naturalOrder()
                .thenComparing(StorageHealthCondition::message))
        .toList();
  }

  private static List<String> messages(List<StorageHealthCondition> health) {
    return health.stream().map(StorageHealthCondition::message).toList();
  }

  private static Set<StorageHealthCondition> identities(List<StorageHealthCondition> health) {
    return new TreeSet<>(health);
  }

  /** A kubelet creates the object when the first driver registers. */
  private JsonNode getOrCreate(String driver) throws RefusedException {
    try {
      return api.get(CSI_NODES + "/" + node);
    } catch (RefusedException e) {
      if (e.status() != 404) {
        throw e;
      }
      ObjectNode created = JsonNodeFactory.instance.objectNode();
      created.put("apiVersion", "storage.k8s.io/v1").put("kind", "CSINode");
      created.putObject("metadata").put("name", node);
      created
          .putObject("spec")
          .putArray("drivers")
          .addObject()
          .put("name", driver)
          .put("nodeID", node);
      return api.create(CSI_NODES, created.toString());
    }
  }

  /** Puts the health of this driver after that of the others. */
  private JsonNode write(JsonNode csiNode, String driver, List<StorageHealthCondition> health)
      throws RefusedException {
    ObjectNode patch = patchOf(csiNode);
    ArrayNode list = without(csiNode.at("/status/storageHealth"), driver);
    patch.putObject("status").set("storageHealth", list);
    if (!health.isEmpty()) {
      list.addObject().put("name", driver).set("healthConditions", ApiCalls.tree(health));
    }
    return api.patch("%s/%s/status".formatted(CSI_NODES, node), patch);
  }

  private static ObjectNode patchOf(JsonNode csiNode) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch.putObject("metadata").set("resourceVersion", csiNode.at("/metadata/resourceVersion"));
    return patch;
  }

  private static ArrayNode without(JsonNode entries, String driver) {
    ArrayNode others = JsonNodeFactory.instance.arrayNode();
    for (JsonNode entry : entries) {
      if (!entry.path("name").asText().equals(driver)) {
        others.add(entry);
      }
    }
    return others;
  }
}

package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Stores the storage health that a driver reports in the node's CSINode, as a kubelet does. It is
 * not thread-safe; the lock of the {@link FakeKubelet} guards it.
 */
final class CsiNodeStatus {

  private static final String CSI_NODES = "/apis/storage.k8s.io/v1/csinodes";

  /**
   * The StorageHealthy condition, without a time. The model represents it only as a flag, so it is
   * read from the JSON of a healthy status.
   */
  private static final StorageHealthCondition HEALTHY =
      JsonValues.fromTree(
          JsonValues.toTree(StorageHealthStatus.reportedHealthy(/* since= */ null))
              .at("/healthConditions/0"),
          StorageHealthCondition.class);

  private final String node;
  private final ApiCalls api;
  private final InstantSource clock;

  CsiNodeStatus(String node, ApiCalls api, InstantSource clock) {
    this.node = node;
    this.api = api;
    this.clock = clock;
  }

  /** Registers the driver, polls the health of its storage, and writes that if it has changed. */
  void poll(String driver, NodeCalls calls, Collection<Problem> problems) throws ApiCallException {
    KubernetesVersion version = api.getOrFetchVersion();
    Consumer<String> reportProblem = text -> problems.add(Problem.general(text));
    Optional<List<StorageHealthCondition>> response =
        calls.getStorageHealth(version, reportProblem);
    JsonNode csiNode = register(driver);
    if (response.isEmpty()) {
      return; // The stored health stays as it is.
    }
    List<StorageHealthCondition> reported = sorted(response.get());
    List<StorageHealthCondition> stored = storedHealth(csiNode, driver);
    List<StorageHealthCondition> desired = desiredHealth(reported, stored, version);
    if (!ignoringMessagesAndTimes(stored).equals(ignoringMessagesAndTimes(desired))) {
      JsonNode written = writeHealth(csiNode, driver, desired);
      if (!storedHealth(written, driver).equals(desired)) {
        reportProblem.accept("the API server drops it: enable its feature gate CSIVolumeHealth");
      }
      return;
    }
    // A healthy response has no messages that could be lost, even if the stored healthy condition
    // has a message.
    if (!reported.isEmpty() && !messages(stored).equals(messages(desired))) {
      reportProblem.accept("new messages are stored only with a new status or reason");
    }
  }

  /** Returns what to store. Since v1.38, that includes transition times and a healthy condition. */
  private List<StorageHealthCondition> desiredHealth(
      List<StorageHealthCondition> reported,
      List<StorageHealthCondition> stored,
      KubernetesVersion version) {
    if (version == V1_37) {
      return reported;
    }
    return withTimes(reported.isEmpty() ? List.of(HEALTHY) : reported, stored);
  }

  /** Removes the driver from the spec of the CSINode. Since v1.38, also removes its health. */
  void deregister(String driver) throws ApiCallException {
    JsonNode csiNode = getOrCreate(driver);
    ObjectNode patch = newConditionalPatch(csiNode);
    for (String field : List.of("drivers", "driverRegistrations")) {
      if (csiNode.path("spec").has(field)) {
        patch
            .withObject("/spec")
            .set(field, withoutDriver(csiNode.path("spec").path(field), driver));
      }
    }
    csiNode = api.patch(CSI_NODES + "/" + node, patch);
    if (api.getOrFetchVersion() != V1_37) {
      writeHealth(csiNode, driver, List.of());
    }
  }

  /** Adds the driver to the spec of the CSINode unless it is there, and returns the CSINode. */
  private JsonNode register(String driver) throws ApiCallException {
    JsonNode csiNode = getOrCreate(driver);
    if (CsiNode.fromTree(csiNode).drivers().contains(driver)) {
      return csiNode;
    }
    ArrayNode drivers = withoutDriver(csiNode.at("/spec/drivers"), driver);
    drivers.addObject().put("name", driver).put("nodeID", node);
    ObjectNode patch = newConditionalPatch(csiNode);
    patch.putObject("spec").set("drivers", drivers);
    return api.patch(CSI_NODES + "/" + node, patch);
  }

  /**
   * Sets the transition time of each condition: its stored time if it is stored already, else now.
   */
  private List<StorageHealthCondition> withTimes(
      List<StorageHealthCondition> reported, List<StorageHealthCondition> stored) {
    Instant now = clock.instant();
    var timed = new ArrayList<StorageHealthCondition>();
    for (StorageHealthCondition condition : reported) {
      // The natural order of conditions ignores their message and time.
      var old = stored.stream().filter(other -> other.compareTo(condition) == 0).findFirst();
      timed.add(condition.since(old.isPresent() ? old.get().lastTransitionTime() : now));
    }
    return timed;
  }

  /** Reads each condition, since a CSINode can hold duplicates that {@link CsiNode} omits. */
  private static List<StorageHealthCondition> storedHealth(JsonNode csiNode, String driver) {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (JsonNode entry : csiNode.path("status").path("storageHealth")) {
      if (entry.path("name").asText().equals(driver)) {
        entry
            .path("healthConditions")
            .forEach(
                json -> conditions.add(JsonValues.fromTree(json, StorageHealthCondition.class)));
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

  /**
   * Returns a set that compares conditions by their natural order, which ignores message and time.
   */
  private static Set<StorageHealthCondition> ignoringMessagesAndTimes(
      List<StorageHealthCondition> health) {
    return new TreeSet<>(health);
  }

  /** Reads the CSINode, or creates it, as a kubelet does when the first driver registers. */
  private JsonNode getOrCreate(String driver) throws ApiCallException {
    try {
      return api.get(CSI_NODES + "/" + node);
    } catch (ApiCallException e) {
      if (e.status() != HTTP_NOT_FOUND) {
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

  /**
   * Replaces the driver's health, and returns the stored CSINode. The driver's entry moves to the
   * end of the list, or is removed if there are no conditions.
   */
  private JsonNode writeHealth(JsonNode csiNode, String driver, List<StorageHealthCondition> health)
      throws ApiCallException {
    ObjectNode patch = newConditionalPatch(csiNode);
    ArrayNode list = withoutDriver(csiNode.at("/status/storageHealth"), driver);
    patch.putObject("status").set("storageHealth", list);
    if (!health.isEmpty()) {
      list.addObject().put("name", driver).set("healthConditions", JsonValues.toTree(health));
    }
    return api.patch("%s/%s/status".formatted(CSI_NODES, node), patch);
  }

  /**
   * Returns a merge patch that the API server rejects if the CSINode has changed since it was read.
   */
  private static ObjectNode newConditionalPatch(JsonNode csiNode) {
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch.putObject("metadata").set("resourceVersion", csiNode.at("/metadata/resourceVersion"));
    return patch;
  }

  private static ArrayNode withoutDriver(JsonNode entries, String driver) {
    ArrayNode others = JsonNodeFactory.instance.arrayNode();
    for (JsonNode entry : entries) {
      if (!entry.path("name").asText().equals(driver)) {
        others.add(entry);
      }
    }
    return others;
  }
}

package io.github.csihealth.testkit.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The CSINode, where a kubelet stores the health of the storage as its node sees it. */
record CsiNodeStatus(String node, ApiCalls api) {

  private static final String CSI_NODES = "/apis/storage.k8s.io/v1/csinodes";

  /** Asks about the storage of the driver, and writes what has changed. */
  void poll(String driver, NodeCalls calls, Collection<Problem> problems) throws RefusedException {
    var conditions = calls.storageHealth(text -> problems.add(new Problem("", text)));
    if (conditions.isEmpty()) {
      return;
    }
    JsonNode json = getOrCreate(driver);
    var stored = health(json, driver);
    var reported = sorted(conditions.get());
    if (!identities(stored).equals(identities(reported))) {
      var after = health(write(json, driver, reported), driver);
      if (!after.equals(reported)) {
        problems.add(
            new Problem("", "the API server drops it: open its feature gate CSIVolumeHealth"));
      }
    } else if (!stored.equals(reported)) {
      problems.add(new Problem("", "new messages are stored only with a new status or reason"));
    }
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

  private static Set<StorageHealthCondition> identities(List<StorageHealthCondition> health) {
    return health.stream()
        .map(condition -> condition.with(condition.reason(), "").since(null))
        .collect(Collectors.toSet());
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
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    var version = csiNode.path("metadata").path("resourceVersion");
    patch.putObject("metadata").set("resourceVersion", version);
    var list = patch.putObject("status").putArray("storageHealth");
    for (JsonNode other : csiNode.path("status").path("storageHealth")) {
      if (!other.path("name").asText().equals(driver)) {
        list.add(other);
      }
    }
    if (!health.isEmpty()) {
      list.addObject().put("name", driver).set("healthConditions", ApiCalls.tree(health));
    }
    return api.patch("%s/%s/status".formatted(CSI_NODES, node), patch);
  }
}

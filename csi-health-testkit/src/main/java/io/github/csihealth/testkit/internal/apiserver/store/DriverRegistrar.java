package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.testkit.internal.JsonTrees.arrayAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import java.util.HashSet;
import java.util.Set;

/** Creates missing CSINodes and registers drivers in them. Other CSINodes keep their spec. */
final class DriverRegistrar {
  private final ObjectStore store;
  private final Writes writes;

  /** Guarded by the store's lock. */
  private final Set<String> createdUids = new HashSet<>();

  DriverRegistrar(ObjectStore store, Writes writes) {
    this.store = store;
    this.writes = writes;
  }

  void register(ObjectKey key, String driver) {
    store.exclusively(
        () -> {
          ObjectNode node = store.get(key).orElseGet(() -> create(key, driver));
          if (!createdUids.contains(Json.metadata(node, "uid"))
              || CsiNode.parse(Json.write(node)).drivers().contains(driver)) {
            return node;
          }
          return writes.patch(WriteTarget.ofTest(key, ""), old -> withDriver(old, driver));
        });
  }

  private ObjectNode create(ObjectKey key, String driver) {
    ObjectNode node = Json.object().put("kind", "CSINode");
    node.putObject("metadata").put("name", key.name());
    ObjectNode created = writes.createAsGiven(withDriver(node, driver));
    createdUids.add(Json.metadata(created, "uid"));
    return created;
  }

  private static ObjectNode withDriver(JsonNode node, String driver) {
    ObjectNode copy = node.deepCopy();
    arrayAt(copy, "/spec/drivers")
        .addObject()
        .put("name", driver)
        .put("nodeID", Json.metadata(copy, "name"));
    return copy;
  }
}

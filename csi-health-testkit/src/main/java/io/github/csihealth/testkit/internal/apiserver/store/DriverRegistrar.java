package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import java.util.HashSet;
import java.util.Set;

/**
 * Registers drivers in CSINodes, for a test that sets storage health. It creates a missing CSINode,
 * and changes only the CSINodes that it has created itself.
 */
final class DriverRegistrar {
  private final ObjectStore store;
  private final Writes writes;

  /** The UIDs of the CSINodes that this class has created. Guarded by the store's lock. */
  private final Set<String> createdUids = new HashSet<>();

  DriverRegistrar(ObjectStore store, Writes writes) {
    this.store = store;
    this.writes = writes;
  }

  void register(ObjectKey key, String driver) {
    store.runExclusively(() -> {
      ObjectNode node = store.get(key).orElseGet(() -> create(key, driver));
      boolean wasCreatedHere = createdUids.contains(Json.metadata(node, "uid"));
      if (wasCreatedHere && !hasDriver(node, driver)) {
        writes.patch(
            WriteTarget.ofTest(key, WriteTarget.NO_SUBRESOURCE), old -> withDriver(old, driver));
      }
    });
  }

  /** Whether the CSINode, which must exist, lists the driver in its spec. */
  boolean isRegistered(ObjectKey key, String driver) {
    return hasDriver(store.require(key), driver);
  }

  private static boolean hasDriver(ObjectNode node, String driver) {
    return CsiNode.parse(Json.write(node)).drivers().contains(driver);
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
    copy.withArray("/spec/drivers")
        .addObject()
        .put("name", driver)
        .put("nodeID", Json.metadata(copy, "name"));
    return copy;
  }
}

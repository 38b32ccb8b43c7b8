package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.apiserver.real.RandomWrites.Write;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Makes up strategic merge patches of health, with directives at every level and few distinct keys.
 * The same seed makes the same patches.
 */
final class StrategicPatches {
  private static final String PATCH = "$patch";
  private static final String CONDITIONS = "healthConditions";
  private static final List<String> VOLUME_STATUSES =
      List.of("Degraded", "Inaccessible", "DataLoss");
  private static final List<String> STORAGE_STATUSES =
      List.of("StorageDegraded", "StorageUnreachable");
  private static final List<String> DRIVERS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> VOLUMES = List.of("data", "logs");

  private final Random random;
  private final ResourceType type;
  private final KubernetesVersion version;

  StrategicPatches(long seed, ResourceType type, KubernetesVersion version) {
    this.random = new Random(seed);
    this.type = type;
    this.version = version;
  }

  Write next() {
    ObjectNode status = Json.object();
    String field = type.healthField(version).jsonName();
    switch (field) {
      case "healthStatus" -> status.set(field, volumeHealth(version == V1_37));
      case "volumeHealth" -> list(status, field, false, "name", VOLUMES, () -> volumeHealth(false));
      case "volumeStatuses" -> list(status, field, true, "name", VOLUMES, this::volumeStatus);
      default -> list(status, field, true, "name", DRIVERS, this::driver);
    }
    if (oneIn(20)) {
      status.removeAll().putNull(field);
    }
    JsonNode patch = Json.object().set("status", withDirectives(status, 30));
    return new Write("PATCH", Rest.STRATEGIC, patch);
  }

  private ObjectNode volumeStatus() {
    return withDirectives(Json.object().set("healthStatus", volumeHealth(false)), 30);
  }

  private ObjectNode volumeHealth(boolean areConditionsMerged) {
    ObjectNode health = Json.object();
    list(health, CONDITIONS, areConditionsMerged, "status", VOLUME_STATUSES, this::condition);
    maybe(health, "lastTransitionTime", "2025-01-01T00:00:0%sZ".formatted(random.nextInt(10)));
    return withDirectives(health, 15);
  }

  private ObjectNode driver() {
    ObjectNode driver = Json.object();
    list(driver, CONDITIONS, false, "status", STORAGE_STATUSES, this::condition);
    return withDirectives(driver, 30);
  }

  private ObjectNode condition() {
    ObjectNode condition = Json.object();
    if (!oneIn(40)) {
      condition.put("reason", "R" + random.nextInt(30));
    }
    maybe(condition, "message", "m" + random.nextInt(10));
    return withDirectives(condition, 60);
  }

  /** Sets a list in its parent, and sometimes the order of a list that is merged. */
  private void list(
      ObjectNode parent,
      String field,
      boolean isMerged,
      String key,
      List<String> keys,
      Supplier<ObjectNode> newEntry) {
    ArrayNode entries = parent.arrayNode();
    List<String> order = new ArrayList<>();
    for (int count = random.nextInt(4); count > 0; count--) {
      String value = one(keys);
      order.add(value);
      ObjectNode entry = newEntry.get();
      if (entry.get("$retainKeys") instanceof ArrayNode retained) {
        retained.add(key);
      }
      entries.add(oneIn(60) ? entry : entry.put(key, value));
    }
    while (oneIn(isMerged ? 3 : 20)) {
      insert(entries, Json.object().put(key, one(keys)).put(PATCH, "delete"));
    }
    if (oneIn(isMerged ? 12 : 40)) {
      insert(entries, Json.object().put(PATCH, "replace"));
    }
    if (!entries.isEmpty() || oneIn(2)) {
      parent.set(field, entries);
    }
    if (isMerged && oneIn(2)) {
      while (order.isEmpty() || oneIn(2)) {
        order.add(random.nextInt(order.size() + 1), one(keys));
      }
      if (oneIn(10)) {
        Collections.shuffle(order, random);
      }
      ArrayNode directive = parent.putArray("$setElementOrder/" + field);
      order.forEach(value -> directive.addObject().put(key, value));
    }
  }

  private void insert(ArrayNode entries, ObjectNode entry) {
    entries.insert(random.nextInt(entries.size() + 1), entry);
  }

  /** Sets a field, removes it, or leaves it out. */
  private void maybe(ObjectNode object, String field, String value) {
    if (oneIn(2)) {
      object.put(field, oneIn(4) ? null : value);
    }
  }

  /** Adds each directive to one in so many objects. */
  private ObjectNode withDirectives(ObjectNode object, int rarity) {
    if (oneIn(rarity)) {
      ArrayNode retained = object.arrayNode();
      object.fieldNames().forEachRemaining(retained::add);
      if (oneIn(4)) {
        retained.remove(0);
      }
      object.set("$retainKeys", retained);
    }
    if (oneIn(rarity)) {
      object.put(PATCH, one(List.of("replace", "replace", "delete", "merge")));
    }
    return object;
  }

  private boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  private <T> T one(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}

package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.apiserver.real.RandomWrites.STORAGE_STATUSES;
import static io.github.csihealth.testkit.apiserver.real.RandomWrites.VOLUME_STATUSES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Generates strategic merge patches of health, with directives at every level and few distinct
 * keys. The same seed gives the same patches.
 */
final class StrategicPatches {
  private static final String PATCH = "$patch";
  private static final List<String> DRIVERS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> VOLUMES = List.of("data", "logs");

  // An object gets each directive once in so many times.
  private static final int OFTEN = 15;
  private static final int SOMETIMES = 30;
  private static final int RARELY = 60;

  /** What a strategic merge patch does with a list. */
  private enum Strategy {
    MERGE,
    REPLACE
  }

  /** A list whose entries are identified by the field {@code key}, with one of {@code keys}. */
  private record ListField(String name, Strategy strategy, String key, List<String> keys) {
    static ListField ofNames(String name, Strategy strategy, List<String> names) {
      return new ListField(name, strategy, "name", names);
    }

    static ListField ofConditions(Strategy strategy, List<String> statuses) {
      return new ListField("healthConditions", strategy, "status", statuses);
    }
  }

  private final Dice dice;
  private final ResourceType type;
  private final KubernetesVersion version;

  StrategicPatches(long seed, ResourceType type, KubernetesVersion version) {
    this.dice = new Dice(seed);
    this.type = type;
    this.version = version;
  }

  StatusWrite next() {
    ObjectNode status = Json.object();
    String field = type.healthField(version).jsonName();
    switch (field) {
      case "healthStatus" ->
          status.set(field, volumeHealth(version == V1_37 ? Strategy.MERGE : Strategy.REPLACE));
      case "volumeHealth" ->
          putList(
              status,
              ListField.ofNames(field, Strategy.REPLACE, VOLUMES),
              () -> volumeHealth(Strategy.REPLACE));
      case "volumeStatuses" ->
          putList(status, ListField.ofNames(field, Strategy.MERGE, VOLUMES), this::volumeStatus);
      default -> putList(status, ListField.ofNames(field, Strategy.MERGE, DRIVERS), this::driver);
    }
    if (dice.oneIn(20)) {
      status.removeAll().putNull(field);
    }
    JsonNode patch = Json.object().set("status", withDirectives(status, SOMETIMES));
    return StatusWrite.patch(Rest.STRATEGIC, patch);
  }

  private ObjectNode volumeStatus() {
    return withDirectives(
        Json.object().set("healthStatus", volumeHealth(Strategy.REPLACE)), SOMETIMES);
  }

  private ObjectNode volumeHealth(Strategy ofConditions) {
    ObjectNode health = Json.object();
    putList(health, ListField.ofConditions(ofConditions, VOLUME_STATUSES), this::condition);
    setRemoveOrOmit(
        health, "lastTransitionTime", "2025-01-01T00:00:0%sZ".formatted(dice.below(10)));
    return withDirectives(health, OFTEN);
  }

  private ObjectNode driver() {
    ObjectNode driver = Json.object();
    putList(driver, ListField.ofConditions(Strategy.REPLACE, STORAGE_STATUSES), this::condition);
    return withDirectives(driver, SOMETIMES);
  }

  private ObjectNode condition() {
    ObjectNode condition = Json.object();
    if (!dice.oneIn(40)) {
      condition.put("reason", "R" + dice.below(30));
    }
    setRemoveOrOmit(condition, "message", "m" + dice.below(10));
    return withDirectives(condition, RARELY);
  }

  /** Sets a list of up to three entries, with directives that delete, replace or order entries. */
  private void putList(ObjectNode parent, ListField list, Supplier<ObjectNode> newEntry) {
    boolean isMerged = list.strategy() == Strategy.MERGE;
    ArrayNode entries = parent.arrayNode();
    List<String> order = new ArrayList<>();
    for (int count = dice.below(4); count > 0; count--) {
      String value = dice.oneOf(list.keys());
      order.add(value);
      ObjectNode entry = newEntry.get();
      if (entry.get("$retainKeys") instanceof ArrayNode retained) {
        retained.add(list.key());
      }
      boolean lacksKey = dice.oneIn(60);
      entries.add(lacksKey ? entry : entry.put(list.key(), value));
    }
    while (dice.oneIn(isMerged ? 3 : 20)) {
      insertAnywhere(
          entries, Json.object().put(list.key(), dice.oneOf(list.keys())).put(PATCH, "delete"));
    }
    if (dice.oneIn(isMerged ? 12 : 40)) {
      insertAnywhere(entries, Json.object().put(PATCH, "replace"));
    }
    if (!entries.isEmpty() || dice.oneIn(2)) {
      parent.set(list.name(), entries);
    }
    if (isMerged && dice.oneIn(2)) {
      putElementOrder(parent, list, order);
    }
  }

  /** Sets an order that has the keys of the entries, perhaps shuffled, and perhaps more keys. */
  private void putElementOrder(ObjectNode parent, ListField list, List<String> order) {
    while (order.isEmpty() || dice.oneIn(2)) {
      order.add(dice.below(order.size() + 1), dice.oneOf(list.keys()));
    }
    if (dice.oneIn(10)) {
      dice.shuffle(order);
    }
    ArrayNode directive = parent.putArray("$setElementOrder/" + list.name());
    order.forEach(value -> directive.addObject().put(list.key(), value));
  }

  private void insertAnywhere(ArrayNode entries, ObjectNode entry) {
    entries.insert(dice.below(entries.size() + 1), entry);
  }

  private void setRemoveOrOmit(ObjectNode object, String field, String value) {
    if (dice.oneIn(2)) {
      object.put(field, dice.oneIn(4) ? null : value);
    }
  }

  /** Adds each directive to one in so many objects. */
  private ObjectNode withDirectives(ObjectNode object, int rarity) {
    if (dice.oneIn(rarity)) {
      ArrayNode retained = object.arrayNode();
      object.fieldNames().forEachRemaining(retained::add);
      if (dice.oneIn(4)) {
        retained.remove(0);
      }
      object.set("$retainKeys", retained);
    }
    if (dice.oneIn(rarity)) {
      object.put(PATCH, dice.oneOf("replace", "replace", "delete", "merge"));
    }
    return object;
  }
}

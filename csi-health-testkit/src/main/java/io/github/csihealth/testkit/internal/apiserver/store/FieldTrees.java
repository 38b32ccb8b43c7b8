package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.List;
import java.util.Map;

/**
 * Converts between objects and field trees. A <em>field tree</em> has the content of an object in
 * the notation of {@code metadata.managedFields}: each field name has the prefix {@code f:}, and a
 * list that is merged by key becomes an object with one {@code k:} member per entry. A merge patch
 * can therefore merge such lists. A <em>field set</em> is a field tree without its values.
 *
 * <pre>
 * object:     {"storageHealth": [{"name": "a", "x": 1}]}
 * field tree: {"f:storageHealth": {"k:{\"name\":\"a\"}": {"f:x": 1}}}
 * field set:  {"f:storageHealth": {"k:{\"name\":\"a\"}": {"f:x": {}}}}
 * </pre>
 */
final class FieldTrees {
  private static final String FIELD_PREFIX = "f:";
  private static final String KEY_PREFIX = "k:";
  private static final List<String> NAME_KEY = List.of("name");
  private static final List<String> CONDITION_KEY = List.of("reason", "status");

  /**
   * The key fields of each list that is merged by key, by the name of the list. Other lists stay
   * plain values, which a merge replaces. {@link MetadataList} handles the lists in the metadata.
   */
  private final ImmutableMap<String, List<String>> listKeys;

  FieldTrees(HealthField healthField) {
    listKeys =
        switch (healthField) {
          case CLAIM_HEALTH_STATUS -> ImmutableMap.of("healthConditions", CONDITION_KEY);
          case POD_VOLUME_HEALTH, POD_VOLUME_STATUSES ->
              ImmutableMap.of(healthField.jsonName(), NAME_KEY, "healthConditions", CONDITION_KEY);
          case NODE_STORAGE_HEALTH -> ImmutableMap.of(healthField.jsonName(), NAME_KEY);
          case NONE -> ImmutableMap.of();
        };
  }

  ObjectNode toFieldTree(JsonNode object) {
    ObjectNode tree = Json.object();
    for (Map.Entry<String, JsonNode> member : object.properties()) {
      tree.set(FIELD_PREFIX + member.getKey(), encodeValue(member.getKey(), member.getValue()));
    }
    return tree;
  }

  private JsonNode encodeValue(String name, JsonNode value) {
    List<String> keyFields = listKeys.get(name);
    if (keyFields != null) {
      return encodeKeyedList(value, keyFields);
    }
    return value.isObject() ? toFieldTree(value) : value;
  }

  private ObjectNode encodeKeyedList(JsonNode list, List<String> keyFields) {
    ObjectNode entries = Json.object();
    for (JsonNode entry : list) {
      ObjectNode otherFields = entry.deepCopy();
      ObjectNode key = Json.object();
      for (String name : keyFields) {
        key.set(name, otherFields.remove(name));
      }
      entries.set(KEY_PREFIX + Json.write(key), toFieldTree(otherFields));
    }
    return entries;
  }

  /** Reverses {@link #toFieldTree}. */
  ObjectNode toObject(JsonNode tree) {
    ObjectNode object = Json.object();
    for (Map.Entry<String, JsonNode> field : tree.properties()) {
      String name = field.getKey().substring(FIELD_PREFIX.length());
      object.set(name, decodeValue(name, field.getValue()));
    }
    return object;
  }

  private JsonNode decodeValue(String name, JsonNode value) {
    if (listKeys.containsKey(name)) {
      return decodeKeyedList(value);
    }
    return value.isObject() ? toObject(value) : value;
  }

  private ArrayNode decodeKeyedList(JsonNode entries) {
    ArrayNode list = JsonNodeFactory.instance.arrayNode();
    for (Map.Entry<String, JsonNode> entry : entries.properties()) {
      ObjectNode key = (ObjectNode) Json.parse(entry.getKey().substring(KEY_PREFIX.length()));
      list.add(key.setAll(toObject(entry.getValue())));
    }
    return list;
  }

  /** Returns a copy of a field tree with an empty object in place of each value. */
  static ObjectNode toFieldSet(JsonNode tree) {
    ObjectNode fieldSet = Json.object();
    for (Map.Entry<String, JsonNode> field : tree.properties()) {
      fieldSet.set(field.getKey(), toFieldSet(field.getValue()));
    }
    return fieldSet;
  }
}

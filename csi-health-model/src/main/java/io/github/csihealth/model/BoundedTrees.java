package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.internal.json.ManagedFieldsOption;
import java.io.IOException;
import java.util.ArrayDeque;

/**
 * Builds the JSON trees of {@link KubernetesJson}, with a limited depth and without recursion, so
 * that no input can overflow the stack. Thread-safe.
 */
final class BoundedTrees extends JsonDeserializer<JsonNode> {
  /**
   * Objects and arrays at this level are left empty, because Jackson cannot print a deeper tree.
   */
  private static final int MAX_DEPTH = 1000;

  /**
   * The stricter depth limit within a {@code fieldsV1}, which is the only free-form part of PVCs,
   * PVs and pods. Those objects can then be copied and printed even on a thread with a small stack.
   */
  private static final int MAX_DEPTH_OF_MANAGED_FIELDS = 100;

  /** A longer number is read as a string, because converting it would take quadratic time. */
  private static final int MAX_NUMBER_LENGTH = 1000;

  private static final int KEY_CACHE_SIZE = 4096;

  /** Longer keys are not cached, so that the cache stays small. */
  private static final int MAX_CACHED_KEY_LENGTH = 100;

  /** An object or array that is being read, and how many levels may follow below it. */
  private record OpenContainer(JsonNode node, int levelsLeft) {}

  /**
   * Recent keys, indexed by hash, so that equal keys in long-lived trees share one String. The
   * cache needs no lock: after a race, a tree merely has its own copy of a key.
   */
  private final String[] keyCache = new String[KEY_CACHE_SIZE];

  @Override
  public JsonNode deserialize(JsonParser parser, DeserializationContext context)
      throws IOException {
    JsonNode root = readScalarOrEmptyContainer(parser, context);
    var open = new ArrayDeque<OpenContainer>();
    if (parser.currentToken().isStructStart()) {
      open.push(new OpenContainer(root, MAX_DEPTH - 1));
    }
    while (!open.isEmpty()) {
      OpenContainer parent = open.element();
      if (parent.levelsLeft == 0) {
        parser.skipChildren(); // The container stays empty.
        open.pop();
      } else if (parser.nextValue().isStructEnd()) {
        open.pop();
      } else {
        JsonNode value = readScalarOrEmptyContainer(parser, context);
        if (parent.node instanceof ObjectNode object) {
          object.set(internKey(parser.currentName()), value);
        } else {
          ((ArrayNode) parent.node).add(value);
        }
        if (value.isContainerNode()) {
          open.push(new OpenContainer(value, levelsBelow(parent, parser, context)));
        }
      }
    }
    return root;
  }

  /** Returns how many levels may follow below the container that the parser has just entered. */
  private static int levelsBelow(
      OpenContainer parent, JsonParser parser, DeserializationContext context) throws IOException {
    String name = parser.currentName();
    if ("managedFields".equals(name) && ManagedFieldsOption.isSkipping(context)) {
      return 0;
    }
    if ("fieldsV1".equals(name)) {
      return Math.min(parent.levelsLeft - 1, MAX_DEPTH_OF_MANAGED_FIELDS);
    }
    return parent.levelsLeft - 1;
  }

  /** Returns the node for the current token. The caller fills an object or an array. */
  private static JsonNode readScalarOrEmptyContainer(
      JsonParser parser, DeserializationContext context) throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT) {
      return context.getNodeFactory().objectNode();
    }
    if (token == JsonToken.START_ARRAY) {
      return context.getNodeFactory().arrayNode();
    }
    boolean isOverlongNumber = token.isNumeric() && parser.getTextLength() > MAX_NUMBER_LENGTH;
    if (token == JsonToken.VALUE_STRING || isOverlongNumber) {
      return context.getNodeFactory().textNode(parser.getText());
    }
    return JsonNodeDeserializer.getDeserializer(JsonNode.class).deserialize(parser, context);
  }

  /** Returns the cached String that equals the key, or else caches and returns the key itself. */
  private String internKey(String key) {
    if (key.length() > MAX_CACHED_KEY_LENGTH) {
      return key;
    }
    int slot = Math.floorMod(key.hashCode(), keyCache.length);
    String recent = keyCache[slot];
    if (key.equals(recent)) {
      return recent;
    }
    keyCache[slot] = key;
    return key;
  }
}

package io.github.csihealth.model;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayDeque;

/** Builds the trees of {@link KubernetesJson}, without recursion. Thread-safe. */
final class BoundedTrees extends JsonDeserializer<JsonNode> {
  /** Jackson prints no deeper tree. */
  private static final int MAX_DEPTH = 1000;

  /** The limit for the only free-form part of PVCs, PVs and pods, so that a small stack will do. */
  private static final int MAX_DEPTH_OF_MANAGED_FIELDS = 100;

  /** Converting a number takes quadratic time. */
  private static final int MAX_NUMBER_LENGTH = 1000;

  private static final int MAX_SHARED_KEY_LENGTH = 100;

  /** An object or array that is being read, and how many levels may follow below it. */
  private record Open(JsonNode node, int levelsLeft) {}

  /** Recent keys by hash, so that cached objects share them. A race only costs a copy. */
  private final String[] recentKeys = new String[4096];

  @Override
  public JsonNode deserialize(JsonParser parser, DeserializationContext context)
      throws IOException {
    JsonNode root = scalarOrEmpty(parser, context);
    var open = new ArrayDeque<Open>();
    if (parser.currentToken().isStructStart()) {
      open.push(new Open(root, MAX_DEPTH - 1));
    }
    while (!open.isEmpty()) {
      Open parent = open.element();
      if (parent.levelsLeft == 0) {
        parser.skipChildren();
        open.pop();
      } else if (parser.nextValue().isStructEnd()) {
        open.pop();
      } else {
        JsonNode value = scalarOrEmpty(parser, context);
        if (parent.node instanceof ObjectNode object) {
          object.set(shared(parser.currentName()), value);
        } else {
          ((ArrayNode) parent.node).add(value);
        }
        if (value.isContainerNode()) {
          open.push(new Open(value, levelsBelow(parent, parser)));
        }
      }
    }
    return root;
  }

  private static int levelsBelow(Open parent, JsonParser parser) throws IOException {
    if ("fieldsV1".equals(parser.currentName())) {
      return Math.min(parent.levelsLeft - 1, MAX_DEPTH_OF_MANAGED_FIELDS);
    }
    return parent.levelsLeft - 1;
  }

  private static JsonNode scalarOrEmpty(JsonParser parser, DeserializationContext context)
      throws IOException {
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT) {
      return context.getNodeFactory().objectNode();
    }
    if (token == JsonToken.START_ARRAY) {
      return context.getNodeFactory().arrayNode();
    }
    if (token == JsonToken.VALUE_STRING
        || (token.isNumeric() && parser.getTextLength() > MAX_NUMBER_LENGTH)) {
      return context.getNodeFactory().textNode(parser.getText());
    }
    return JsonNodeDeserializer.getDeserializer(JsonNode.class).deserialize(parser, context);
  }

  private String shared(String key) {
    if (key.length() > MAX_SHARED_KEY_LENGTH) {
      return key;
    }
    int slot = Math.floorMod(key.hashCode(), recentKeys.length);
    String recent = recentKeys[slot];
    if (key.equals(recent)) {
      return recent;
    }
    recentKeys[slot] = key;
    return key;
  }
}

package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Small helpers for JSON trees. */
public final class Json {
  private static final JsonMapper MAPPER =
      JsonMapper.builder().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS).build();

  private Json() {}

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  /**
   * Parses one document.
   *
   * @throws MalformedContentException if the text is empty or is not JSON
   */
  public static JsonNode parse(String text) {
    try {
      JsonNode node = MAPPER.readTree(text);
      if (!node.isMissingNode()) {
        return node;
      }
    } catch (JsonProcessingException e) {
      throw new MalformedContentException("not JSON: " + e.getOriginalMessage());
    }
    throw new MalformedContentException("expected JSON, got an empty text");
  }

  public static JsonNode tree(Object value) {
    return MAPPER.valueToTree(value);
  }

  public static String write(JsonNode node) {
    try {
      return MAPPER.writeValueAsString(node);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a tree of plain nodes can always be written", e);
    }
  }

  /** Returns a string as a JSON literal, with quotation marks and escapes. */
  public static String quote(String text) {
    return write(TextNode.valueOf(text));
  }

  /** Returns a string field of an object's metadata, or an empty string if the field is missing. */
  public static String metadata(JsonNode object, String field) {
    return object.path("metadata").path(field).asText();
  }

  /** Removes all members that are null, at any depth. */
  public static void removeNulls(JsonNode node) {
    if (node instanceof ObjectNode object) {
      object.properties().removeIf(member -> member.getValue().isNull());
    }
    node.forEach(Json::removeNulls);
  }

  /** Returns the elements of an array, or none if the node is missing. */
  public static Stream<JsonNode> elements(Iterable<JsonNode> array) {
    return StreamSupport.stream(array.spliterator(), /* parallel= */ false);
  }
}

package io.github.csihealth.testkit.kubelet;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

/** Converts between JSON text, JSON trees and values of the model. */
final class JsonValues {

  private static final JsonMapper JSON = new JsonMapper();

  private JsonValues() {}

  /** Returns the tree of a JSON text, or a missing node if the text is not JSON. */
  static JsonNode parseOrMissing(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      return JSON.missingNode();
    }
  }

  static JsonNode toTree(Object value) {
    return JSON.valueToTree(value);
  }

  static <T> T fromTree(JsonNode json, Class<T> type) {
    return JSON.convertValue(json, type);
  }
}

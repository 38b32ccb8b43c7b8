package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;

/** JSON for tests, which may write single quotes so that they need no escapes. */
final class TestJson {

  /** The fields of a PVC that has lost data, without the braces around them. */
  static final String FAILED_PVC_FIELDS =
      """
      "metadata": {"name": "data"},
      "status": {"phase": "Bound", "healthStatus": {"healthConditions": [{"status": "DataLoss"}]}}
      """;

  static final String FAILED_PVC = "{" + FAILED_PVC_FIELDS + "}";

  private TestJson() {}

  /** Replaces single quotes with double quotes. */
  static String json(String singleQuoted) {
    return singleQuoted.replace('\'', '"');
  }

  static JsonNode tree(String singleQuoted) {
    return JsonText.read(json(singleQuoted));
  }

  /** Returns the object as a JSON string, which is how an annotation holds it. */
  static String embedded(String singleQuoted) {
    return TextNode.valueOf(json(singleQuoted)).toString();
  }

  /** Parses a PVC that has only this {@code status.healthStatus}. */
  static Claim claimWithHealth(String singleQuoted) {
    return Claim.parse(json("{'status': {'healthStatus': " + singleQuoted + "}}"));
  }

  /** Returns the object as an API server would store it after the patch. */
  static String applyPatch(String object, HealthPatch patch) {
    return merge(JsonText.read(object), JsonText.read(patch.body())).toString();
  }

  /** A JSON merge patch as in RFC 7386: null removes a field, and a list replaces the old one. */
  private static JsonNode merge(JsonNode target, JsonNode patch) {
    if (!patch.isObject()) {
      return patch;
    }
    ObjectNode result =
        target instanceof ObjectNode object ? object : JsonNodeFactory.instance.objectNode();
    patch.forEachEntry((field, value) -> {
      if (value.isNull()) {
        result.remove(field);
      } else {
        result.set(field, merge(result.path(field), value));
      }
    });
    return result;
  }
}

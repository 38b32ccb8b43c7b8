package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.MalformedContentException;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.function.UnaryOperator;

/** Parses the patches that clients send. */
public final class PatchParser {
  private PatchParser() {}

  /** Parses a patch other than a server-side apply into a function that returns a patched copy. */
  public static UnaryOperator<JsonNode> parse(
      String contentType, String body, ResourceType type, KubernetesVersion version) {
    return switch (contentType) {
      case "application/merge-patch+json" -> {
        JsonNode patch = parseBody(body, JsonNodeType.OBJECT);
        yield old -> MergePatch.apply(old, patch);
      }
      case "application/strategic-merge-patch+json" -> {
        JsonNode patch = parseBody(body, JsonNodeType.OBJECT);
        yield old -> new StrategicMergePatch(type, version).apply(old, patch);
      }
      case "application/json-patch+json" -> {
        JsonNode patch = parseBody(body, JsonNodeType.ARRAY);
        yield old -> JsonPatch.apply(old, patch);
      }
      default ->
          throw ApiException.of(
              415,
              "UnsupportedMediaType",
              "patches must be application/merge-patch+json, application/json-patch+json,"
                  + " application/strategic-merge-patch+json or application/apply-patch+yaml, not \""
                  + contentType
                  + "\"");
    };
  }

  /** Parses the body of a patch, which must be JSON of the given type. */
  public static JsonNode parseBody(String body, JsonNodeType type) {
    JsonNode patch = Json.parse(body);
    if (patch.getNodeType() != type) {
      throw new MalformedContentException("the patch must be of type " + type + ": " + patch);
    }
    return patch;
  }
}

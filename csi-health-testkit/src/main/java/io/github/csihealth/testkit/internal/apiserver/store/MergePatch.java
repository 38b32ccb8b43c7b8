package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.Json;

/** JSON merge patch, RFC 7386. */
public final class MergePatch {
  private MergePatch() {}

  /** Returns the patched document; the arguments stay as they are. */
  public static JsonNode apply(JsonNode document, JsonNode patch) {
    if (!(patch instanceof ObjectNode members)) {
      return patch;
    }
    ObjectNode patched = Json.object();
    if (document instanceof ObjectNode object) {
      patched.setAll(object);
    }
    members
        .properties()
        .forEach(member -> {
          String name = member.getKey();
          if (member.getValue().isNull()) {
            patched.remove(name);
          } else {
            patched.set(name, apply(patched.path(name), member.getValue()));
          }
        });
    return patched;
  }
}

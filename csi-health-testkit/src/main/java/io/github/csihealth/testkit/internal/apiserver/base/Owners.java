package io.github.csihealth.testkit.internal.apiserver.base;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Reads the {@code ownerReferences} of an object. */
public final class Owners {
  private Owners() {}

  /** Returns the references. */
  public static List<JsonNode> of(JsonNode object) {
    return Json.elements(object.at("/metadata/ownerReferences")).toList();
  }

  /** Returns the UIDs of the owners. */
  public static List<String> uidsOf(JsonNode object) {
    return of(object).stream().map(reference -> reference.path("uid").asText()).toList();
  }

  public static boolean isOwnedBy(JsonNode object, JsonNode owner) {
    return uidsOf(object).contains(Json.metadata(owner, "uid"));
  }

  /** Returns the object's references, without the one to this owner. */
  public static List<JsonNode> except(JsonNode object, JsonNode owner) {
    return of(object).stream()
        .filter(reference -> !reference.path("uid").equals(owner.at("/metadata/uid")))
        .toList();
  }

  /** Returns the reference that a controller puts on the objects of this owner. */
  public static JsonNode referenceTo(JsonNode owner) {
    return Json.object()
        .put("apiVersion", owner.path("apiVersion").asText())
        .put("kind", owner.path("kind").asText())
        .put("name", Json.metadata(owner, "name"))
        .put("uid", Json.metadata(owner, "uid"))
        .put("controller", true);
  }
}

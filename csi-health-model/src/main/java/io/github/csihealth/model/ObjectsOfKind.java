package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.internal.json.JacksonCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Finds the Kubernetes objects of one kind in JSON. Other JSON in place of such an object gives an
 * unreadable {@link JsonPart}, with a problem that describes what was found.
 *
 * @param kind such as {@code PersistentVolumeClaim}
 */
record ObjectsOfKind(String kind) {

  /** The top-level fields that the objects of this package can have. */
  private static final Set<String> STANDARD_FIELDS =
      Set.of("apiVersion", "kind", "metadata", "spec", "status");

  /**
   * What {@link #kindOf} returns for JSON without a {@code kind}. Typed clients omit that field,
   * and so does the API server in the items of a list.
   */
  private static final String NO_KIND = "";

  private static final String ROOT_PATH = "";

  /** Reads JSON that should be a single object of this kind. */
  JsonPart single(JsonNode root) {
    return object(root, ROOT_PATH);
  }

  /**
   * Reads the objects in a JSON array or a Kubernetes list, and in any lists within it. Items that
   * have a name and another kind are skipped. JSON that is not a list is read as a list of one.
   */
  List<JsonPart> all(JsonNode root) {
    var objects = new ArrayList<JsonPart>();
    if (isList(root)) {
      addItems(root, ROOT_PATH, objects);
    } else {
      objects.add(single(root));
    }
    return objects;
  }

  private void addItems(JsonNode list, String path, List<JsonPart> objects) {
    JsonNode items = list.isArray() ? list : list.get("items");
    String itemsPath = list.isArray() ? path : JsonPart.childPath(path, "items");
    for (int i = 0; i < items.size(); i++) {
      JsonNode item = items.get(i);
      String itemPath = itemsPath + "[" + i + "]";
      if (isList(item)) {
        addItems(item, itemPath, objects);
      } else if (!isNamedObjectOfOtherKind(item)) {
        objects.add(object(item, itemPath));
      }
    }
  }

  /** Returns whether this is a JSON array, or a Kubernetes list that can hold this kind. */
  private boolean isList(JsonNode node) {
    if (node.isArray()) {
      return true;
    }
    boolean hasListKind = Set.of(NO_KIND, "List", kind + "List").contains(kindOf(node));
    JsonNode items = node.path("items");
    // Go can write an empty list as null.
    return hasListKind && (items.isArray() || items.isNull());
  }

  /** Returns whether to skip the item. An error response has no name, so it is never skipped. */
  private boolean isNamedObjectOfOtherKind(JsonNode item) {
    return !Set.of(NO_KIND, kind).contains(kindOf(item))
        && !item.path("metadata").path("name").asText().isEmpty();
  }

  private JsonPart object(JsonNode node, String path) {
    JacksonCheck.requireSupportedVersion();
    var part = new JsonPart(node, () -> path, new JsonProblems());
    if (isThisKind(node)) {
      return part;
    }
    part.addProblem("not a " + kind + ", but " + describe(node));
    return part.asUnreadable();
  }

  /** Returns whether the object names this kind, or names none and has only standard fields. */
  private boolean isThisKind(JsonNode node) {
    if (!node.isObject()) {
      return false;
    }
    if (kindOf(node).equals(NO_KIND)) {
      return nonstandardFields(node).isEmpty();
    }
    return kindOf(node).equals(kind);
  }

  private static String kindOf(JsonNode node) {
    return node.hasNonNull("kind") ? node.get("kind").asText() : NO_KIND;
  }

  private static List<String> nonstandardFields(JsonNode node) {
    return ImmutableList.copyOf(node.fieldNames()).stream()
        .filter(name -> !STANDARD_FIELDS.contains(name))
        .toList();
  }

  /** Describes JSON that is not an object of this kind. */
  private String describe(JsonNode node) {
    String foundKind = kindOf(node);
    if (isList(node)) {
      String listKind = foundKind.equals(NO_KIND) ? "list" : foundKind;
      return "a " + listKind + ": read it with parseList";
    }
    if (!node.isObject()) {
      return node.toString();
    }
    if (foundKind.equals(NO_KIND)) {
      return "an object with the field \"" + nonstandardFields(node).get(0) + "\"";
    }
    return "a " + foundKind;
  }
}

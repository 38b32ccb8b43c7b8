package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Finds the objects of one kind in JSON. Anything else that stands in their place is a problem, and
 * unreadable.
 *
 * @param kind such as {@code PersistentVolumeClaim}
 */
record ObjectsOfKind(String kind) {

  /** The fields of an object that holds health. */
  private static final Set<String> FIELDS =
      Set.of("apiVersion", "kind", "metadata", "spec", "status");

  /** The object that the JSON should be. */
  JsonPart only(JsonNode root) {
    return object(root, "");
  }

  /**
   * The objects in a list of any form. Named objects of other kinds are left out. What is no list
   * counts as its only item.
   */
  List<JsonPart> all(JsonNode root) {
    var objects = new ArrayList<JsonPart>();
    if (isList(root)) {
      addItems(root, "", objects);
    } else {
      objects.add(only(root));
    }
    return objects;
  }

  private void addItems(JsonNode list, String path, List<JsonPart> objects) {
    String items = list.isArray() ? path : JsonPart.childPath(path, "items");
    int i = 0;
    for (JsonNode item : list.isArray() ? list : list.get("items")) {
      String place = items + "[" + i++ + "]";
      if (isList(item)) {
        addItems(item, place, objects);
      } else if (!isNamedOther(item)) {
        objects.add(object(item, place));
      }
    }
  }

  private boolean isList(JsonNode node) {
    return node.isArray()
        || (Set.of("", "List", kind + "List").contains(kindOf(node))
            && (node.path("items").isArray() || node.path("items").isNull()));
  }

  private boolean isNamedOther(JsonNode item) {
    return !Set.of("", kind).contains(kindOf(item))
        && !item.path("metadata").path("name").asText().isEmpty();
  }

  private JsonPart object(JsonNode node, String path) {
    var part = new JsonPart(node, path, new JsonProblems());
    if (isThisKind(node)) {
      return part;
    }
    part.addProblem("not a " + kind + ", but " + describe(node));
    return part.asUnreadable();
  }

  /** Typed clients leave out the kind, and so does the API server in lists. */
  private boolean isThisKind(JsonNode node) {
    return node.isObject()
        && (kindOf(node).isEmpty() ? otherFields(node).isEmpty() : kindOf(node).equals(kind));
  }

  private static String kindOf(JsonNode node) {
    return node.hasNonNull("kind") ? node.get("kind").asText() : "";
  }

  private static List<String> otherFields(JsonNode node) {
    return ImmutableList.copyOf(node.fieldNames()).stream()
        .filter(name -> !FIELDS.contains(name))
        .toList();
  }

  private String describe(JsonNode node) {
    if (isList(node)) {
      String found = kindOf(node).isEmpty() ? "list" : kindOf(node);
      return "a " + found + ": read it with parseList";
    }
    if (!node.isObject()) {
      return node.toString();
    }
    return kindOf(node).isEmpty()
        ? "an object with the field \"" + otherFields(node).get(0) + "\""
        : "a " + kindOf(node);
  }
}

package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ContainerNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Bounds the tree of an object, which takes up to 50 times the memory of its text. A list or map
 * that does not fit is left empty, and the rest of the object is kept.
 */
final class ValueBudget {

  static final int MAX_VALUES = 200_000;

  /**
   * The length limit of a string: that of annotations, some of which are parsed again. Longer
   * strings never hold health.
   */
  private static final int MAX_TEXT = 256 << 10;

  private static final int MAX_NAMED = 10;

  private int kept;
  private boolean hasCut;
  private boolean hasNewCut;
  private final Set<String> cutObjects = new LinkedHashSet<>();

  static JsonNode text(String text) {
    return TextNode.valueOf(text.length() > MAX_TEXT ? text.substring(0, MAX_TEXT) : text);
  }

  /** The number of values that are held now. */
  int kept() {
    return kept;
  }

  void add(int values) {
    kept += values;
  }

  /** Frees the values that were read since {@link #kept} returned this. */
  void releaseTo(int earlier) {
    kept = earlier;
  }

  void cut() {
    hasCut = true;
    hasNewCut = true;
  }

  /** Attributes the cuts since the last call to the object with this metadata. */
  void blameNewCuts(JsonNode metadata) {
    if (hasNewCut && cutObjects.size() < MAX_NAMED) {
      String namespace = metadata.path("namespace").asText();
      cutObjects.add((namespace.isEmpty() ? "" : namespace + "/") + metadata.path("name").asText());
    }
    hasNewCut = false;
  }

  /** The names of the first objects that are incomplete. */
  Set<String> cutObjects() {
    return cutObjects;
  }

  boolean hasCut() {
    return hasCut;
  }

  /** An array or object that is being read. */
  final class Filling {
    final ContainerNode<?> container;
    private final int start = kept;
    private boolean isDropped;

    Filling(ContainerNode<?> container) {
      this.container = container;
    }

    /** Adds a field or an element. For an array, the name is ignored. */
    void add(String name, JsonNode value) {
      if (isDropped || ++kept > MAX_VALUES) {
        container.removeAll();
        releaseTo(start);
        isDropped = true;
        cut();
      } else if (container instanceof ObjectNode object) {
        object.set(name, value);
      } else {
        ((ArrayNode) container).add(value);
      }
    }
  }
}

package io.github.csihealth.model.internal.json;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;

/** The operations on JSON trees that Jackson 2.12 lacks, or that differ in later versions. */
public final class JsonTrees {
  private JsonTrees() {}

  /**
   * Returns the object at a JSON pointer, and creates the objects on the way that are missing or
   * null. It replaces {@code withObject}.
   *
   * @throws UnsupportedOperationException if a value on the way is not an object
   */
  @CanIgnoreReturnValue
  public static ObjectNode objectAt(JsonNode root, String pointer) {
    JsonNode node = root;
    for (var rest = JsonPointer.compile(pointer); !rest.matches(); rest = rest.tail()) {
      String name = rest.getMatchingProperty();
      node = node.hasNonNull(name) ? node.get(name) : asObject(node, pointer).putObject(name);
    }
    return asObject(node, pointer);
  }

  /**
   * Returns the array at a JSON pointer, and creates it and the objects on the way if they are
   * missing or null. It replaces {@code withArray}, which before Jackson 2.14 treats a pointer as a
   * field name.
   */
  public static ArrayNode arrayAt(JsonNode root, String pointer) {
    int lastSlash = pointer.lastIndexOf('/');
    ObjectNode parent = objectAt(root, pointer.substring(0, lastSlash));
    String name = pointer.substring(lastSlash + 1);
    return parent.hasNonNull(name) ? parent.withArray(name) : parent.putArray(name);
  }

  private static ObjectNode asObject(JsonNode node, String pointer) {
    if (node instanceof ObjectNode object) {
      return object;
    }
    throw new UnsupportedOperationException(
        "expected an object on the way to " + pointer + ", but found " + node.getNodeType());
  }

  /** Returns a live view of an object's properties; it is empty for any other value. */
  public static Collection<Map.Entry<String, JsonNode>> properties(JsonNode node) {
    return new AbstractCollection<>() {
      @Override
      @SuppressWarnings("deprecation") // The replacement, properties(), needs Jackson 2.15.
      public Iterator<Map.Entry<String, JsonNode>> iterator() {
        return node.fields();
      }

      @Override
      public int size() {
        return node.isObject() ? node.size() : 0;
      }
    };
  }
}

package io.github.csihealth.testkit.internal.apiserver.store;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import org.jspecify.annotations.Nullable;

/**
 * JSON patch, RFC 6902. As on a real API server, {@code replace} adds a member that is missing, and
 * a missing member passes a {@code test} for null.
 */
final class JsonPatch {
  private JsonPatch() {}

  /**
   * Returns the patched document; the arguments stay as they are.
   *
   * @throws ApiException with the code 422 if an operation does not apply, such as a failed test
   */
  static JsonNode apply(JsonNode document, JsonNode operations) {
    JsonNode patched = document.deepCopy();
    for (JsonNode operation : operations) {
      applyOne(patched, operation);
    }
    return patched;
  }

  private static ApiException notApplicable(JsonNode operation, String why) {
    return ApiException.of(422, "Invalid", "the patch does not apply: " + why + ": " + operation);
  }

  private static void applyOne(JsonNode document, JsonNode operation) {
    if (operation.path("op").asText().equals("move")) {
      // The removal comes first, because it shifts the indexes in the path.
      JsonNode moved = Location.of(document, operation, "from").remove();
      Location.of(document, operation, "path").add(moved);
      return;
    }
    Location path = Location.of(document, operation, "path");
    JsonNode value =
        operation.has("value") ? operation.path("value").deepCopy() : NullNode.getInstance();
    switch (operation.path("op").asText()) {
      case "add" -> path.add(value);
      case "remove" -> path.remove();
      case "replace" -> path.replace(value);
      case "copy" -> path.add(Location.of(document, operation, "from").get().deepCopy());
      case "test" -> path.test(value);
      default -> throw notApplicable(operation, "unknown operation");
    }
  }

  /**
   * The member of an object, or the entry of a list, that an operation points to. It need not
   * exist.
   *
   * @param parent the object or list that contains the location
   * @param last the last segment of the pointer: a name or an index in {@code parent}
   * @param operation the operation, for error messages
   */
  private record Location(JsonNode parent, JsonPointer last, JsonNode operation) {

    static Location of(JsonNode document, JsonNode operation, String field) {
      String text = operation.path(field).asText();
      if (!text.startsWith("/")) {
        throw notApplicable(operation, field + " must begin with a slash");
      }
      JsonPointer pointer = JsonPointer.compile(text);
      JsonNode parent = document.at(pointer.head());
      if (!parent.isContainerNode()) {
        throw notApplicable(operation, field + " does not exist");
      }
      return new Location(parent, pointer.last(), operation);
    }

    JsonNode get() {
      return requireExisting(parent.at(last));
    }

    JsonNode remove() {
      return parent instanceof ObjectNode object
          ? requireExisting(object.remove(last.getMatchingProperty()))
          : requireExisting(((ArrayNode) parent).remove(last.getMatchingIndex()));
    }

    private JsonNode requireExisting(@Nullable JsonNode node) {
      if (node == null || node.isMissingNode()) {
        throw notApplicable(operation, "path does not exist");
      }
      return node;
    }

    void add(JsonNode value) {
      if (parent instanceof ObjectNode object) {
        object.set(last.getMatchingProperty(), value);
        return;
      }
      boolean isEnd = last.getMatchingProperty().equals("-");
      int index = isEnd ? parent.size() : last.getMatchingIndex();
      if (index < 0 || index > parent.size()) {
        throw notApplicable(operation, "no such index");
      }
      ((ArrayNode) parent).insert(index, value);
    }

    void replace(JsonNode value) {
      if (parent.isArray()) {
        remove();
      }
      add(value);
    }

    void test(JsonNode expected) {
      JsonNode actual = parent.at(last);
      if (!expected.equals(actual.isMissingNode() ? NullNode.getInstance() : actual)) {
        throw notApplicable(operation, "the test failed");
      }
    }
  }
}

package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * The metadata of one page of a list.
 *
 * @param continueToken requests the next page; empty on the last page
 */
record ListPage(String resourceVersion, String continueToken) {

  /**
   * Parses a page, and passes on its items one by one, so that the whole page is never in memory.
   *
   * @param trees builds the tree of each item
   * @param beforeItem runs before each item is read, which may block
   * @throws IOException if the response is not a list
   */
  static ListPage read(
      JsonParser parser, ObjectReader trees, Runnable beforeItem, Consumer<JsonNode> onItem)
      throws IOException {
    JsonNode metadata = MissingNode.getInstance();
    boolean hasItems = false;
    parser.nextToken(); // Enters the top-level object.
    for (String field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
      boolean isArray = parser.nextToken() == JsonToken.START_ARRAY;
      if (field.equals("items") && isArray) {
        readItems(parser, trees, beforeItem, onItem);
        hasItems = true;
      } else {
        JsonNode value = Json.MAPPER.readTree(parser);
        if (field.equals("items")) {
          hasItems = value.isNull(); // Go may write an empty list as null.
        } else if (field.equals("metadata")) {
          metadata = value;
        }
      }
    }
    boolean hasTrailingContent = parser.nextToken() != null;
    String resourceVersion = metadata.path("resourceVersion").asText();
    if (hasTrailingContent || !hasItems || resourceVersion.isEmpty()) {
      throw new IOException("the response is not a list");
    }
    return new ListPage(resourceVersion, metadata.path("continue").asText());
  }

  private static void readItems(
      JsonParser parser, ObjectReader trees, Runnable beforeItem, Consumer<JsonNode> onItem)
      throws IOException {
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      beforeItem.run();
      JsonNode item = trees.readTree(parser);
      onItem.accept(item);
    }
  }

  boolean isLast() {
    return continueToken.isEmpty();
  }
}

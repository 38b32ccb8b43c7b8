package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.status.source.dump.ValueStream.Token;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/** Finds the objects in the lists, arrays and watch events of one file, one object at a time. */
final class ObjectScanner {

  /** An object keeps this many top-level fields, and after that only the {@link #NEEDED_FIELDS}. */
  private static final int MAX_FIELDS = 1000;

  private static final Set<String> NEEDED_FIELDS = Set.of("kind", "metadata", "spec", "status");

  private static final int MAX_TRUNCATED_NAMES = 10;

  /** The item kind of a value that is not in a typed list, such as a {@code PodList}. */
  private static final String NO_KIND = "";

  private final ObjectSink sink;
  private final ValueBudget budget;
  private final Runnable afterValue;

  /** The kinds whose last list had a {@code continue} token, so that another page should follow. */
  private final Set<String> continuedLists = new HashSet<>();

  private final Set<String> truncatedNames = new LinkedHashSet<>();

  /** The budget's count of truncations at the end of the previous named object. */
  private long earlierTruncations;

  private boolean hasObjects;
  private boolean hasOtherValues;
  private boolean hasErrorResponse;

  /**
   * Creates a scanner for one file.
   *
   * @param afterValue runs after each value at the top level or in a list, and after each list
   */
  ObjectScanner(ObjectSink sink, ValueBudget budget, Runnable afterValue) {
    this.sink = sink;
    this.budget = budget;
    this.afterValue = afterValue;
  }

  void scan(ValueStream values) throws IOException {
    scanAll(values, NO_KIND, /* depth= */ 0);
  }

  /** Whether the file has any object. An empty list counts too. */
  boolean hasObjects() {
    return hasObjects;
  }

  /** Whether the file has a value that is not a Kubernetes object with a name. */
  boolean hasOtherValues() {
    return hasOtherValues;
  }

  boolean hasErrorResponse() {
    return hasErrorResponse;
  }

  /** Returns the names of the first few objects that lost values because they exceeded a limit. */
  Set<String> truncatedNames() {
    return truncatedNames;
  }

  /** Whether the file lacks the last page of a paginated list. */
  boolean lacksPages() {
    return !continuedLists.isEmpty();
  }

  /**
   * Scans up to the end of the array or input.
   *
   * @param itemKind the kind for objects that have none, as is usual for the items of a typed list
   */
  private void scanAll(ValueStream values, String itemKind, int depth) throws IOException {
    if (depth > Limits.MAX_DEPTH) {
      throw Limits.tooDeep(Limits.MAX_DEPTH);
    }
    int mark = budget.mark();
    for (Token token = values.peek(); token != Token.END; token = values.peek()) {
      switch (token) {
        case OBJECT -> scanObject(values, itemKind, depth);
        case ARRAY -> scanArray(values, itemKind, depth);
        default -> accept(values, values.read(), itemKind);
      }
      budget.resetTo(mark); // Reading has spent the budget, but the value is no longer held.
    }
  }

  private void scanArray(ValueStream values, String itemKind, int depth) throws IOException {
    values.step(); // Enters the array.
    scanAll(values, itemKind, depth + 1);
    values.step(); // Leaves the array.
    afterValue.run();
  }

  private void scanObject(ValueStream values, String itemKind, int depth) throws IOException {
    ObjectNode object = JsonNodeFactory.instance.objectNode();
    int mark = budget.mark();
    values.step(); // Enters the object.
    while (values.peek() != Token.END) {
      String field = values.read().asText();
      if (object.has(field)) {
        // A repeated field starts the next object: YAML files were joined without a separator.
        accept(values, object, itemKind);
        object = JsonNodeFactory.instance.objectNode();
        budget.resetTo(mark);
      }
      if (field.equals("items") && values.peek() == Token.ARRAY) {
        scanArray(values, itemKindOf(object), depth);
        object.putNull(field); // The items are already in the sink. isList tests for this null.
      } else if (object.size() < MAX_FIELDS || NEEDED_FIELDS.contains(field)) {
        object.set(field, values.read());
      } else {
        discardValue(values);
      }
    }
    values.step(); // Leaves the object.
    accept(values, object, itemKind);
  }

  /** Skips the next value, which counts as a truncation of the current object. */
  private void discardValue(ValueStream values) throws IOException {
    int mark = budget.mark();
    values.read();
    budget.discardSince(mark);
  }

  private static String itemKindOf(JsonNode list) {
    return list.path("kind").asText("").replaceFirst("List$", "");
  }

  /** Handles a value that has been read completely: a list, a watch event or a single object. */
  private void accept(ValueStream values, JsonNode value, String itemKind)
      throws UnreadableException {
    afterValue.run();
    if (isList(value)) {
      // Detect a truncated YAML list, which is often still valid YAML, by its missing kind. kubectl
      // prints the kind after the items.
      if (values instanceof YamlStream && value.has("apiVersion") && !value.has("kind")) {
        throw new UnreadableException("a YAML list ends before its kind and seems truncated");
      }
      acceptList(value);
    } else if (isWatchEvent(value)) {
      acceptWatchEvent(value);
    } else if (!value.isNull()) {
      acceptObject(value, itemKind, /* isDeleted= */ false);
    }
  }

  /**
   * Whether this is a list, whose items {@link #scanObject} has passed on and replaced with null.
   */
  private static boolean isList(JsonNode value) {
    return value.path("items").isNull() && !isNamed(value);
  }

  private static boolean isWatchEvent(JsonNode value) {
    return value.has("type") && value.path("object").isObject();
  }

  private void acceptWatchEvent(JsonNode event) {
    String type = event.path("type").asText();
    if (!type.equals("BOOKMARK")) {
      acceptObject(event.path("object"), NO_KIND, /* isDeleted= */ type.equals("DELETED"));
    }
  }

  private void acceptList(JsonNode list) {
    hasObjects = true;
    String kind = itemKindOf(list);
    sink.onList(kind);
    if (list.at("/metadata/continue").asText("").isEmpty()) {
      continuedLists.remove(kind);
    } else {
      continuedLists.add(kind);
    }
  }

  private void acceptObject(JsonNode value, String itemKind, boolean isDeleted) {
    if (!isNamed(value)) {
      hasErrorResponse |=
          value.path("kind").asText().equals("Status")
              && value.path("status").asText().equals("Failure");
      hasOtherValues = true;
      return;
    }
    hasObjects = true;
    recordNameIfTruncated(value.path("metadata"));
    if (value.path("kind").asText("").isEmpty()) {
      ((ObjectNode) value).put("kind", itemKind);
    }
    if (isDeleted) {
      sink.putDeleted(value);
    } else {
      sink.put(value);
    }
  }

  /**
   * Records the name of the object that has just been read, if it lost values. The name is not
   * recorded at the moment of the loss, because it may come later in the object.
   */
  private void recordNameIfTruncated(JsonNode metadata) {
    boolean isTruncated = budget.truncationCount() > earlierTruncations;
    if (isTruncated && truncatedNames.size() < MAX_TRUNCATED_NAMES) {
      String namespace = metadata.path("namespace").asText();
      String name = metadata.path("name").asText();
      truncatedNames.add(namespace.isEmpty() ? name : namespace + "/" + name);
    }
    earlierTruncations = budget.truncationCount();
  }

  private static boolean isNamed(JsonNode value) {
    return value.path("metadata").has("name");
  }
}

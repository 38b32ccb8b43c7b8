package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.status.source.dump.ValueStream.Token;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;

/** Finds the objects in the lists, arrays and watch events of one file, one object at a time. */
final class ObjectScanner {

  private static final int MAX_FIELDS = 1000;
  private static final Set<String> NEEDED_FIELDS = Set.of("kind", "metadata", "spec", "status");

  final ValueBudget budget = new ValueBudget();

  private final ObjectSink sink;
  private final Runnable valueEnded;
  private final Set<String> continuedLists = new HashSet<>();
  private boolean hasObjects;
  private boolean hasOtherValues;
  private boolean hasFailure;

  ObjectScanner(ObjectSink sink, Runnable valueEnded) {
    this.sink = sink;
    this.valueEnded = valueEnded;
  }

  void scan(ValueStream values) throws IOException {
    scanAll(values, "", 0);
  }

  /** Whether the file has any object. An empty list counts too. */
  boolean hasObjects() {
    return hasObjects;
  }

  boolean hasOtherValues() {
    return hasOtherValues;
  }

  boolean hasFailure() {
    return hasFailure;
  }

  boolean lacksPages() {
    return !continuedLists.isEmpty();
  }

  /** Scans up to the end of the array or input. Items of a typed list have no kind of their own. */
  private void scanAll(ValueStream values, String itemKind, int depth) throws IOException {
    if (depth > Limits.MAX_DEPTH) {
      throw Limits.tooDeep(Limits.MAX_DEPTH);
    }
    int kept = budget.kept();
    for (Token token = values.peek(); token != Token.END; token = values.peek()) {
      switch (token) {
        case OBJECT -> scanObject(values, itemKind, depth);
        case ARRAY -> scanArray(values, itemKind, depth);
        default -> accept(values, values.read(), itemKind);
      }
      budget.releaseTo(kept);
    }
  }

  private void scanArray(ValueStream values, String itemKind, int depth) throws IOException {
    values.step();
    scanAll(values, itemKind, depth + 1);
    values.step();
    valueEnded.run();
  }

  private void scanObject(ValueStream values, String itemKind, int depth) throws IOException {
    ObjectNode object = JsonNodeFactory.instance.objectNode();
    int kept = budget.kept();
    values.step();
    while (values.peek() != Token.END) {
      String field = values.read().asText();
      if (object.has(field)) { // YAML files that were joined without a separator.
        accept(values, object, itemKind);
        object = JsonNodeFactory.instance.objectNode();
        budget.releaseTo(kept);
      }
      if (field.equals("items") && values.peek() == Token.ARRAY) {
        scanArray(values, itemKindOf(object), depth);
        object.putNull(field);
      } else if (object.size() < MAX_FIELDS || NEEDED_FIELDS.contains(field)) {
        object.set(field, values.read());
      } else {
        int before = budget.kept();
        values.read();
        budget.releaseTo(before);
        budget.cut();
      }
    }
    values.step();
    accept(values, object, itemKind);
  }

  private static String itemKindOf(JsonNode list) {
    return list.path("kind").asText("").replaceFirst("List$", "");
  }

  private void accept(ValueStream values, JsonNode value, String itemKind)
      throws UnreadableException {
    valueEnded.run();
    if (value.path("items").isNull() && !isNamed(value)) {
      // A prefix of YAML is often valid, but kubectl prints the kind after the items.
      if (values instanceof YamlStream && value.has("apiVersion") && !value.has("kind")) {
        throw new UnreadableException("a YAML list ends before its kind and seems truncated");
      }
      acceptList(value);
    } else if (value.has("type") && value.path("object").isObject()) {
      if (!value.path("type").asText().equals("BOOKMARK")) {
        acceptObject(value.path("object"), "", value.path("type").asText().equals("DELETED"));
      }
    } else if (!value.isNull()) {
      acceptObject(value, itemKind, false);
    }
  }

  private void acceptList(JsonNode list) {
    hasObjects = true;
    String kind = itemKindOf(list);
    sink.listed(kind);
    if (list.at("/metadata/continue").asText("").isEmpty()) {
      continuedLists.remove(kind);
    } else {
      continuedLists.add(kind);
    }
  }

  private void acceptObject(JsonNode value, String itemKind, boolean isDeleted) {
    if (!isNamed(value)) {
      hasFailure |=
          value.path("kind").asText().equals("Status")
              && value.path("status").asText().equals("Failure");
      hasOtherValues = true;
      return;
    }
    hasObjects = true;
    budget.blameNewCuts(value.path("metadata"));
    if (value.path("kind").asText("").isEmpty()) {
      ((ObjectNode) value).put("kind", itemKind);
    }
    if (isDeleted) {
      sink.putDeleted(value);
    } else {
      sink.put(value);
    }
  }

  private static boolean isNamed(JsonNode value) {
    return value.path("metadata").has("name");
  }
}

package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.collect.ImmutableMap;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A part of a Kubernetes object. Reading never fails: a value of another type than expected is
 * added to the problems with its path, and is unreadable. All that could be in it reads as absent,
 * except for lists: they read as one unreadable item, so that no health is missed.
 */
record JsonPart(JsonNode node, String path, JsonProblems found) {

  private static final JsonNode UNREADABLE = new POJONode("");

  /** A problem is for people. The text that it is about may have any length. */
  private static final int MAX_PROBLEM_LENGTH = 200;

  private static final Set<String> HEALTHY = Set.of("Healthy", "StorageHealthy");

  /** How the Go types write a time that is not set. */
  private static final Instant GO_ZERO = Instant.parse("0001-01-01T00:00:00Z");

  private static final Pattern WHOLE_SECONDS =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\dZ");

  /** Returns a view of the problems of the whole object, which grows as more of it is read. */
  List<String> problems() {
    return found.asList();
  }

  boolean has(String field) {
    return node.hasNonNull(field);
  }

  /** Whether there is a value, be it readable or not. */
  boolean isPresent() {
    return !node.isMissingNode() && !node.isNull();
  }

  JsonPart part(String field) {
    return new JsonPart(isUnreadable() ? node : node.path(field), path(path, field), found);
  }

  static String path(String path, String field) {
    return path.isEmpty() ? field : path + "." + field;
  }

  boolean isUnreadable() {
    return node.isPojo(); // No JSON reads as one.
  }

  JsonPart unreadable() {
    return new JsonPart(UNREADABLE, path, found);
  }

  /** The object in a field; an empty one if there is none. */
  JsonPart object(String field) {
    return part(field).asObject();
  }

  private JsonPart asObject() {
    return expect(node.isObject(), "an object") || !isPresent() ? this : unreadable();
  }

  /** The text in a field; empty if there is none. */
  String text(String field) {
    JsonPart part = part(field);
    return part.expect(part.node.isTextual(), "a string") ? part.node.textValue() : "";
  }

  /** Whether a field has a value that {@link #text} cannot read. */
  boolean hasUnreadableText(String field) {
    JsonPart part = part(field);
    return part.isPresent() && !part.node.isTextual();
  }

  /** The texts in all fields, by name. */
  Map<String, String> texts() {
    var texts = ImmutableMap.<String, String>builder();
    node.fieldNames().forEachRemaining(name -> texts.put(name, text(name)));
    return texts.buildOrThrow();
  }

  /** The object whose JSON is the text in a field. */
  JsonPart embedded(String field) {
    JsonPart part = part(field);
    if (isUnreadable()) {
      return part;
    }
    String json = text(field);
    if (hasUnreadableText(field)) {
      return part.unreadable();
    }
    try {
      return new JsonPart(JsonText.read(json), part.path, found).asObject();
    } catch (IllegalArgumentException e) {
      part.problem(String.valueOf(e.getMessage()));
      return part.unreadable();
    }
  }

  /** The enum constant that a field names: null without the field, the last one if unknown. */
  <E> @Nullable E constant(String field, E[] constants, Function<E, String> name) {
    return has(field) ? part(field).constant(constants, name) : null;
  }

  /** The enum constants that the list in a field names, the last one for those unknown. */
  <E> Set<E> constants(String field, E[] constants, Function<E, String> name) {
    return items(field).stream()
        .map(item -> item.constant(constants, name))
        .collect(Collectors.toSet());
  }

  private <E> E constant(E[] constants, Function<E, String> name) {
    for (E constant : constants) {
      if (name.apply(constant).equals(node.textValue())) {
        return constant;
      }
    }
    unknownValue();
    return constants[constants.length - 1];
  }

  /** The time in a field; null if there is none. */
  @Nullable Instant time(String field) {
    Instant time = timeOrGoZero(field);
    return GO_ZERO.equals(time) ? null : time;
  }

  /** Whether a field has a value that {@link #time} cannot read, which is added to the problems. */
  boolean hasUnreadableTime(String field) {
    return timeOrGoZero(field) == null;
  }

  /** The time in a field; {@link #GO_ZERO} if it is not set, and null if it cannot be read. */
  private @Nullable Instant timeOrGoZero(String field) {
    String text = text(field);
    if (text.isEmpty()) {
      return hasUnreadableText(field) ? null : GO_ZERO;
    }
    try {
      return parseTime(text);
    } catch (DateTimeException e) {
      part(field).problem("\"" + text + "\" is not an RFC 3339 time");
      return null;
    }
  }

  /** Kubernetes writes whole seconds in UTC, which take a fraction of the general parser's time. */
  private static Instant parseTime(String text) {
    if (!WHOLE_SECONDS.matcher(text).matches()) {
      return OffsetDateTime.parse(text).toInstant();
    }
    return LocalDateTime.of(
            Integer.parseInt(text, 0, 4, 10),
            Integer.parseInt(text, 5, 7, 10),
            Integer.parseInt(text, 8, 10, 10),
            Integer.parseInt(text, 11, 13, 10),
            Integer.parseInt(text, 14, 16, 10),
            Integer.parseInt(text, 17, 19, 10))
        .toInstant(ZoneOffset.UTC);
  }

  /** The items of the list in a field. A value that is not a list counts as its only item. */
  private List<JsonPart> items(String field) {
    JsonPart list = part(field);
    var items = new ArrayList<JsonPart>();
    if (list.expect(list.node.isArray(), "a list")) {
      for (JsonNode item : list.node) {
        items.add(new JsonPart(item, list.path + "[" + items.size() + "]", found));
      }
    } else if (list.isPresent()) {
      items.add(list);
    }
    return items;
  }

  /** The items of the list in a field, each of which should be an object. */
  List<JsonPart> objects(String field) {
    return items(field).stream().map(JsonPart::asObject).toList();
  }

  /**
   * The entries of a list whose key is {@code name}. Another object in place of the list is
   * unreadable, unless it is one such entry.
   */
  List<JsonPart> namedEntries(String field) {
    List<JsonPart> entries = objects(field);
    JsonPart list = part(field);
    return list.node.isObject() && !list.has("name") ? List.of(list.unreadable()) : entries;
  }

  /** The conditions of a health object, without the one by which Kubernetes v1.38 says healthy. */
  List<JsonPart> conditions() {
    return allConditions().stream().filter(item -> !item.saysHealthy()).toList();
  }

  /** The condition that says healthy. Call this only if there are no others. */
  Optional<JsonPart> healthyCondition() {
    return allConditions().stream().filter(JsonPart::saysHealthy).findFirst();
  }

  /**
   * The KEP names the list "conditions", and has none in a CSINode, whose entries are conditions.
   */
  private List<JsonPart> allConditions() {
    if (has("healthConditions")) {
      return objects("healthConditions");
    }
    if (has("conditions") || statusText().isEmpty()) {
      return objects("conditions");
    }
    return List.of(this);
  }

  boolean hasConditionList() {
    return has("healthConditions") || has("conditions");
  }

  private boolean saysHealthy() {
    return HEALTHY.contains(statusText());
  }

  /** The status of a condition; empty if it is not a string. */
  String statusText() {
    return Strings.nullToEmpty(node.path("status").textValue());
  }

  /** The strings in the list in a field. */
  List<String> strings(String field) {
    return items(field).stream().map(item -> item.node.asText()).toList();
  }

  /** Any other field is a problem. */
  void expectOnly(String... fields) {
    node.fieldNames()
        .forEachRemaining(
            name -> {
              if (!List.of(fields).contains(name)) {
                part(name).problem("unknown field");
              }
            });
  }

  private boolean expect(boolean met, String type) {
    if (!met && isPresent() && !isUnreadable()) {
      problem("not " + type);
    }
    return met;
  }

  void unknownValue() {
    if (!isUnreadable()) {
      problem("unknown value " + node);
    }
  }

  void problem(String problem) {
    String shown = Ascii.truncate(problem, MAX_PROBLEM_LENGTH, "...");
    found.add(path.isEmpty() ? shown : path + ": " + shown);
  }
}

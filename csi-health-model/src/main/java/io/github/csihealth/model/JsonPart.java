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
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A value in the JSON of a Kubernetes object, with getters that never throw.
 *
 * <p>A value is <em>absent</em> if it is missing or null. A value of an unexpected type is
 * <em>unreadable</em>, and the getter that finds it records a problem with the value's path.
 *
 * <p>Inside an unreadable value, strings read as empty and times as null, without further problems.
 * A list reads as one unreadable item, so that damaged health becomes unknown instead of healthy.
 *
 * @param path builds the JSON path of the value, such as {@code spec.volumes[0]}; empty for the
 *     root. It is built on demand, because only a problem needs it
 * @param sharedProblems the mutable problems of the whole object. All of its parts share them, and
 *     their getters add to them, so the order of the reads is the order of the problems
 */
record JsonPart(JsonNode node, Supplier<String> path, JsonProblems sharedProblems) {

  /** Stands in for an unreadable value. It is a POJO node, because parsed JSON never has one. */
  private static final JsonNode UNREADABLE = new POJONode("");

  /** Problems are truncated to this length, because they quote values of any length. */
  private static final int MAX_PROBLEM_LENGTH = 200;

  /** Go's zero time, which Kubernetes' Go types can write for a time that is not set. */
  private static final Instant GO_ZERO_TIME = Instant.parse("0001-01-01T00:00:00Z");

  private static final Pattern WHOLE_SECONDS_IN_UTC =
      Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\dZ");

  /** Returns the root part of an object, which has no problems yet. */
  static JsonPart root(JsonNode node) {
    return new JsonPart(node, /* path= */ () -> "", new JsonProblems());
  }

  /** Returns the JSON path of a field of the value at {@code parentPath}. */
  static String childPath(String parentPath, String field) {
    return parentPath.isEmpty() ? field : parentPath + "." + field;
  }

  /** Returns a view of the problems of the whole object, which grows as more of it is read. */
  List<String> problems() {
    return sharedProblems.asList();
  }

  /** Returns whether a field has a value other than null. An unreadable part has no fields. */
  boolean has(String field) {
    return node.hasNonNull(field);
  }

  /** Returns whether this part has a value, even an unreadable one. */
  boolean isPresent() {
    return !node.isMissingNode() && !node.isNull();
  }

  private boolean isUnreadable() {
    return node.isPojo();
  }

  /** Returns an unreadable part at the same path, without recording a problem. */
  JsonPart asUnreadable() {
    return new JsonPart(UNREADABLE, path, sharedProblems);
  }

  /** Returns the value in a field, of any type. If this part is unreadable, so is the result. */
  JsonPart part(String field) {
    JsonNode value = isUnreadable() ? node : node.path(field);
    return new JsonPart(value, () -> childPath(path.get(), field), sharedProblems);
  }

  /** Returns the object in a field. An absent object reads like one without fields. */
  JsonPart object(String field) {
    return part(field).asObject();
  }

  private JsonPart asObject() {
    if (node.isObject() || !isPresent()) {
      return this;
    }
    addWrongTypeProblem("an object");
    return asUnreadable();
  }

  /** Returns the object whose JSON is the string in a field, as in an annotation. */
  JsonPart embeddedObject(String field) {
    JsonPart part = part(field);
    if (isUnreadable()) {
      return part;
    }
    String json = text(field);
    if (hasUnreadableText(field)) {
      return part.asUnreadable();
    }
    try {
      return new JsonPart(JsonText.read(json), part.path, sharedProblems).asObject();
    } catch (IllegalArgumentException e) {
      part.addProblem(String.valueOf(e.getMessage()));
      return part.asUnreadable();
    }
  }

  /** Returns whether a field is true. This records no problem for a value of another type. */
  boolean isTrue(String field) {
    return part(field).node.asBoolean();
  }

  /** Returns the string in a field, or an empty string if it is absent or unreadable. */
  String text(String field) {
    JsonPart part = part(field);
    if (part.node.isTextual()) {
      return part.node.textValue();
    }
    part.addWrongTypeProblem("a string");
    return "";
  }

  /** Returns the same string as {@link #text}, but records no problem. */
  String peekText(String field) {
    return Strings.nullToEmpty(node.path(field).textValue());
  }

  /** Returns whether a field has a value that {@link #text} cannot read. */
  boolean hasUnreadableText(String field) {
    JsonPart part = part(field);
    return part.isPresent() && !part.node.isTextual();
  }

  /** Returns the strings in all fields of this object, by field name. */
  Map<String, String> textsByField() {
    var texts = ImmutableMap.<String, String>builder();
    node.fieldNames().forEachRemaining(name -> texts.put(name, text(name)));
    return texts.buildOrThrow();
  }

  /**
   * Returns the enum constant that a field names.
   *
   * @param fallback the result if the field is absent, or names none of the constants
   */
  <E> E constant(String field, E[] constants, Function<E, String> nameOf, E fallback) {
    return has(field) ? part(field).asConstant(constants, nameOf, fallback) : fallback;
  }

  /**
   * Returns the enum constants that the list in a field names.
   *
   * @param fallback the constant for an item that names none of the constants
   */
  <E> Set<E> constants(String field, E[] constants, Function<E, String> nameOf, E fallback) {
    return items(field).stream()
        .map(item -> item.asConstant(constants, nameOf, fallback))
        .collect(Collectors.toSet());
  }

  private <E> E asConstant(E[] constants, Function<E, String> nameOf, E fallback) {
    for (E constant : constants) {
      if (nameOf.apply(constant).equals(node.textValue())) {
        return constant;
      }
    }
    addUnknownValueProblem();
    return fallback;
  }

  /**
   * Returns the time in a field, or null if it is unreadable or not set. A time is not set if it is
   * absent, empty or Go's zero time.
   */
  @Nullable Instant time(String field) {
    String text = text(field);
    if (text.isEmpty()) {
      return null;
    }
    try {
      Instant time = parseTime(text);
      return time.equals(GO_ZERO_TIME) ? null : time;
    } catch (DateTimeException e) {
      part(field).addProblem("\"" + text + "\" is not an RFC 3339 time");
      return null;
    }
  }

  /** Returns whether a field has a value that {@link #time} cannot read. Records no problem. */
  boolean hasUnreadableTime(String field) {
    String text = peekText(field);
    if (text.isEmpty()) {
      return hasUnreadableText(field);
    }
    try {
      var _ = parseTime(text);
      return false;
    } catch (DateTimeException e) {
      return true;
    }
  }

  /**
   * Parses an RFC 3339 time. The form that Kubernetes writes, such as {@code 2026-03-01T10:00:00Z},
   * is parsed by position, which is much faster than the general parser.
   */
  private static Instant parseTime(String text) {
    if (!WHOLE_SECONDS_IN_UTC.matcher(text).matches()) {
      return OffsetDateTime.parse(text).toInstant();
    }
    int year = parseDigits(text, 0, 4);
    int month = parseDigits(text, 5, 7);
    int day = parseDigits(text, 8, 10);
    int hour = parseDigits(text, 11, 13);
    int minute = parseDigits(text, 14, 16);
    int second = parseDigits(text, 17, 19);
    return LocalDateTime.of(year, month, day, hour, minute, second).toInstant(ZoneOffset.UTC);
  }

  private static int parseDigits(String text, int start, int end) {
    return Integer.parseInt(text, start, end, /* radix= */ 10);
  }

  /** Returns the items of the list in a field. A value of another type reads as a list of one. */
  private List<JsonPart> items(String field) {
    JsonPart list = part(field);
    var items = new ArrayList<JsonPart>();
    if (list.node.isArray()) {
      for (JsonNode item : list.node) {
        int index = items.size();
        items.add(new JsonPart(item, () -> list.path.get() + "[" + index + "]", sharedProblems));
      }
    } else if (list.isPresent()) {
      list.addWrongTypeProblem("a list");
      items.add(list);
    }
    return items;
  }

  /** Returns the objects in the list in a field. An item of another type is unreadable. */
  List<JsonPart> objects(String field) {
    return items(field).stream().map(JsonPart::asObject).toList();
  }

  /**
   * Returns the entries of a list that Kubernetes keys by {@code name}. An object in place of the
   * list reads as its only entry, which is unreadable unless it has a name.
   */
  List<JsonPart> namedEntries(String field) {
    List<JsonPart> entries = objects(field); // Records the problem if the value is not a list.
    JsonPart list = part(field);
    if (list.node.isObject() && !list.has("name")) {
      return List.of(list.asUnreadable());
    }
    return entries;
  }

  /** Returns the items of the list in a field, each converted to a string. */
  List<String> strings(String field) {
    return items(field).stream().map(item -> item.node.asText()).toList();
  }

  /** Records a problem for each field of this object other than the known ones. */
  void addUnknownFieldProblems(String... knownFields) {
    node.fieldNames()
        .forEachRemaining(name -> {
          if (!List.of(knownFields).contains(name)) {
            part(name).addProblem("unknown field");
          }
        });
  }

  /** Records that this value has the wrong type, unless it is absent or already unreadable. */
  private void addWrongTypeProblem(String expectedType) {
    if (isPresent() && !isUnreadable()) {
      addProblem("not " + expectedType);
    }
  }

  /** Records that this value is not recognized, unless it is already unreadable. */
  void addUnknownValueProblem() {
    if (!isUnreadable()) {
      addProblem("unknown value " + node);
    }
  }

  /** Records a problem at the path of this part. */
  void addProblem(String problem) {
    String truncated = Ascii.truncate(problem, MAX_PROBLEM_LENGTH, "...");
    String place = path.get();
    sharedProblems.add(place.isEmpty() ? truncated : place + ": " + truncated);
  }
}

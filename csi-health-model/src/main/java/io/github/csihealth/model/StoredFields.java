package io.github.csihealth.model;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The components of a record, as a user's Jackson mapper has stored them.
 *
 * <p>Names match without their case and separators, so that any naming strategy works. A field that
 * is null or missing is empty or false, because a mapper can be set to omit such values. A value of
 * another type causes an {@link IllegalArgumentException}.
 */
final class StoredFields {
  private static final CharMatcher SEPARATORS = CharMatcher.anyOf("_-.");

  private final Map<String, @Nullable Object> values = new HashMap<>();

  /** The stored names of the fields that no getter has read yet, by their normalized names. */
  private final Map<String, String> unreadNames = new HashMap<>();

  private StoredFields(Map<String, Object> json) {
    json.forEach((name, value) -> {
      values.put(normalized(name), value);
      unreadNames.put(normalized(name), name);
    });
  }

  /**
   * Reads a record from its fields.
   *
   * @param telltale a field that other JSON is unlikely to have. If it is there, unrecognized
   *     fields are ignored, because a database or a later release may have added them
   * @throws IllegalArgumentException if the JSON is not that of the record
   */
  static <T> T read(Map<String, Object> json, String telltale, Function<StoredFields, T> reader) {
    var fields = new StoredFields(json);
    T result = reader.apply(fields);
    checkArgument(
        fields.unreadNames.isEmpty() || fields.take(telltale) != null,
        "it has the fields %s",
        new TreeSet<>(fields.unreadNames.values()));
    return result;
  }

  String text(String name) {
    Object value = take(name);
    return value == null ? "" : as(String.class, value, name);
  }

  boolean isTrue(String name) {
    Object value = take(name);
    return value != null && as(Boolean.class, value, name);
  }

  /** Reads a time that is a text, or a number of seconds or milliseconds since the epoch. */
  @Nullable Instant time(String name) {
    return switch (take(name)) {
      case null -> null;
      case Number number -> {
        BigDecimal fraction = new BigDecimal(number.toString()).remainder(BigDecimal.ONE);
        yield MappedJson.toInstant(number.longValue())
            .plusNanos(fraction.movePointRight(9).longValue());
      }
      case Object text -> Instant.parse(as(String.class, text, name));
    };
  }

  <E extends Enum<E>> @Nullable E constant(String name, Class<E> type) {
    Object value = take(name);
    return value == null ? null : constant(type, value);
  }

  /** Reads an enum constant that is stored by its name or by its index. */
  static <E extends Enum<E>> E constant(Class<E> type, Object value) {
    String text = normalized(value.toString());
    E[] constants = type.getEnumConstants();
    for (int i = 0; i < constants.length; i++) {
      if (text.equals(normalized(constants[i].name())) || text.equals(Integer.toString(i))) {
        return constants[i];
      }
    }
    throw new IllegalArgumentException("it has an unrecognized " + type.getSimpleName());
  }

  <E extends Enum<E>> List<E> constants(String name, Class<E> type) {
    return list(name, item -> constant(type, as(Object.class, item, name)));
  }

  List<String> texts(String name) {
    return list(name, item -> as(String.class, item, name));
  }

  Map<String, String> textsByKey(String name) {
    return map(name, value -> as(String.class, value, name));
  }

  /** Returns the object in a field, which must not be missing. */
  Map<String, Object> object(String name) {
    return asObject(take(name), name);
  }

  <T> List<T> objects(String name, Function<Map<String, Object>, T> reader) {
    return list(name, item -> reader.apply(asObject(item, name)));
  }

  <T> Map<String, T> objectsByKey(String name, Function<Map<String, Object>, T> reader) {
    return map(name, value -> reader.apply(asObject(value, name)));
  }

  private <T> List<T> list(String name, Function<@Nullable Object, T> reader) {
    Object value = take(name);
    if (value == null) {
      return List.of();
    }
    List<?> items = as(List.class, value, name);
    return items.stream().map(reader).toList();
  }

  private <T> Map<String, T> map(String name, Function<@Nullable Object, T> reader) {
    var entries = new LinkedHashMap<String, T>();
    Object value = take(name);
    if (value != null) {
      asObject(value, name).forEach((key, entry) -> entries.put(key, reader.apply(entry)));
    }
    return entries;
  }

  /** Returns the value of a field, and marks the field as read. */
  private @Nullable Object take(String name) {
    unreadNames.remove(normalized(name));
    return values.get(normalized(name));
  }

  @SuppressWarnings("unchecked") // The keys of a JSON object are strings.
  private static Map<String, Object> asObject(@Nullable Object value, String name) {
    return as(Map.class, value, name);
  }

  private static <T> T as(Class<T> type, @Nullable Object value, String name) {
    if (value == null || !type.isInstance(value)) {
      throw new IllegalArgumentException("its field " + name + " is missing or has another type");
    }
    return type.cast(value);
  }

  private static String normalized(String name) {
    return Ascii.toLowerCase(SEPARATORS.removeFrom(name));
  }
}

package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.MalformedContentException;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.function.Consumer;

/**
 * Health as an API server stores it: unknown fields and empty lists are gone, and times are in UTC
 * without fractions of a second.
 */
final class HealthNormalization {
  private static final DateTimeFormatter RFC_3339 =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true)
          .appendOffset("+HH:MM", "Z")
          .toFormatter()
          .withResolverStyle(ResolverStyle.STRICT);

  /** Go's time without a value, which it writes as null. */
  private static final Instant ZERO_TIME = Instant.parse("0001-01-01T00:00:00Z");

  private final ObjectNode given;
  private final String path;
  private final ObjectNode stored = Json.object();

  private HealthNormalization(JsonNode given, String path) {
    this.given = given.isNull() ? Json.object() : require(given, ObjectNode.class, path);
    this.path = path;
  }

  /**
   * Brings the health in an object's status into this form.
   *
   * @throws MalformedContentException if a value is of a wrong type
   */
  static void normalize(ResourceType type, ObjectNode object, KubernetesVersion version) {
    if (!object.path("status").has(type.healthField(version))) {
      return;
    }
    HealthNormalization status = new HealthNormalization(object.path("status"), "status");
    switch (type.healthField(version)) {
      case "healthStatus" -> status.object("healthStatus", HealthNormalization::volumeHealth);
      case "volumeHealth" -> status.list("volumeHealth", HealthNormalization::podVolume);
      case "volumeStatuses" -> status.list("volumeStatuses", HealthNormalization::podVolumeStatus);
      case "storageHealth" -> status.list("storageHealth", HealthNormalization::driver);
      default -> {}
    }
    status.given.remove(type.healthField(version));
    status.given.setAll(status.stored);
  }

  private void podVolume() {
    text("name");
    volumeHealth();
  }

  private void podVolumeStatus() {
    text("name");
    object("healthStatus", HealthNormalization::volumeHealth);
    optionalText("hostPhase");
  }

  private void volumeHealth() {
    list(
        "healthConditions",
        condition -> {
          condition.text("status");
          condition.text("reason");
          condition.optionalText("message");
        });
    time("lastTransitionTime");
  }

  private void driver() {
    text("name");
    list(
        "healthConditions",
        condition -> {
          condition.text("status");
          condition.text("reason");
          condition.optionalText("message");
          condition.optionalText("accessMode");
          condition.optionalText("volumeMode");
          condition.time("lastTransitionTime");
        });
  }

  private void object(String field, Consumer<HealthNormalization> fields) {
    if (given.hasNonNull(field)) {
      stored.set(field, stored(given.path(field), path + "." + field, fields));
    }
  }

  private static ObjectNode stored(
      JsonNode given, String path, Consumer<HealthNormalization> fields) {
    HealthNormalization form = new HealthNormalization(given, path);
    fields.accept(form);
    return form.stored;
  }

  private void list(String field, Consumer<HealthNormalization> fieldsOfEntry) {
    if (!given.hasNonNull(field)) {
      return;
    }
    String listPath = path + "." + field;
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    for (JsonNode entry : require(given.path(field), ArrayNode.class, listPath)) {
      entries.add(stored(entry, listPath + "[" + entries.size() + "]", fieldsOfEntry));
    }
    if (!entries.isEmpty()) {
      stored.set(field, entries);
    }
  }

  private void text(String field) {
    JsonNode value = given.path(field);
    if (given.hasNonNull(field) && !value.isTextual()) {
      throw new MalformedContentException(path + "." + field + " must be a string: " + value);
    }
    stored.put(field, value.isTextual() ? value.textValue() : "");
  }

  private void optionalText(String field) {
    text(field);
    if (stored.path(field).asText().isEmpty()) {
      stored.remove(field);
    }
  }

  private void time(String field) {
    text(field);
    if (!given.hasNonNull(field)) {
      stored.putNull(field);
      return;
    }
    String text = stored.path(field).asText();
    try {
      Instant time = RFC_3339.parse(text, Instant::from).truncatedTo(ChronoUnit.SECONDS);
      stored.put(field, time.equals(ZERO_TIME) ? null : time.toString());
    } catch (DateTimeException e) {
      throw new MalformedContentException(
          path + "." + field + " must be an RFC 3339 time: " + text);
    }
  }

  private static <T extends JsonNode> T require(JsonNode node, Class<T> type, String path) {
    if (!type.isInstance(node)) {
      String expected = type == ObjectNode.class ? "an object" : "a list";
      throw new MalformedContentException(path + " must be " + expected + ": " + node);
    }
    return type.cast(node);
  }
}

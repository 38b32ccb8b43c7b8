package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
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
 * Normalizes health as an API server stores it: unknown fields and empty lists are dropped, and
 * times are in UTC without fractions of a second.
 *
 * <p>An instance handles one JSON object. It copies the known fields from {@code given} to {@code
 * stored}, with a new instance for each nested object.
 */
final class HealthNormalization {
  private static final DateTimeFormatter RFC_3339 =
      new DateTimeFormatterBuilder()
          .appendPattern("uuuu-MM-dd'T'HH:mm:ss")
          .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, /* decimalPoint= */ true)
          .appendOffset("+HH:MM", "Z")
          .toFormatter()
          .withResolverStyle(ResolverStyle.STRICT);

  /** The zero value of a time in Go, which Kubernetes writes as null. */
  private static final Instant ZERO_TIME = Instant.parse("0001-01-01T00:00:00Z");

  private final ObjectNode given;

  /** The path of {@link #given} in the Kubernetes object, for error messages. */
  private final String path;

  private final ObjectNode stored = Json.object();

  private HealthNormalization(JsonNode given, String path) {
    this.given = given.isNull() ? Json.object() : requireType(given, ObjectNode.class, path);
    this.path = path;
  }

  /**
   * Normalizes the health in an object's status, in place.
   *
   * @throws MalformedContentException if a value is of a wrong type
   */
  static void normalize(ResourceType type, ObjectNode object, KubernetesVersion version) {
    HealthField field = type.healthField(version);
    String name = field.jsonName();
    if (!(object.path("status") instanceof ObjectNode status) || !status.has(name)) {
      return;
    }
    ObjectNode health = normalizedCopy(status, "status", copier -> copier.copyHealth(field));
    status.remove(name);
    status.setAll(health);
  }

  private void copyHealth(HealthField field) {
    String name = field.jsonName();
    switch (field) {
      case CLAIM_HEALTH_STATUS -> copyObject(name, HealthNormalization::copyVolumeHealth);
      case POD_VOLUME_HEALTH -> copyList(name, HealthNormalization::copyPodVolume);
      case POD_VOLUME_STATUSES -> copyList(name, HealthNormalization::copyPodVolumeStatus);
      case NODE_STORAGE_HEALTH -> copyList(name, HealthNormalization::copyDriver);
      case NONE -> {}
    }
  }

  private void copyPodVolume() {
    copyText("name");
    copyVolumeHealth();
  }

  private void copyPodVolumeStatus() {
    copyText("name");
    copyObject("healthStatus", HealthNormalization::copyVolumeHealth);
    copyOptionalText("hostPhase");
  }

  private void copyVolumeHealth() {
    copyList(
        "healthConditions",
        condition -> {
          condition.copyText("status");
          condition.copyText("reason");
          condition.copyOptionalText("message");
        });
    copyTime("lastTransitionTime");
  }

  private void copyDriver() {
    copyText("name");
    copyList(
        "healthConditions",
        condition -> {
          condition.copyText("status");
          condition.copyText("reason");
          condition.copyOptionalText("message");
          condition.copyNullableText("accessMode");
          condition.copyNullableText("volumeMode");
          condition.copyTime("lastTransitionTime");
        });
  }

  private void copyObject(String field, Consumer<HealthNormalization> copyFields) {
    if (given.hasNonNull(field)) {
      stored.set(field, normalizedCopy(given.path(field), path + "." + field, copyFields));
    }
  }

  private static ObjectNode normalizedCopy(
      JsonNode given, String path, Consumer<HealthNormalization> copyFields) {
    HealthNormalization copier = new HealthNormalization(given, path);
    copyFields.accept(copier);
    return copier.stored;
  }

  private void copyList(String field, Consumer<HealthNormalization> copyFields) {
    if (!given.hasNonNull(field)) {
      return;
    }
    String listPath = path + "." + field;
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    for (JsonNode entry : requireType(given.path(field), ArrayNode.class, listPath)) {
      entries.add(normalizedCopy(entry, listPath + "[" + entries.size() + "]", copyFields));
    }
    if (!entries.isEmpty()) {
      stored.set(field, entries);
    }
  }

  /** Copies a string. A missing string is stored as empty. */
  private void copyText(String field) {
    JsonNode value = given.path(field);
    if (given.hasNonNull(field) && !value.isTextual()) {
      throw new MalformedContentException(path + "." + field + " must be a string: " + value);
    }
    stored.put(field, value.isTextual() ? value.textValue() : "");
  }

  private void copyOptionalText(String field) {
    copyText(field);
    if (stored.path(field).asText().isEmpty()) {
      stored.remove(field);
    }
  }

  /** Copies a string that is a pointer in Go, so that an empty one differs from a missing one. */
  private void copyNullableText(String field) {
    if (given.hasNonNull(field)) {
      copyText(field);
    }
  }

  /** Copies a time. A missing time is stored as null. */
  private void copyTime(String field) {
    copyText(field); // This rejects a value that is not a string.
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

  private static <T extends JsonNode> T requireType(JsonNode node, Class<T> type, String path) {
    if (!type.isInstance(node)) {
      String expected = type == ObjectNode.class ? "an object" : "a list";
      throw new MalformedContentException(path + " must be " + expected + ": " + node);
    }
    return type.cast(node);
  }
}

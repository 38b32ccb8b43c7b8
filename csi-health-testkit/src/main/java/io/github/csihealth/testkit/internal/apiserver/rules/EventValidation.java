package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.testkit.internal.apiserver.base.EventConversion;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What a kube-apiserver requires of Events. Those with an {@code eventTime} must say more about
 * their origin, and the group {@code events.k8s.io} takes no others.
 */
final class EventValidation {
  private static final int MAX_BYTES = 128;
  private static final int MAX_MESSAGE_BYTES = 1024;
  private static final List<String> DEPRECATED =
      List.of("firstTimestamp", "lastTimestamp", "count", "source");
  private static final List<String> IMMUTABLE =
      List.of(
          "involvedObject",
          "reason",
          "message",
          "type",
          "eventTime",
          "action",
          "related",
          "reportingInstance",
          "firstTimestamp",
          "lastTimestamp",
          "count",
          "source");

  private final JsonNode event;
  private final String controllerField;
  private final List<StatusCause> causes = new ArrayList<>();

  private EventValidation(JsonNode event, String controllerField) {
    this.event = event;
    this.controllerField = controllerField;
  }

  /** Returns what is wrong with an event; {@code old} is empty if it is a new one. */
  static List<StatusCause> causes(ResourceType type, JsonNode event, JsonNode old) {
    boolean isNewGroup = EventConversion.isNew(type);
    EventValidation validation =
        new EventValidation(
            isNewGroup ? EventConversion.toCore(event) : event,
            isNewGroup ? "reportingController" : "reportingComponent");
    validation.common();
    if (isNewGroup && old.isEmpty()) {
      validation.created();
    } else if (isNewGroup) {
      validation.updated(EventConversion.toCore(old));
    }
    return validation.causes;
  }

  private void common() {
    String namespace = Json.metadata(event, "namespace");
    String involved = event.path("involvedObject").path("namespace").asText();
    boolean isFromNowhere =
        event.has("eventTime")
            ? involved.isEmpty() && !Set.of("default", "kube-system").contains(namespace)
            : !namespace.equals(involved.isEmpty() ? "default" : involved);
    if (isFromNowhere) {
      invalid("involvedObject.namespace", involved, "does not match event.namespace");
    }
    if (event.has("eventTime")) {
      String controller = text("reportingComponent");
      if (controller.isEmpty()) {
        causes.add(StatusCause.required(controllerField));
      }
      if (!NameValidation.isQualified(controller)) {
        invalid(controllerField, controller, "must be a qualified name");
      }
      for (String field : List.of("reportingInstance", "action", "reason")) {
        if (text(field).isEmpty()) {
          causes.add(StatusCause.required(field));
        }
        maxBytes(field, MAX_BYTES);
      }
      maxBytes("message", MAX_MESSAGE_BYTES);
    }
  }

  private void created() {
    if (event.has("series")) {
      series();
    }
    if (!event.has("eventTime")) {
      causes.add(StatusCause.required("eventTime"));
    }
    if (!Set.of("Normal", "Warning").contains(text("type"))) {
      invalid("type", text("type"), "must be Normal or Warning");
    }
    for (String field : DEPRECATED) {
      JsonNode value = event.path(field);
      if (value.isContainerNode() ? !value.isEmpty() : !value.asText("0").matches("0?")) {
        invalid(field, value.asText(), "needs to be unset");
      }
    }
  }

  private void updated(JsonNode old) {
    if (event.has("series") && !event.path("series").equals(old.path("series"))) {
      series();
    }
    for (String field : IMMUTABLE) {
      requireSame(field, field, old);
    }
    requireSame("reportingComponent", controllerField, old);
  }

  private void requireSame(String field, String name, JsonNode old) {
    boolean isEmpty = isEmpty(event.path(field)) && isEmpty(old.path(field));
    if (!isEmpty && !event.path(field).equals(old.path(field))) {
      invalid(name, text(field), "field is immutable");
    }
  }

  private static boolean isEmpty(JsonNode value) {
    return value.isEmpty() && !value.isValueNode();
  }

  private void series() {
    JsonNode series = event.path("series");
    if (series.path("count").asInt() < 2) {
      invalid("series.count", series.path("count").asText(), "should be at least 2");
    }
    if (!series.has("lastObservedTime")) {
      causes.add(StatusCause.required("series.lastObservedTime"));
    }
  }

  private void maxBytes(String field, int max) {
    if (text(field).getBytes(StandardCharsets.UTF_8).length > max) {
      invalid(field, "", "can have at most " + max + " characters");
    }
  }

  private void invalid(String field, String value, String rule) {
    causes.add(StatusCause.invalid(field, value, rule));
  }

  private String text(String field) {
    return event.path(field).asText();
  }
}

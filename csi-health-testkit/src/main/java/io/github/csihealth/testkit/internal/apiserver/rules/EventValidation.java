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
 * Validates Events as kube-apiserver does. An Event with an {@code eventTime} must name its
 * reporting controller, instance, action and reason. The group {@code events.k8s.io} requires an
 * {@code eventTime}, and has further rules for creates and updates.
 */
final class EventValidation {
  private static final int MAX_FIELD_BYTES = 128;
  private static final int MAX_MESSAGE_BYTES = 1024;
  private static final List<String> DEPRECATED_FIELDS =
      List.of("firstTimestamp", "lastTimestamp", "count", "source");
  private static final List<String> IMMUTABLE_FIELDS =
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

  /** The Event, with the field names of the core group. */
  private final JsonNode event;

  /** The name of {@code reportingComponent} in the request's API group, for error messages. */
  private final String controllerField;

  private final List<StatusCause> causes = new ArrayList<>();

  private EventValidation(JsonNode event, String controllerField) {
    this.event = event;
    this.controllerField = controllerField;
  }

  /** Returns what is wrong with an Event. For a create, {@code old} is an empty object. */
  static List<StatusCause> causes(ResourceType type, JsonNode event, JsonNode old) {
    boolean isEventsApiGroup = EventConversion.isEventsApiGroup(type);
    EventValidation validation =
        new EventValidation(
            isEventsApiGroup ? EventConversion.toCore(event) : event,
            isEventsApiGroup ? "reportingController" : "reportingComponent");
    validation.checkCommonRules();
    if (isEventsApiGroup && old.isEmpty()) {
      validation.checkCreate();
    } else if (isEventsApiGroup) {
      validation.checkUpdate(EventConversion.toCore(old));
    }
    return validation.causes;
  }

  private void checkCommonRules() {
    String namespace = Json.metadata(event, "namespace");
    String involvedNamespace = event.path("involvedObject").path("namespace").asText();
    if (!isAllowedInNamespace(namespace, involvedNamespace)) {
      addInvalid("involvedObject.namespace", involvedNamespace, "does not match event.namespace");
    }
    if (event.has("eventTime")) {
      checkReportingFields();
    }
  }

  /** An empty {@code involvedNamespace} means that the Event is about a cluster-scoped object. */
  private boolean isAllowedInNamespace(String namespace, String involvedNamespace) {
    if (event.has("eventTime")) {
      return !involvedNamespace.isEmpty() || Set.of("default", "kube-system").contains(namespace);
    }
    if (involvedNamespace.isEmpty()) {
      return namespace.equals("default");
    }
    return namespace.equals(involvedNamespace);
  }

  private void checkReportingFields() {
    String controller = text("reportingComponent");
    if (controller.isEmpty()) {
      causes.add(StatusCause.required(controllerField));
    }
    if (!NameValidation.isQualified(controller)) {
      addInvalid(controllerField, controller, "must be a qualified name");
    }
    for (String field : List.of("reportingInstance", "action", "reason")) {
      if (text(field).isEmpty()) {
        causes.add(StatusCause.required(field));
      }
      checkMaxBytes(field, MAX_FIELD_BYTES);
    }
    checkMaxBytes("message", MAX_MESSAGE_BYTES);
  }

  private void checkCreate() {
    if (event.has("series")) {
      checkSeries();
    }
    if (!event.has("eventTime")) {
      causes.add(StatusCause.required("eventTime"));
    }
    if (!Set.of("Normal", "Warning").contains(text("type"))) {
      addInvalid("type", text("type"), "must be Normal or Warning");
    }
    for (String field : DEPRECATED_FIELDS) {
      JsonNode value = event.path(field);
      if (isSet(value)) {
        addInvalid(field, value.asText(), "needs to be unset");
      }
    }
  }

  /** Whether a value differs from Go's zero value: it is not missing, empty or 0. */
  private static boolean isSet(JsonNode value) {
    if (value.isContainerNode()) {
      return !value.isEmpty();
    }
    String text = value.asText("");
    return !text.isEmpty() && !text.equals("0");
  }

  private void checkUpdate(JsonNode old) {
    if (event.has("series") && !event.path("series").equals(old.path("series"))) {
      checkSeries();
    }
    for (String field : IMMUTABLE_FIELDS) {
      checkUnchanged(field, field, old);
    }
    checkUnchanged("reportingComponent", controllerField, old);
  }

  private void checkUnchanged(String field, String nameInError, JsonNode old) {
    JsonNode value = event.path(field);
    JsonNode oldValue = old.path(field);
    boolean areBothUnset = isMissingOrEmptyContainer(value) && isMissingOrEmptyContainer(oldValue);
    if (!areBothUnset && !value.equals(oldValue)) {
      addInvalid(nameInError, text(field), "field is immutable");
    }
  }

  private static boolean isMissingOrEmptyContainer(JsonNode value) {
    return value.isEmpty() && !value.isValueNode();
  }

  private void checkSeries() {
    JsonNode series = event.path("series");
    if (series.path("count").asInt() < 2) {
      addInvalid("series.count", series.path("count").asText(), "should be at least 2");
    }
    if (!series.has("lastObservedTime")) {
      causes.add(StatusCause.required("series.lastObservedTime"));
    }
  }

  private void checkMaxBytes(String field, int max) {
    if (text(field).getBytes(StandardCharsets.UTF_8).length > max) {
      addInvalid(field, /* value= */ "", "can have at most " + max + " characters");
    }
  }

  private void addInvalid(String field, String value, String rule) {
    causes.add(StatusCause.invalid(field, value, rule));
  }

  private String text(String field) {
    return event.path(field).asText();
  }
}

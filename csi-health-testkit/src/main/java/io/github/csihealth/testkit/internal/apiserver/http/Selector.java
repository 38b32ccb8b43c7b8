package io.github.csihealth.testkit.internal.apiserver.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds the predicate that selects the objects of a list or watch request. */
final class Selector {
  private static final Splitter TERMS = Splitter.on(',').trimResults().omitEmptyStrings();

  /** One term of a field selector, such as {@code status.phase!=Running}. */
  private static final Pattern FIELD_TERM =
      Pattern.compile("(?<field>[^\\s=!]+)\\s*(?<operator>==?|!=)\\s*(?<value>\\S*)");

  private Selector() {}

  /**
   * Returns a predicate for the scope, and for the label and field selectors of the query.
   *
   * @param scope the resource, namespace and name in the path; an empty namespace or name matches
   *     any
   */
  static Predicate<JsonNode> of(ObjectKey scope, Query query) {
    Predicate<JsonNode> selector =
        object ->
            matchesIfGiven(scope.namespace(), Json.metadata(object, "namespace"))
                && matchesIfGiven(scope.name(), Json.metadata(object, "name"));
    LabelSelector labels = labelSelector(query.text("labelSelector"));
    selector = selector.and(object -> labels.matches(labelsOf(object)));
    for (String term : TERMS.split(query.text("fieldSelector"))) {
      selector = selector.and(parseFieldTerm(scope.type(), term));
    }
    return selector;
  }

  /** Returns the value that the query's field selector requires of a field, if it requires one. */
  static Optional<String> requiredValue(Query query, String field) {
    for (String term : TERMS.split(query.text("fieldSelector"))) {
      Matcher parts = FIELD_TERM.matcher(term);
      boolean isOfField = parts.matches() && parts.group("field").equals(field);
      if (isOfField && !parts.group("operator").equals("!=")) {
        return Optional.of(parts.group("value"));
      }
    }
    return Optional.empty();
  }

  private static boolean matchesIfGiven(String wanted, String actual) {
    return wanted.isEmpty() || wanted.equals(actual);
  }

  private static LabelSelector labelSelector(String text) {
    try {
      return LabelSelector.parse(text);
    } catch (IllegalArgumentException e) {
      throw ApiException.badRequest(String.valueOf(e.getMessage()));
    }
  }

  private static Map<String, String> labelsOf(JsonNode object) {
    JsonNode labels = object.path("metadata").path("labels");
    return Maps.toMap(labels.fieldNames(), name -> labels.path(name).asText());
  }

  private static Predicate<JsonNode> parseFieldTerm(ResourceType type, String term) {
    Matcher parts = FIELD_TERM.matcher(term);
    if (!parts.matches()) {
      throw ApiException.badRequest("cannot parse the selector \"" + term + "\"");
    }
    String field = parts.group("field");
    if (!type.selectableFields().contains(field)) {
      throw ApiException.badRequest(
          "field selectors of %s support %s, not %s"
              .formatted(type.plural(), type.selectableFields(), field));
    }
    String value = parts.group("value");
    Predicate<JsonNode> hasValue = object -> valueOf(object, field).equals(value);
    return parts.group("operator").equals("!=") ? hasValue.negate() : hasValue;
  }

  private static String valueOf(JsonNode object, String field) {
    if (field.equals("source")) {
      // The source of an Event is the component that emitted it, which is in one of two fields.
      String component = object.at("/source/component").asText();
      return component.isEmpty() ? object.path("reportingComponent").asText() : component;
    }
    return object.at("/" + field.replace('.', '/')).asText();
  }
}

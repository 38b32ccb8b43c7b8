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
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The objects that a list or watch asks for. */
final class Selector {
  private static final Splitter TERMS = Splitter.on(',').trimResults().omitEmptyStrings();
  private static final Pattern EQUALITY = Pattern.compile("([^\\s=!]+)\\s*(==?|!=)\\s*(\\S*)");

  private Selector() {}

  /**
   * Selects by labels and fields.
   *
   * @param scope where to look; an empty namespace or name stands for all
   */
  static Predicate<JsonNode> of(ObjectKey scope, Query query) {
    Predicate<JsonNode> selector =
        object ->
            isAllOr(scope.namespace(), Json.metadata(object, "namespace"))
                && isAllOr(scope.name(), Json.metadata(object, "name"));
    LabelSelector labels = labelSelector(query.text("labelSelector"));
    selector = selector.and(object -> labels.matches(labelsOf(object)));
    for (String term : TERMS.split(query.text("fieldSelector"))) {
      selector = selector.and(field(scope.type(), term));
    }
    return selector;
  }

  private static boolean isAllOr(String wanted, String actual) {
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

  private static Predicate<JsonNode> field(ResourceType type, String term) {
    Matcher equality = equality(term);
    String field = equality.group(1);
    if (!type.selectableFields().contains(field)) {
      throw ApiException.badRequest(
          "field selectors of %s support %s, not %s"
              .formatted(type.plural(), type.selectableFields(), field));
    }
    boolean wanted = !equality.group(2).equals("!=");
    return object -> valueOf(object, field).equals(equality.group(3)) == wanted;
  }

  private static String valueOf(JsonNode object, String field) {
    if (field.equals("source")) {
      String component = object.at("/source/component").asText();
      return component.isEmpty() ? object.path("reportingComponent").asText() : component;
    }
    return object.at("/" + field.replace('.', '/')).asText();
  }

  private static Matcher equality(String term) {
    Matcher equality = EQUALITY.matcher(term);
    if (!equality.matches()) {
      throw ApiException.badRequest("cannot parse the selector \"" + term + "\"");
    }
    return equality;
  }
}

package io.github.csihealth.testkit.apiserver;

import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The objects that a list or watch asks for. */
final class Selector {
  // A comma within parentheses separates the values of a set.
  private static final Splitter TERMS =
      Splitter.on(Pattern.compile(",(?![^(]*\\))")).trimResults().omitEmptyStrings();
  private static final Splitter VALUES = Splitter.on(',').trimResults();

  private static final Pattern EXISTS = Pattern.compile("(!?)\\s*([^\\s=!]+)");
  private static final Pattern EQUALITY = Pattern.compile("([^\\s=!]+)\\s*(==?|!=)\\s*(\\S*)");
  private static final Pattern IN = Pattern.compile("(\\S+)\\s+(in|notin)\\s+\\(([^)]*)\\)");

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
    for (String term : TERMS.split(query.text("labelSelector"))) {
      Predicate<JsonNode> labels = labels(term);
      selector = selector.and(object -> labels.test(object.path("metadata").path("labels")));
    }
    for (String term : TERMS.split(query.text("fieldSelector"))) {
      selector = selector.and(field(scope.type(), term));
    }
    return selector;
  }

  private static boolean isAllOr(String wanted, String actual) {
    return wanted.isEmpty() || wanted.equals(actual);
  }

  private static Predicate<JsonNode> labels(String term) {
    Matcher exists = EXISTS.matcher(term);
    if (exists.matches()) {
      boolean wanted = exists.group(1).isEmpty();
      return labels -> labels.has(exists.group(2)) == wanted;
    }
    Matcher in = IN.matcher(term);
    if (in.matches()) {
      ImmutableSet<String> values = ImmutableSet.copyOf(VALUES.split(in.group(3)));
      boolean wanted = in.group(2).equals("in");
      return labels -> hasOneOf(labels, in.group(1), values) == wanted;
    }
    Matcher equality = equality(term);
    ImmutableSet<String> value = ImmutableSet.of(equality.group(3));
    boolean wanted = !equality.group(2).equals("!=");
    return labels -> hasOneOf(labels, equality.group(1), value) == wanted;
  }

  private static boolean hasOneOf(JsonNode labels, String label, ImmutableSet<String> values) {
    return labels.has(label) && values.contains(labels.path(label).asText());
  }

  private static Predicate<JsonNode> field(ResourceType type, String term) {
    Matcher equality = equality(term);
    String field = equality.group(1);
    if (!type.selectableFields().contains(field)) {
      throw ApiException.badRequest(
          "field selectors of %s support %s, not %s"
              .formatted(type.plural(), type.selectableFields(), field));
    }
    JsonPointer path =
        JsonPointer.compile(
            field.equals("source") ? "/source/component" : "/" + field.replace('.', '/'));
    boolean wanted = !equality.group(2).equals("!=");
    return object -> object.at(path).asText().equals(equality.group(3)) == wanted;
  }

  private static Matcher equality(String term) {
    Matcher equality = EQUALITY.matcher(term);
    if (!equality.matches()) {
      throw ApiException.badRequest("cannot parse the selector \"" + term + "\"");
    }
    return equality;
  }
}

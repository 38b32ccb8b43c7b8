package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import com.google.common.primitives.Longs;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A Kubernetes label selector, such as {@code app=web,tier notin (cache),!canary}. */
public final class LabelSelector {
  private static final Splitter VALUES = Splitter.on(',').trimResults();
  private static final String WORD = "([^\\s=!<>(),]*+)";
  private static final Pattern EXISTS = Pattern.compile("(!?)\\s*" + WORD);
  private static final Pattern COMPARISON = Pattern.compile(WORD + "\\s*(==?|!=|<|>)\\s*" + WORD);
  private static final Pattern IN = Pattern.compile(WORD + "\\s+(in|notin)\\s*\\(([^)]*)\\)");
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?");
  private static final Pattern DNS_LABEL = Pattern.compile("[a-z0-9]([a-z0-9-]*[a-z0-9])?");
  private static final int MAX_PREFIX_LENGTH = 253;
  private static final String NAME_RULE =
      "at most 63 letters, digits and ._-, with a letter or digit at each end";

  private final List<Predicate<Map<String, String>>> terms;

  private LabelSelector(List<Predicate<Map<String, String>>> terms) {
    this.terms = terms;
  }

  /**
   * Parses a selector in the syntax of {@code kubectl --selector}. An empty selector matches
   * everything.
   *
   * @throws IllegalArgumentException if kubectl would reject the selector, for example because of
   *     an empty term, or an invalid label key or value
   */
  public static LabelSelector parse(String text) {
    requireNonNull(text, "text");
    List<String> terms = text.isBlank() ? List.of() : splitTerms(text);
    check(!terms.contains(""), text, "remove the comma before or after the empty term");
    return new LabelSelector(terms.stream().map(LabelSelector::term).toList());
  }

  /**
   * Returns whether the labels, such as {@link Pod#labels}, satisfy every term of this selector.
   */
  public boolean matches(@Nullable Map<String, String> labels) {
    return terms.stream().allMatch(term -> term.test(requireNonNullElse(labels, Map.of())));
  }

  /** Splits at commas, except those within parentheses, which separate the values of a set. */
  private static List<String> splitTerms(String text) {
    var terms = new ArrayList<String>();
    boolean isInSet = false;
    int start = 0;
    for (int i = 0; i < text.length(); i++) {
      char next = text.charAt(i);
      if (next == '(' || next == ')') {
        isInSet = next == '(';
      } else if (next == ',' && !isInSet) {
        terms.add(text.substring(start, i));
        start = i + 1;
      }
    }
    terms.add(text.substring(start));
    return terms.stream().map(CharMatcher.whitespace()::trimFrom).toList();
  }

  private static Predicate<Map<String, String>> term(String text) {
    Matcher exists = EXISTS.matcher(text);
    if (exists.matches()) {
      String key = key(exists.group(2), text);
      return labels -> labels.containsKey(key) == exists.group(1).isEmpty();
    }
    Matcher term = (text.endsWith(")") ? IN : COMPARISON).matcher(text);
    check(
        term.matches(),
        text,
        "use key, !key, key=value, key!=value, key>1, key<1, key in (a,b) or key notin (a,b)");
    String key = key(term.group(1), text);
    ImmutableSet<String> values = ImmutableSet.copyOf(VALUES.split(term.group(3)));
    for (String value : values) {
      check(value.isEmpty() || NAME.matcher(value).matches(), text, "a value has " + NAME_RULE);
    }
    String operator = term.group(2);
    if (operator.equals("<") || operator.equals(">")) {
      return ordering(key, operator.equals("<") ? -1 : 1, term.group(3), text);
    }
    boolean isNegated = Set.of("!=", "notin").contains(operator);
    return labels -> values.contains(labels.get(key)) != isNegated;
  }

  private static Predicate<Map<String, String>> ordering(
      String key, int sign, String value, String term) {
    Long limit = Longs.tryParse(value);
    check(limit != null, term, "< and > need a whole number");
    return labels -> {
      Long number = Longs.tryParse(labels.getOrDefault(key, ""));
      return number != null && limit != null && Integer.signum(number.compareTo(limit)) == sign;
    };
  }

  private static String key(String key, String term) {
    int slash = key.indexOf('/');
    boolean hasValidPrefix =
        slash < 0
            || (slash <= MAX_PREFIX_LENGTH
                && Splitter.on('.').splitToList(key.substring(0, slash)).stream()
                    .allMatch(DNS_LABEL.asMatchPredicate()));
    check(
        hasValidPrefix && NAME.matcher(key.substring(slash + 1)).matches(),
        term,
        "a key has " + NAME_RULE + ", after an optional lower-case domain and a slash");
    return key;
  }

  private static void check(boolean isValid, String term, String advice) {
    if (!isValid) {
      throw new IllegalArgumentException("cannot parse the selector \"" + term + "\"; " + advice);
    }
  }
}

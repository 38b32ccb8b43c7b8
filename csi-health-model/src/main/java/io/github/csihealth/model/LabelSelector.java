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
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A Kubernetes label selector, such as {@code app=web,tier notin (cache),!canary}. */
public final class LabelSelector {
  private static final Splitter VALUES = Splitter.on(',').trimResults();

  /** A key or a value, which is validated after its term has been split. */
  private static final String WORD = "[^\\s=!<>(),]*+";

  private static final String KEY = "(?<key>" + WORD + ")";
  private static final Pattern EXISTS = Pattern.compile("(?<not>!?)\\s*" + KEY);
  private static final Pattern COMPARISON =
      Pattern.compile(KEY + "\\s*(?<operator>==?|!=|<|>)\\s*(?<operand>" + WORD + ")");
  private static final Pattern IN =
      Pattern.compile(KEY + "\\s+(?<operator>in|notin)\\s*\\((?<operand>[^)]*)\\)");

  /** A valid label value, or the part of a key after its prefix. See {@link #NAME_RULE}. */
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
    return new LabelSelector(terms.stream().map(LabelSelector::parseTerm).toList());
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

  private static Predicate<Map<String, String>> parseTerm(String term) {
    Matcher exists = EXISTS.matcher(term);
    if (exists.matches()) {
      String key = exists.group("key");
      checkKey(key, term);
      boolean mustExist = exists.group("not").isEmpty();
      Predicate<Map<String, String>> hasKey = labels -> labels.containsKey(key);
      return mustExist ? hasKey : hasKey.negate();
    }
    Pattern syntax = term.endsWith(")") ? IN : COMPARISON;
    Matcher parts = syntax.matcher(term);
    check(
        parts.matches(),
        term,
        "use key, !key, key=value, key!=value, key>1, key<1, key in (a,b) or key notin (a,b)");
    String key = parts.group("key");
    checkKey(key, term);
    String operand = parts.group("operand");
    ImmutableSet<String> values = ImmutableSet.copyOf(VALUES.split(operand));
    for (String value : values) {
      check(value.isEmpty() || NAME.matcher(value).matches(), term, "a value has " + NAME_RULE);
    }
    Predicate<Map<String, String>> hasValue = labels -> values.contains(labels.get(key));
    return switch (parts.group("operator")) {
      case "<" -> compareNumber(key, /* isLessThan= */ true, parseLimit(operand, term));
      case ">" -> compareNumber(key, /* isLessThan= */ false, parseLimit(operand, term));
      case "!=", "notin" -> hasValue.negate();
      default -> hasValue; // The operator is "=", "==" or "in".
    };
  }

  private static long parseLimit(String operand, String term) {
    Long limit = Longs.tryParse(operand);
    if (limit == null) {
      throw invalidSelector(term, "< and > need a whole number");
    }
    return limit;
  }

  /** Returns the test for {@code <} or {@code >}. It fails if the label is missing or no number. */
  private static Predicate<Map<String, String>> compareNumber(
      String key, boolean isLessThan, long limit) {
    return labels -> {
      Long number = Longs.tryParse(labels.getOrDefault(key, ""));
      if (number == null) {
        return false;
      }
      return isLessThan ? number < limit : number > limit;
    };
  }

  private static void checkKey(String key, String term) {
    int slash = key.indexOf('/');
    boolean hasValidPrefix = slash < 0 || isValidPrefix(key.substring(0, slash));
    String name = key.substring(slash + 1);
    check(
        hasValidPrefix && NAME.matcher(name).matches(),
        term,
        "a key has " + NAME_RULE + ", after an optional lower-case domain and a slash");
  }

  private static boolean isValidPrefix(String prefix) {
    return prefix.length() <= MAX_PREFIX_LENGTH
        && Splitter.on('.').splitToList(prefix).stream().allMatch(DNS_LABEL.asMatchPredicate());
  }

  private static void check(boolean isValid, String term, String advice) {
    if (!isValid) {
      throw invalidSelector(term, advice);
    }
  }

  private static IllegalArgumentException invalidSelector(String term, String advice) {
    return new IllegalArgumentException("cannot parse the selector \"" + term + "\"; " + advice);
  }
}

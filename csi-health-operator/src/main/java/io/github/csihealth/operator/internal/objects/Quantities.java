package io.github.csihealth.operator.internal.objects;

import static java.util.Objects.requireNonNull;

import java.math.BigDecimal;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares Kubernetes quantities, such as {@code 500Gi}, {@code 1.5T} and {@code 1e9}. */
public final class Quantities {
  /** A number with an optional exponent, followed by an optional binary or decimal suffix. */
  private static final Pattern QUANTITY =
      Pattern.compile(
          "(?<number>\\+?(\\d+(\\.\\d*)?|\\.\\d+)([eE][-+]?\\d{1,3})?)"
              + "((?<binary>[KMGTPE]i)|(?<decimal>[mkMGTPE]))?");

  private static final Map<String, Integer> POWER_OF_TWO_BY_SUFFIX =
      Map.of("Ki", 10, "Mi", 20, "Gi", 30, "Ti", 40, "Pi", 50, "Ei", 60);
  private static final Map<String, Integer> POWER_OF_TEN_BY_SUFFIX =
      Map.of("m", -3, "k", 3, "M", 6, "G", 9, "T", 12, "P", 15, "E", 18);

  /**
   * Longer texts are not parsed, because tenants can write them in annotations, and converting a
   * number takes quadratic time.
   */
  private static final int MAX_LENGTH = 1000;

  private Quantities() {}

  /** Whether the first quantity is less than the second; false if either cannot be parsed. */
  public static boolean isLess(String first, String second) {
    Optional<BigDecimal> left = parse(first);
    Optional<BigDecimal> right = parse(second);
    return left.isPresent() && right.isPresent() && left.get().compareTo(right.get()) < 0;
  }

  private static Optional<BigDecimal> parse(String text) {
    Matcher quantity = QUANTITY.matcher(text);
    if (text.length() > MAX_LENGTH || !quantity.matches()) {
      return Optional.empty();
    }
    var number = new BigDecimal(quantity.group("number"));
    if (quantity.group("binary") != null) {
      int power = requireNonNull(POWER_OF_TWO_BY_SUFFIX.get(quantity.group("binary")));
      return Optional.of(number.multiply(BigDecimal.valueOf(2).pow(power)));
    }
    if (quantity.group("decimal") != null) {
      int power = requireNonNull(POWER_OF_TEN_BY_SUFFIX.get(quantity.group("decimal")));
      return Optional.of(number.scaleByPowerOfTen(power));
    }
    return Optional.of(number);
  }
}

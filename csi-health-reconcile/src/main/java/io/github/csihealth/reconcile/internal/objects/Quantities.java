package io.github.csihealth.reconcile.internal.objects;

import java.math.BigDecimal;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Compares Kubernetes quantities, such as {@code 500Gi}, {@code 1.5T} and {@code 1e9}. */
public final class Quantities {
  private static final Pattern QUANTITY =
      Pattern.compile(
          "(?<number>\\+?(\\d+(\\.\\d*)?|\\.\\d+)([eE][-+]?\\d{1,3})?)((?<binary>[KMGTPE])i|(?<decimal>[mkMGTPE]))?");

  /** Tenants write quantities in annotations, and converting a number takes quadratic time. */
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
      int power = "KMGTPE".indexOf(quantity.group("binary")) + 1;
      return Optional.of(number.multiply(BigDecimal.valueOf(1024).pow(power)));
    }
    if (quantity.group("decimal") != null) {
      int power = "m kMGTPE".indexOf(quantity.group("decimal")) - 1;
      return Optional.of(number.scaleByPowerOfTen(3 * power));
    }
    return Optional.of(number);
  }
}

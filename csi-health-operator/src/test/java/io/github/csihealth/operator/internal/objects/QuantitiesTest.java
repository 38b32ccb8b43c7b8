package io.github.csihealth.operator.internal.objects;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Timeout.ThreadMode.SEPARATE_THREAD;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link Quantities#isLess} is false if either text is no quantity. */
class QuantitiesTest {

  @ParameterizedTest
  @CsvSource({"1G, 1Gi", "1., 1.5", ".5Ki, 513", "999m, +1", "1e3, 1.1k"})
  void theFirstIsLess(String first, String second) {
    assertThat(Quantities.isLess(first, second)).isTrue();
    assertThat(Quantities.isLess(second, first)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "1Ki, 1024",
    "1Mi, 1024Ki",
    "1Gi, 1024Mi",
    "1Ti, 1024Gi",
    "1Pi, 1024Ti",
    "1Ei, 1024Pi",
    "1000m, 1",
    "1k, 1000",
    "1M, 1e6",
    "1G, 1E9",
    "1T, 1e+12",
    "1P, 1e15",
    "1E, 1e18"
  })
  void equalQuantitiesAreNotLess(String first, String second) {
    assertThat(Quantities.isLess(first, second)).isFalse();
    assertThat(Quantities.isLess(second, first)).isFalse();
  }

  @Test
  void aQuantityHasAtMost1000Characters() {
    assertThat(Quantities.isLess("1", "9".repeat(1000))).isTrue();
    assertThat(Quantities.isLess("1", "9".repeat(1001))).isFalse();
  }

  /** A parser that needs quadratic time would exceed the timeout. */
  @Test
  @Timeout(value = 2, unit = MINUTES, threadMode = SEPARATE_THREAD)
  void aLongTextIsNoQuantity() {
    assertThat(Quantities.isLess("1", "9".repeat(3_000_000) + "x")).isFalse();
  }
}

package io.github.csihealth.examples.monitor.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class GoFlagsTest {

  @ParameterizedTest
  @CsvSource({
    "15s, PT15S",
    "1m30s, PT1M30S",
    "1.5h, PT1H30M",
    ".5s, PT0.5S",
    "300ms, PT0.3S",
    "1h2m3.5s, PT1H2M3.5S",
    "2us, PT0.000002S",
    "2\u00b5s, PT0.000002S",
    "2\u03bcs, PT0.000002S",
    "7ns, PT0.000000007S"
  })
  void durationsAreReadAsInGo(String text, Duration duration) {
    assertThat(GoFlags.toDuration(text)).isEqualTo(duration);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "0", "0s", "15", "s", "-5s", "5 s", "5s ", "1d", "s5", "5sx", "1..5s"})
  void invalidDurationsAreRejected(String text) {
    assertThatThrownBy(() -> GoFlags.toDuration(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("'" + text + "'");
  }

  @ParameterizedTest
  @CsvSource({"0, PT0S", "0s, PT0S", "5, PT5S", "1m30s, PT1M30S"})
  void aRequestTimeoutMayBeZeroOrLackAUnit(String text, Duration expected) {
    assertThat(GoFlags.toRequestTimeout(text).value()).isEqualTo(expected);
  }

  @Test
  void booleansAreReadAsInGo() {
    assertThat(Stream.of("1", "t", "T", "true", "TRUE", "True").map(GoFlags::toBoolean))
        .containsOnly(true);
    assertThat(Stream.of("0", "f", "F", "false", "FALSE", "False").map(GoFlags::toBoolean))
        .containsOnly(false);
    assertThatThrownBy(() -> GoFlags.toBoolean("yes"))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("'yes'");
  }

  @ParameterizedTest
  @CsvSource({
    "-timeout, --timeout",
    "-timeout=5s, --timeout=5s",
    "--timeout, --timeout",
    "-v, -v",
    "-v=4, -v=4",
    "-5s, -5s"
  })
  void oneDashIsAsGoodAsTwo(String argument, String expected) {
    assertThat(GoFlags.withTwoDashes(argument)).isEqualTo(expected);
  }
}

package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeChecksTest {

  @ParameterizedTest
  @CsvSource({"PT30S, PT5S", "PT21S, PT5S", "PT19S, PT4.75S"})
  void aNewFaultIsRecheckedAfterFiveSecondsOrAQuarterOfTheInterval(
      Duration interval, Duration wait) {
    assertThat(VolumeChecks.waitTimeFor(interval)).isEqualTo(wait);
  }
}

package io.github.csihealth.examples.monitor.controller;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteRateTest {

  @Test
  void aBurstGoesAtOnceAndTheRestAtTheRate() {
    var rate = new WriteRate(5, 3);
    long now = System.nanoTime();
    for (int i = 0; i < 3; i++) {
      assertThat(rate.reserve(now)).isNotPositive();
    }
    assertThat(rate.reserve(now)).isEqualTo(MILLISECONDS.toNanos(200));
    assertThat(rate.reserve(now)).isEqualTo(MILLISECONDS.toNanos(400));
  }

  @Test
  void theRatesOfGoProgramsHaveADefaultAndMayHaveNoLimit() {
    var usual = WriteRate.ofGoClient(0, 0);
    var unlimited = WriteRate.ofGoClient(-1, 1);
    long now = System.nanoTime();
    for (int i = 0; i < 10; i++) {
      assertThat(usual.reserve(now)).isNotPositive();
    }
    assertThat(usual.reserve(now)).isEqualTo(MILLISECONDS.toNanos(200));
    for (int i = 0; i < 1000; i++) {
      assertThat(unlimited.reserve(now)).isNotPositive();
    }
  }
}

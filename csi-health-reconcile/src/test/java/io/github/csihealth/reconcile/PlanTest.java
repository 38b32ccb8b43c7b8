package io.github.csihealth.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PlanTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  @Test
  void aPlanWaitsForever() {
    var plan = new Plan(Optional.empty(), Optional.of(FOREVER), Optional.empty(), Plan.Reason.BUSY);
    assertThat(plan.sendInline(write -> new ApiAnswer(500, Map.of(), "")).lookAgain())
        .contains(FOREVER);
  }
}

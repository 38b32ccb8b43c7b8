package io.github.csihealth.examples.monitor.status.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.MountReasons;
import org.junit.jupiter.api.Test;

class NextStepsTest {
  @Test
  void eachReasonOfTheMountChecksHasAdvice() {
    assertThat(MountReasons.all())
        .allSatisfy(reason -> assertThat(NextSteps.of(reason)).isNotEmpty());
  }
}

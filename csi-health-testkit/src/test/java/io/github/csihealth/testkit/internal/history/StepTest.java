package io.github.csihealth.testkit.internal.history;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import org.junit.jupiter.api.Test;

class StepTest {
  private final VolumeHealthCondition slow = new VolumeHealthCondition(DEGRADED, "Slow", "");

  @Test
  void theMildestAndWorstConditionsDoNotDependOnTheOrderOfTheReport() {
    var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
    var step = new Step(Step.Kind.API_OUTAGE, "a", VolumeHealthReport.of(slow, offline).faults());

    assertThat(step.mildestCondition()).isEqualTo(slow);
    assertThat(step.worstCondition()).isEqualTo(offline);
  }

  @Test
  void theTwoConditionsDifferEvenIfTheirStatusIsTheSame() {
    var rebuilding = new VolumeHealthCondition(DEGRADED, "Rebuilding", "");
    var step = new Step(Step.Kind.API_OUTAGE, "a", List.of(rebuilding, slow));

    assertThat(step.mildestCondition()).isEqualTo(rebuilding);
    assertThat(step.worstCondition()).isEqualTo(slow);
  }
}

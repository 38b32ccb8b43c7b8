package io.github.csihealth.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.HealthSchema;
import org.junit.jupiter.api.Test;

class HistoryGeneratorTest {
  @Test
  void theConditionsHaveEachDefaultStatus() {
    assertThat(HistoryGenerator.CONDITIONS)
        .extracting(VolumeHealthCondition::status)
        .hasSameElementsAs(HealthSchema.defaultStatuses());
  }
}

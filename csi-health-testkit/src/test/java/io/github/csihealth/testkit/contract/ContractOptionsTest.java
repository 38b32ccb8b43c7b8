package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.internal.HealthSchema;
import org.junit.jupiter.api.Test;

class ContractOptionsTest {
  @Test
  void theConditionsHaveEachDefaultStatus() {
    assertThat(new ContractOptions().conditions)
        .extracting(VolumeHealthCondition::status)
        .hasSameElementsAs(HealthSchema.defaultStatuses());
  }
}

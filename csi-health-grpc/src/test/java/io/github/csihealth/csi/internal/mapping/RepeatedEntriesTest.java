package io.github.csihealth.csi.internal.mapping;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import org.junit.jupiter.api.Test;

class RepeatedEntriesTest {
  /** Without its repeated entries, the message would have none, which means healthy. */
  @Test
  void repeatedEntriesAreNotSkippedIfNoOtherFollows() {
    var lost = VolumeHealthReport.of(new VolumeHealthCondition(DATA_LOSS, "Lost", ""));
    var onlyRepeated =
        RepeatedEntries.prepend(
            /* repeated= */ HealthMapping.toMessage("v1", lost),
            /* current= */ VolumeHealth.getDefaultInstance());
    assertThat(RepeatedEntries.skip(onlyRepeated)).isEqualTo(onlyRepeated);
  }
}

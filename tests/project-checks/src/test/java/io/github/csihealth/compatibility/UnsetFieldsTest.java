package io.github.csihealth.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What null means in the few places of the model where it stands for something unset. */
class UnsetFieldsTest {

  @Test
  void anUnsetVolumeModeIsFilesystem() {
    assertThat(new PersistentVolume("a", "", "", "", false, Set.of(), null).volumeMode())
        .isEqualTo(VolumeMode.FILESYSTEM);
  }

  @Test
  void aFirstReportHasNoEarlierOne() {
    assertThat(VolumeHealthReport.UNKNOWN.after(null)).isEqualTo(VolumeHealthReport.UNKNOWN);
    assertThat(StorageHealthReport.UNKNOWN.after(null)).isEqualTo(StorageHealthReport.UNKNOWN);
  }

  @Test
  void unsetLabelsAreNoLabels() {
    assertThat(LabelSelector.parse("!app").matches(null)).isTrue();
    assertThat(LabelSelector.parse("app").matches(null)).isFalse();
  }
}

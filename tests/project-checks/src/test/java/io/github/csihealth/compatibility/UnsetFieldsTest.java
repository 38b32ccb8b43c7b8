package io.github.csihealth.compatibility;

import static io.github.csihealth.compatibility.ShopObjects.volume;
import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Released programs pass null for a field that their client left unset, or for a key that a map
 * lacks. That must keep working.
 */
class UnsetFieldsTest {

  @Test
  void anUnsetFieldIsAsWhenItIsParsed() {
    String object = "{\"kind\": \"%s\", \"metadata\": {\"name\": \"a\"}}";
    assertThat(new Claim(null, "a", null, null, null, false, ABSENT, List.of()))
        .isEqualTo(Claim.parse(object.formatted("PersistentVolumeClaim")));
    assertThat(new PersistentVolume("a", null, null, null, false, Set.of(), null))
        .isEqualTo(PersistentVolume.parse(object.formatted("PersistentVolume")));
    assertThat(new Pod(null, "a", null, Map.of(), List.of(), null, List.of()))
        .isEqualTo(new Pod("", "a", "", Map.of(), List.of(), "", List.of()));
    assertThat(new Pod.Volume("a", null, false, null))
        .isEqualTo(new Pod.Volume("a", "", false, ""));
  }

  @Test
  void aVolumeIsNotBoundToAMissingPvc() {
    PersistentVolume volume = PersistentVolume.parse(volume("uid-1"));
    assertThat(volume.isBoundTo(null)).isFalse();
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

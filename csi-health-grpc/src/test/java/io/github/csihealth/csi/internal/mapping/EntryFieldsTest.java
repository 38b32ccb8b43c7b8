package io.github.csihealth.csi.internal.mapping;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthStatusType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EntryFieldsTest {
  private static VolumeHealthStatusType statusOf(VolumeHealthErrorType type) {
    return EntryFields.statusOf(VolumeHealthEntry.newBuilder().setStatus(type).build());
  }

  @ParameterizedTest
  @EnumSource
  void eachStatusOfTheModelIsMappedInBothDirections(VolumeHealthStatusType status) {
    assertThat(statusOf(EntryFields.toErrorType(status))).isEqualTo(status);
  }

  @ParameterizedTest
  @EnumSource(names = "UNRECOGNIZED", mode = EnumSource.Mode.EXCLUDE)
  void eachStatusOfCsiIsMappedInBothDirections(VolumeHealthErrorType type) {
    assertThat(EntryFields.toErrorType(statusOf(type))).isEqualTo(type);
  }
}

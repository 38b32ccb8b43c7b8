package io.github.csihealth.model;

import static io.github.csihealth.model.AccessMode.READ_WRITE_MANY;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static io.github.csihealth.model.VolumeMode.BLOCK;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link VolumeHealthCondition} and {@link StorageHealthCondition}. */
class HealthConditionTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final StorageHealthCondition BUSY =
      new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "m", READ_WRITE_MANY, BLOCK, TIME);

  @Test
  void volumeConditionsThatDifferInOneFieldAreNotEqual() {
    var slow = new VolumeHealthCondition(DEGRADED, "Slow", "m");
    assertThat(
            List.of(
                new VolumeHealthCondition(DATA_LOSS, "Slow", "m"),
                slow.with("Full", "m"),
                slow.with("Slow", ""),
                BUSY))
        .noneMatch(slow::equals)
        .noneMatch(other -> other.hashCode() == slow.hashCode());
  }

  @Test
  void storageConditionsThatDifferInOneFieldAreNotEqual() {
    assertThat(
            List.of(
                new StorageHealthCondition(
                    STORAGE_UNREACHABLE, "Busy", "m", READ_WRITE_MANY, BLOCK, TIME),
                BUSY.with("Slow", "m"),
                BUSY.with("Busy", ""),
                new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "m", null, BLOCK, TIME),
                new StorageHealthCondition(
                    STORAGE_DEGRADED, "Busy", "m", READ_WRITE_MANY, null, TIME),
                BUSY.since(null),
                VolumeHealthCondition.abnormal("m")))
        .noneMatch(BUSY::equals)
        .noneMatch(other -> other.hashCode() == BUSY.hashCode());
  }

  @Test
  void differentUnrecognizedStatusesDifferAndHaveDifferentKeys() {
    assertThat(volume(UNKNOWN, "Frozen"))
        .isNotEqualTo(volume(UNKNOWN, "Molten"))
        .isNotEqualTo(volume(UNKNOWN, ""))
        .isLessThan(volume(UNKNOWN, "Molten"));
    var unknown = StorageHealthStatusType.UNKNOWN;
    assertThat(storage(unknown, "Frozen"))
        .isNotEqualTo(storage(unknown, "Molten"))
        .isNotEqualTo(storage(unknown, ""))
        .isLessThan(storage(unknown, "Molten"));
  }

  @Test
  void onlyAnUnrecognizedStatusKeepsItsOwnText() {
    assertThat(volume(DEGRADED, "Frozen").statusText()).isEqualTo("Degraded");
    assertThat(volume(UNKNOWN, "Frozen").statusText()).isEqualTo("Frozen");
    assertThat(volume(UNKNOWN, "").statusText()).isEqualTo("Unknown");
    var unknown = StorageHealthStatusType.UNKNOWN;
    assertThat(storage(STORAGE_DEGRADED, "Frozen").statusText()).isEqualTo("StorageDegraded");
    assertThat(storage(unknown, "Frozen").statusText()).isEqualTo("Frozen");
    assertThat(storage(unknown, "").statusText()).isEqualTo("StorageHealthUnknown");
  }

  @Test
  void aStorageConditionHasWholeSeconds() {
    assertThat(BUSY.since(TIME.plusMillis(1999)).lastTransitionTime())
        .isEqualTo(TIME.plusSeconds(1));
  }

  @Test
  void aStorageConditionPrintsItsModesAndMessage() {
    assertThat(BUSY)
        .hasToString("StorageDegraded/Busy accessMode=ReadWriteMany volumeMode=Block: m");
    assertThat(storage(STORAGE_DEGRADED, "")).hasToString("StorageDegraded/R");
  }

  @Test
  void eachStorageStatusHasASeverityForVolumes() {
    assertThat(Stream.of(STORAGE_UNREACHABLE, STORAGE_DEGRADED, StorageHealthStatusType.UNKNOWN))
        .map(StorageHealthStatusType::severity)
        .containsExactly(INACCESSIBLE, DEGRADED, UNKNOWN);
  }

  /** The volume is Block, ReadWriteOnce and ReadOnlyMany. An empty mode stands for all. */
  @ParameterizedTest
  @CsvSource({
    // access mode, volume mode, may affect
    "               ,           , true",
    "READ_WRITE_ONCE,           , true",
    "READ_ONLY_MANY , BLOCK     , true",
    "               , BLOCK     , true",
    "UNKNOWN        , UNKNOWN   , true",
    "READ_WRITE_MANY,           , false",
    "READ_WRITE_MANY, BLOCK     , false",
    "READ_WRITE_MANY, UNKNOWN   , false",
    "               , FILESYSTEM, false",
    "READ_WRITE_ONCE, FILESYSTEM, false",
    "UNKNOWN        , FILESYSTEM, false"
  })
  void aConditionMayAffectAVolumeIfBothModesMatchWhateverItsStatus(
      AccessMode accessMode, VolumeMode volumeMode, boolean mayAffect) {
    var accessModes = Set.of(AccessMode.READ_WRITE_ONCE, AccessMode.READ_ONLY_MANY);
    var volume =
        new PersistentVolume("pv", "disk", "v1", "", /* isBound= */ false, accessModes, BLOCK);
    for (StorageHealthStatusType status : StorageHealthStatusType.values()) {
      var condition = new StorageHealthCondition(status, "R", "", accessMode, volumeMode, null);
      assertThat(condition.mayAffect(volume)).isEqualTo(mayAffect);
    }
  }

  /** The kubelet can publish both single-node modes as CSI's SINGLE_NODE_WRITER. */
  @ParameterizedTest
  @CsvSource({
    // mode of the condition, mode of the volume, may affect
    "READ_WRITE_ONCE    , READ_WRITE_ONCE_POD, true",
    "READ_WRITE_ONCE    , READ_ONLY_MANY     , false",
    "READ_WRITE_ONCE    , READ_WRITE_MANY    , false",
    "READ_WRITE_ONCE_POD, READ_WRITE_ONCE_POD, true",
    "READ_WRITE_ONCE_POD, READ_WRITE_ONCE    , false",
    "READ_ONLY_MANY     , READ_WRITE_ONCE_POD, false",
    "READ_WRITE_MANY    , READ_WRITE_ONCE_POD, false"
  })
  void aConditionForReadWriteOnceAlsoAffectsReadWriteOncePod(
      AccessMode ofCondition, AccessMode ofVolume, boolean mayAffect) {
    var volume =
        new PersistentVolume("pv", "disk", "v1", "", /* isBound= */ false, Set.of(ofVolume), BLOCK);
    var condition = new StorageHealthCondition(STORAGE_DEGRADED, "R", "", ofCondition, null, null);
    assertThat(condition.mayAffect(volume)).isEqualTo(mayAffect);
  }

  private static VolumeHealthCondition volume(VolumeHealthStatusType status, String statusText) {
    return new VolumeHealthCondition(status, "R", "", statusText);
  }

  private static StorageHealthCondition storage(StorageHealthStatusType status, String statusText) {
    return new StorageHealthCondition(status, "R", "", null, null, null, statusText);
  }
}

package io.github.csihealth.csi.internal.poll;

import static com.google.common.collect.Iterables.getOnlyElement;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import java.lang.reflect.RecordComponent;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * {@link ListedHealth} compares an entry with the earlier report field by field. If it ignored a
 * field, a change of that field alone would never be reported.
 */
class ListedHealthTest {

  private static final VolumeHealthEntry ENTRY =
      VolumeHealthEntry.newBuilder()
          .setStatus(VolumeHealthErrorType.DEGRADED)
          .setReason("DiskSlow")
          .setMessage("10 ms")
          .build();

  /** For each field of a condition, an entry that differs from {@link #ENTRY} in that field. */
  private static final Map<String, VolumeHealthEntry> CHANGED_ENTRIES =
      Map.of(
          "status", ENTRY.toBuilder().setStatus(VolumeHealthErrorType.INACCESSIBLE).build(),
          "reason", ENTRY.toBuilder().setReason("ReplicaDown").build(),
          "message", ENTRY.toBuilder().setMessage("20 ms").build(),
          // ListedHealth compares only known conditions, whose statusText follows from the status.
          "statusText", ENTRY.toBuilder().setStatus(VolumeHealthErrorType.DATA_LOSS).build());

  private final ListedHealth listed = new ListedHealth();

  static Stream<RecordComponent> fieldsOfACondition() {
    return Stream.of(VolumeHealthCondition.class.getRecordComponents());
  }

  @ParameterizedTest
  @MethodSource("fieldsOfACondition")
  void aChangeOfAnyFieldIsReported(RecordComponent field) throws ReflectiveOperationException {
    String name = field.getName();
    assertThat(CHANGED_ENTRIES.keySet())
        .withFailMessage(
            "VolumeHealthCondition has the new field %s. Compare it in ListedHealth, and add an"
                + " entry to CHANGED_ENTRIES that differs only in that field",
            name)
        .contains(name);

    Object before = field.getAccessor().invoke(list(ENTRY));
    Object after = field.getAccessor().invoke(list(requireNonNull(CHANGED_ENTRIES.get(name))));

    assertThat(after).as("the %s after a list that changes it", name).isNotEqualTo(before);
  }

  /** Completes a list of one volume with this entry, and returns the reported condition. */
  private VolumeHealthCondition list(VolumeHealthEntry entry) {
    listed.startList();
    listed.add(VolumeHealth.newBuilder().setVolumeId("v1").addHealthStatuses(entry).build());
    return getOnlyElement(getOnlyElement(listed.completeList().values()).faults());
  }
}

package io.github.csihealth.testkit.conformance;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.util.Optional;

/**
 * A {@code VolumeCondition} of CSI v1.12 exactly as sent. It keeps its message even if it is
 * normal.
 */
record LegacyCondition(boolean abnormal, String message) {

  // The field number of volume_condition in its parent messages.
  private static final int VOLUME_CONDITION = 2;

  // The field numbers within VolumeCondition.
  private static final int ABNORMAL = 1;
  private static final int MESSAGE = 2;

  /**
   * Reads the condition of a {@code VolumeStatus} or {@code NodeGetVolumeStatsResponse}. It is
   * among the unknown fields, because the generated classes of CSI v1.13 no longer have it.
   *
   * @return empty if the condition is missing or malformed
   */
  static Optional<LegacyCondition> readFrom(Message parent) {
    var occurrences = parent.getUnknownFields().getField(VOLUME_CONDITION).getLengthDelimitedList();
    if (occurrences.isEmpty()) {
      return Optional.empty();
    }
    // Read as protobuf does: the occurrences of a message are merged, and the last scalar wins.
    UnknownFieldSet fields;
    try {
      fields = UnknownFieldSet.parseFrom(ByteString.copyFrom(occurrences));
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
    long abnormal = Iterables.getLast(fields.getField(ABNORMAL).getVarintList(), 0L);
    ByteString message =
        Iterables.getLast(fields.getField(MESSAGE).getLengthDelimitedList(), ByteString.EMPTY);
    if (!message.isValidUtf8()) {
      return Optional.empty();
    }
    return Optional.of(new LegacyCondition(abnormal != 0, message.toStringUtf8()));
  }
}

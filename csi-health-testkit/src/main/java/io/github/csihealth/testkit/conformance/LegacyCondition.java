package io.github.csihealth.testkit.conformance;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import java.util.Optional;

/**
 * A {@code VolumeCondition} of CSI v1.12 exactly as sent, including the message of a normal one.
 */
record LegacyCondition(boolean abnormal, String message) {

  private static final int VOLUME_CONDITION = 2;
  private static final int ABNORMAL = 1;
  private static final int MESSAGE = 2;

  /**
   * Reads the unknown field of a {@code VolumeStatus} or {@code NodeGetVolumeStatsResponse}.
   *
   * @return empty if the condition is missing or malformed
   */
  static Optional<LegacyCondition> in(Message parent) {
    var parts = parent.getUnknownFields().getField(VOLUME_CONDITION).getLengthDelimitedList();
    UnknownFieldSet fields;
    try {
      fields = UnknownFieldSet.parseFrom(ByteString.copyFrom(parts));
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
    long abnormal = Iterables.getLast(fields.getField(ABNORMAL).getVarintList(), 0L);
    ByteString message =
        Iterables.getLast(fields.getField(MESSAGE).getLengthDelimitedList(), ByteString.EMPTY);
    return parts.isEmpty() || !message.isValidUtf8()
        ? Optional.empty()
        : Optional.of(new LegacyCondition(abnormal != 0, message.toStringUtf8()));
  }
}

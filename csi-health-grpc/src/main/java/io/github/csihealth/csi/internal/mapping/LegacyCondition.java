package io.github.csihealth.csi.internal.mapping;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import java.util.List;
import java.util.Optional;

/**
 * Reads and writes the {@code VolumeCondition} that drivers reported before CSI v1.13. It has no
 * generated class, so it is among the unknown fields of a message.
 */
public final class LegacyCondition {

  /**
   * The field number of the condition in {@code VolumeStatus} and {@code
   * NodeGetVolumeStatsResponse}.
   */
  private static final int VOLUME_CONDITION = 2;

  private static final int ABNORMAL = 1;
  private static final int MESSAGE = 2;

  private LegacyCondition() {}

  /** Returns the fields to merge into the unknown fields of the enclosing message. */
  public static UnknownFieldSet write(VolumeHealth health) {
    boolean isAbnormal = health.getHealthStatusesCount() > 0;
    var condition =
        UnknownFieldSet.newBuilder()
            .mergeVarintField(ABNORMAL, isAbnormal ? 1 : 0)
            .mergeLengthDelimitedField(MESSAGE, EntryFields.shortMessage(fullMessage(health)));
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(VOLUME_CONDITION, condition.build().toByteString())
        .build();
  }

  /** Returns the condition's message before truncation: the texts of all entries, joined. */
  public static String fullMessage(VolumeHealth health) {
    if (health.getHealthStatusesCount() == 0) {
      return "healthy";
    }
    return health.getHealthStatusesList().stream()
        .map(entry ->
            entry.getReason() + (entry.getMessage().isEmpty() ? "" : ": " + entry.getMessage()))
        .collect(joining("; "));
  }

  /**
   * Reads a volume's health from the {@code VolumeCondition} in a {@code VolumeStatus} or {@code
   * NodeGetVolumeStatsResponse} (field 2 of both). Returns empty if the condition is absent or
   * malformed.
   */
  public static Optional<VolumeHealth> read(String volumeId, Message volumeStatus) {
    List<ByteString> parts =
        volumeStatus.getUnknownFields().getField(VOLUME_CONDITION).getLengthDelimitedList();
    var condition = UnknownFieldSet.newBuilder();
    try {
      for (ByteString part : parts) {
        condition.mergeFrom(part);
      }
    } catch (InvalidProtocolBufferException e) {
      return Optional.empty();
    }
    UnknownFieldSet fields = condition.build();
    List<Long> abnormal = fields.getField(ABNORMAL).getVarintList();
    // Protobuf omits a bool that is false. A field with another wire type is malformed.
    if (parts.isEmpty() || (abnormal.isEmpty() && fields.hasField(ABNORMAL))) {
      return Optional.empty();
    }
    var health = VolumeHealth.newBuilder().setVolumeId(volumeId);
    if (Iterables.getLast(abnormal, 0L) != 0) {
      List<ByteString> message = fields.getField(MESSAGE).getLengthDelimitedList();
      var said =
          VolumeHealthCondition.abnormal(
              Iterables.getLast(message, ByteString.EMPTY).toStringUtf8());
      health
          .addHealthStatusesBuilder()
          .setStatus(EntryFields.toErrorType(said.status()))
          .setReason(said.reason())
          .setMessage(said.message());
    }
    return Optional.of(health.build());
  }
}

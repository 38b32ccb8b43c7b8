package io.github.csihealth.csi;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import csi.v1.Csi;
import csi.v1.Csi.ListVolumesResponse.Entry;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Builds the responses of a driver. "Legacy" ones are those from before CSI v1.13. They are built
 * with the classes in {@link Csi}, which are generated from CSI v1.5.
 */
final class CsiMessages {
  /** The status of a marker entry, such as that of a failed check. */
  static final int NO_STATUS = 0;

  /** The number of a status that a later version of CSI might add. */
  static final int FUTURE_STATUS = 99;

  private CsiMessages() {}

  static VolumeHealth healthy(String volume) {
    return VolumeHealth.newBuilder().setVolumeId(volume).build();
  }

  static VolumeHealth health(String volume, VolumeHealthEntry... entries) {
    return VolumeHealth.newBuilder()
        .setVolumeId(volume)
        .addAllHealthStatuses(List.of(entries))
        .build();
  }

  static VolumeHealthEntry entry(int status, String reason, String message) {
    return VolumeHealthEntry.newBuilder()
        .setStatusValue(status)
        .setReason(reason)
        .setMessage(message)
        .build();
  }

  static VolumeHealth degraded(String volume, String reason) {
    return health(volume, entry(DEGRADED_VALUE, reason, ""));
  }

  static ControllerListVolumeHealthResponse page(String nextToken, VolumeHealth... entries) {
    return ControllerListVolumeHealthResponse.newBuilder()
        .setNextToken(nextToken)
        .addAllEntries(List.of(entries))
        .build();
  }

  static ControllerListVolumeHealthResponse lastPage(VolumeHealth... entries) {
    return page(/* nextToken= */ "", entries);
  }

  /** Returns an entry of a legacy list that does not say whether its volume is healthy. */
  static Entry withoutCondition(String id) {
    return Entry.newBuilder().setVolume(Csi.Volume.newBuilder().setVolumeId(id)).build();
  }

  static Entry legacyHealthy(String id) {
    return withCondition(id, Csi.VolumeCondition.newBuilder());
  }

  static Entry legacyAbnormal(String id, String message) {
    return withCondition(
        id, Csi.VolumeCondition.newBuilder().setAbnormal(true).setMessage(message));
  }

  private static Entry withCondition(String id, Csi.VolumeCondition.Builder condition) {
    return withoutCondition(id).toBuilder()
        .setStatus(Csi.ListVolumesResponse.VolumeStatus.newBuilder().setVolumeCondition(condition))
        .build();
  }

  static ListVolumesResponse lastLegacyPage(Entry... entries) {
    return legacyPage(/* nextToken= */ "", entries);
  }

  /**
   * Builds a page with the classes of CSI v1.5, and parses it with the current ones, as a poller
   * does. Those have no field for the condition, and keep it as an unknown field.
   */
  static ListVolumesResponse legacyPage(String nextToken, Entry... entries) {
    return parse(
        ListVolumesResponse.parser(),
        Csi.ListVolumesResponse.newBuilder()
            .setNextToken(nextToken)
            .addAllEntries(List.of(entries))
            .build()
            .toByteString());
  }

  /** Converts a list entry to a ControllerGetVolume response, which has the same wire format. */
  static ControllerGetVolumeResponse legacyResponse(Entry volume) {
    return parse(ControllerGetVolumeResponse.parser(), volume.toByteString());
  }

  static <T> T parse(Parser<T> parser, ByteString message) {
    try {
      return parser.parseFrom(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ControllerGetVolumeHealthResponse response(VolumeHealth health) {
    return ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(health).build();
  }

  /** Ends a call with a response, or fails it if the outcome is a {@link Status}. */
  @SuppressWarnings("unchecked")
  static <T> void endCall(Object outcome, StreamObserver<T> observer) {
    if (outcome instanceof Status status) {
      observer.onError(status.asRuntimeException());
    } else {
      observer.onNext((T) outcome);
      observer.onCompleted();
    }
  }
}

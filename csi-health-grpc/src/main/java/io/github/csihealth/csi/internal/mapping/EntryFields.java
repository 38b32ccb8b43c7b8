package io.github.csihealth.csi.internal.mapping;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/** Converts the status, reason and message of a condition to and from their form in CSI. */
public final class EntryFields {

  /** The size limit of a CSI string. */
  public static final int MAX_STRING_BYTES = 128;

  private EntryFields() {}

  public static VolumeHealthStatusType statusOf(VolumeHealthEntry entry) {
    return switch (entry.getStatusValue()) {
      case VolumeHealthErrorType.DATA_LOSS_VALUE -> VolumeHealthStatusType.DATA_LOSS;
      case VolumeHealthErrorType.INACCESSIBLE_VALUE -> VolumeHealthStatusType.INACCESSIBLE;
      case VolumeHealthErrorType.DEGRADED_VALUE -> VolumeHealthStatusType.DEGRADED;
      default -> VolumeHealthStatusType.UNKNOWN;
    };
  }

  public static VolumeHealthErrorType toErrorType(VolumeHealthStatusType status) {
    return switch (status) {
      case DATA_LOSS -> VolumeHealthErrorType.DATA_LOSS;
      case INACCESSIBLE -> VolumeHealthErrorType.INACCESSIBLE;
      case DEGRADED -> VolumeHealthErrorType.DEGRADED;
      case UNKNOWN -> VolumeHealthErrorType.UNKNOWN_VOLUME_HEALTH_TYPE;
    };
  }

  /**
   * Returns the {@code statusText} that a condition keeps if its status is unrecognized. It is
   * empty for 0, which has no meaning in CSI, and so reads as a failed check. Beside a fault, CSI
   * wants such an entry ignored, so there it keeps its number like any unrecognized status.
   */
  public static String statusText(int number, boolean isBesideFault) {
    return number == 0 && !isBesideFault ? "" : Integer.toString(number);
  }

  /** Returns whether a text fits into a CSI string without truncation. */
  public static boolean fits(String text) {
    return text.getBytes(UTF_8).length <= MAX_STRING_BYTES;
  }

  /**
   * Returns the reason if it fits into a CSI string. A longer one is truncated and ends with its
   * hash, so that distinct reasons stay distinct.
   */
  public static String shortReason(String reason) {
    if (reason.length() <= MAX_STRING_BYTES) {
      return reason;
    }
    String hash = Hashing.sha256().hashString(reason, UTF_8).toString().substring(0, 8);
    return reason.substring(0, MAX_STRING_BYTES - 9) + "_" + hash;
  }

  /** Truncates a message to the size of a CSI string, between two code points. */
  public static ByteString shortMessage(String message) {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_STRING_BYTES);
    UTF_8.newEncoder().encode(CharBuffer.wrap(message), bytes, true);
    return ByteString.copyFrom(bytes.flip());
  }
}

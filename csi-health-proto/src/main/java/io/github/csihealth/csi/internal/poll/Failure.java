package io.github.csihealth.csi.internal.poll;

import com.google.common.base.Strings;
import io.grpc.Status;

/** What a failed call says about the driver. */
enum Failure {

  /** It does not answer, or not in time. */
  NO_ANSWER,

  /** It wants fewer calls. */
  BUSY,

  /** The answer does not fit into a message. */
  TOO_LARGE,

  /** It does not have this call. */
  NOT_IMPLEMENTED,

  /** It does not find the volume. */
  NOT_FOUND,

  /** Nothing: the call alone failed. */
  OTHER;

  static Failure of(Status status) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED, UNAVAILABLE -> NO_ANSWER;
      case RESOURCE_EXHAUSTED ->
          isTooLarge(Strings.nullToEmpty(status.getDescription())) ? TOO_LARGE : BUSY;
      case UNIMPLEMENTED -> NOT_IMPLEMENTED;
      case NOT_FOUND -> NOT_FOUND;
      default -> OTHER;
    };
  }

  /** The code is the same as for a driver that is busy, so only the texts of gRPC tell. */
  private static boolean isTooLarge(String description) {
    return description.contains("larger than max") // grpc-go and C++
        || description.contains("message exceeds maximum size") // grpc-java, when it receives
        || description.startsWith("message too large"); // grpc-java, when it sends
  }
}

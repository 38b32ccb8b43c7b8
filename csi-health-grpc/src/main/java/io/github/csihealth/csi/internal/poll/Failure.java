package io.github.csihealth.csi.internal.poll;

import com.google.common.base.Strings;
import io.grpc.Status;

/** Classifies the gRPC status of a failed call to the driver. */
enum Failure {

  /** The driver did not respond before the deadline. */
  TIMED_OUT,

  /** The driver or its backend is unreachable. */
  UNAVAILABLE,

  /** The secrets are not valid. */
  UNAUTHENTICATED,

  /** The driver is throttling calls. */
  THROTTLED,

  /** The response exceeds gRPC's maximum message size. */
  TOO_LARGE,

  /** The driver does not implement the RPC. */
  NOT_IMPLEMENTED,

  /** The driver did not find the volume. */
  NOT_FOUND,

  /** Any other error. */
  OTHER;

  static Failure of(Status status) {
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> TIMED_OUT;
      case UNAVAILABLE -> UNAVAILABLE;
      case UNAUTHENTICATED -> UNAUTHENTICATED;
      case RESOURCE_EXHAUSTED ->
          isTooLarge(Strings.nullToEmpty(status.getDescription())) ? TOO_LARGE : THROTTLED;
      case UNIMPLEMENTED -> NOT_IMPLEMENTED;
      case NOT_FOUND -> NOT_FOUND;
      default -> OTHER;
    };
  }

  /**
   * Returns whether a {@code RESOURCE_EXHAUSTED} status is about the message size. A throttling
   * driver returns the same code, so only gRPC's description distinguishes the two.
   */
  private static boolean isTooLarge(String description) {
    return description.contains("larger than max") // grpc-go and C++
        || description.contains("message exceeds maximum size") // grpc-java, when it receives
        || description.startsWith("message too large"); // grpc-java, when it sends
  }
}

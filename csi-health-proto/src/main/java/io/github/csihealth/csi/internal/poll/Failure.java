package io.github.csihealth.csi.internal.poll;

import com.google.common.base.Strings;
import io.grpc.Status;

/** Classifies the gRPC status of a failed call to the driver. */
enum Failure {

  /** The driver is unreachable, or did not respond before the deadline. */
  NO_ANSWER,

  /** The driver is throttling calls. */
  BUSY,

  /** The response exceeds gRPC's maximum message size. */
  TOO_LARGE,

  /** The driver does not implement the RPC. */
  NOT_IMPLEMENTED,

  /** The driver did not find the volume. */
  NOT_FOUND,

  /** Any other error. */
  OTHER;

  /** Whether more such calls would take long, or add to the load that has caused the failure. */
  boolean isOverload() {
    return this == NO_ANSWER || this == BUSY;
  }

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

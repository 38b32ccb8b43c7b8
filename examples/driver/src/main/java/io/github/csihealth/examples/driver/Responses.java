package io.github.csihealth.examples.driver;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.Callable;

/** Sends the responses of unary RPCs. */
final class Responses {

  private Responses() {}

  /** Runs the work and responds with its result, or with the gRPC status for its exception. */
  static <R> void respond(StreamObserver<R> observer, Callable<R> work) {
    R response;
    try {
      response = work.call();
    } catch (Exception e) {
      observer.onError(statusOf(e).asRuntimeException());
      return;
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  /**
   * Returns the status for an exception. gRPC sends only its code and description, which Kubernetes
   * shows in Events, so the description must never have a secret.
   */
  private static Status statusOf(Exception error) {
    if (error instanceof StatusRuntimeException failure) {
      return failure.getStatus();
    }
    if (error instanceof IllegalArgumentException) {
      return Status.INVALID_ARGUMENT.withDescription(error.getMessage());
    }
    if (error instanceof IOException) {
      // The message is safe to send: it holds only paths and the output of the mount command, to
      // which this driver passes no secret.
      return Status.UNKNOWN.withDescription(error.toString());
    }
    // Send only the class of an unexpected exception, because its message could quote the request.
    return Status.UNKNOWN.withDescription(error.getClass().getName());
  }
}

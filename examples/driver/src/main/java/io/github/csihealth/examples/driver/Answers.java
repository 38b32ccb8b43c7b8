package io.github.csihealth.examples.driver;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Callable;

/** Sends the responses of unary RPCs. */
final class Answers {

  private Answers() {}

  /** Runs the work and responds with its result, or with the gRPC status for its exception. */
  static <A> void answer(StreamObserver<A> observer, Callable<A> work) {
    A answer;
    try {
      answer = work.call();
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
      return;
    } catch (Exception e) {
      observer.onError(Status.fromThrowable(e).asRuntimeException());
      return;
    }
    observer.onNext(answer);
    observer.onCompleted();
  }
}

package io.github.csihealth.testkit.driver;

import io.grpc.stub.StreamObserver;
import java.io.InputStream;

/**
 * The ways to end one RPC: with a response, with an error, or by dropping the connection.
 *
 * @param response takes the raw bytes of the response, which need not be a valid message
 * @param dropConnection closes the connection on which the RPC has arrived
 */
record Reply(StreamObserver<InputStream> response, Runnable dropConnection) {

  void send(InputStream message) {
    response.onNext(message);
    response.onCompleted();
  }

  void fail(Throwable failure) {
    response.onError(failure);
  }
}

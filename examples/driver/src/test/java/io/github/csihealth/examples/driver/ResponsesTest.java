package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class ResponsesTest {

  @Test
  void anIoErrorIsDescribed() {
    assertThat(statusFor(new AccessDeniedException("/volumes/1")).getDescription())
        .contains("AccessDeniedException", "/volumes/1");
  }

  @Test
  void theMessageOfAnUnexpectedExceptionIsNotSent() {
    assertThat(statusFor(new IllegalStateException("password: sesame")).getDescription())
        .isEqualTo("java.lang.IllegalStateException");
  }

  @Test
  void aStatusIsKept() {
    Status status = Status.NOT_FOUND.withDescription("there is no volume 1");
    assertThat(statusFor(status.asRuntimeException())).isSameAs(status);
  }

  @Test
  void causesMayFormALoop() {
    var outer = new IOException("outer");
    outer.initCause(new IOException("inner", outer));
    assertThat(statusFor(outer).getDescription()).contains("outer");
  }

  private static Status statusFor(Exception error) {
    var status = new AtomicReference<Status>();
    Responses.respond(
        new StreamObserver<String>() {
          @Override
          public void onNext(String response) {}

          @Override
          public void onError(Throwable sent) {
            status.set(Status.fromThrowable(sent));
          }

          @Override
          public void onCompleted() {}
        },
        () -> {
          throw error;
        });
    return status.get();
  }
}

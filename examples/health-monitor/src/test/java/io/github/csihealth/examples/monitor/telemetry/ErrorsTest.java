package io.github.csihealth.examples.monitor.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import okhttp3.internal.http2.ErrorCode;
import okhttp3.internal.http2.StreamResetException;
import org.junit.jupiter.api.Test;

class ErrorsTest {

  @Test
  void aLostConnectionIsNotCalledAProtocolError() {
    var error = new IOException(new StreamResetException(ErrorCode.PROTOCOL_ERROR));
    assertThat(Errors.describe(error))
        .isEqualTo("the connection was lost, or the API server reset the request");
  }
}

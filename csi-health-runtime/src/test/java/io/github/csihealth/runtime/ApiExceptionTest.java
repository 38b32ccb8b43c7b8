package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import okhttp3.internal.http2.ErrorCode;
import okhttp3.internal.http2.StreamResetException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiExceptionTest {

  @Test
  void aLostConnectionIsNotCalledAProtocolError() {
    var error = new IOException(new StreamResetException(ErrorCode.PROTOCOL_ERROR));
    assertThat(ApiException.of(error))
        .hasMessage("the connection was lost, or the API server reset the request");
  }

  @Test
  void waitingFixesARefusedConnectionButNoCertificate() {
    assertThat(ApiException.of(new ConnectException()).isRetryable()).isTrue();
    assertThat(ApiException.of(new SSLHandshakeException("unknown_ca")).isRetryable()).isFalse();
  }

  @Test
  void anErrorInAWatchHasItsRetryAfterInTheBody() {
    var status = new ApiAnswer(429, Map.of(), "{\"details\": {\"retryAfterSeconds\": 3}}");
    assertThat(ApiException.of(status).retryAfter()).hasSeconds(3);
  }

  @ParameterizedTest
  @CsvSource({"3599, 3599", "3601, 3600"})
  void aRetryAfterInTheBodyIsHonoredUpToAnHour(int requested, int honored) {
    String body = "{\"details\": {\"retryAfterSeconds\": " + requested + "}}";

    assertThat(ApiException.of(new ApiAnswer(429, Map.of(), body)).retryAfter())
        .hasSeconds(honored);
  }

  @Test
  void causesMayFormALoop() {
    var outer = new IOException("outer");
    outer.initCause(new IOException("inner", outer));
    assertThat(ApiException.of(outer).isRetryable()).isTrue();
  }

  @Test
  void aResponseWithoutAStatusCodeIsRetried() {
    assertThat(ApiException.of(new ApiAnswer(0, Map.of(), "")).isRetryable()).isTrue();
  }
}

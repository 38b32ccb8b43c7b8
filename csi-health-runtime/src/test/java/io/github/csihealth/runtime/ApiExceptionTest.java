package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLHandshakeException;
import okhttp3.internal.http2.ErrorCode;
import okhttp3.internal.http2.StreamResetException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApiExceptionTest {

  @Test
  void aLostConnectionIsNotCalledAProtocolError() {
    var error = new IOException(new StreamResetException(ErrorCode.PROTOCOL_ERROR));
    assertThat(ApiException.of(error))
        .hasMessage("the connection was lost, or the API server reset the request");
  }

  @Test
  void aRefusedConnectionIsRetryableButARejectedCertificateIsNot() {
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

  @ParameterizedTest
  @CsvSource({
    // status, isRetryable
    "302, false", "400, false", "401, false", "403, false", "404, false", "428, false",
    "429, true", "499, false", "500, true", "501, true", "503, true", "504, true"
  })
  void onlyThrottlingAndServerErrorsAreRetryable(int status, boolean isRetryable) {
    assertThat(ApiException.of(new ApiAnswer(status, Map.of(), "")).isRetryable())
        .isEqualTo(isRetryable);
  }

  @ParameterizedTest
  @ValueSource(strings = {"<html>", "  <!DOCTYPE html>", "\r\n\t<h1>Forbidden</h1>"})
  void aBodyThatBeginsWithATagIsAWebPage(String body) {
    ApiException error = ApiException.of(new ApiAnswer(403, Map.of(), body));

    assertThat(error.isWebPage()).isTrue();
    assertThat(error.forRequest("GET", "/api").isWebPage()).isTrue();
    assertThat(ApiException.of(new IOException(error)).isWebPage()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{}", "denied for <user>", "{\"message\": \"1 <a@example.com>\"}"})
  void anyOtherBodyIsNoWebPage(String body) {
    assertThat(ApiException.of(new ApiAnswer(403, Map.of(), body)).isWebPage()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "no route",
        "404 page not found",
        "\"api\" is unknown",
        "[1] no route",
        "\"no route\"",
        "[\"no route\"]"
      })
  void aBodyThatIsNoJsonObjectIsTheMessage(String body) {
    assertThat(ApiException.of(new ApiAnswer(404, Map.of(), body))).hasMessage("404 " + body);
  }

  @Test
  void anErrorWithoutAResponseIsNoWebPage() {
    assertThat(ApiException.of(new IOException("502 <html>")).isWebPage()).isFalse();
  }

  @Test
  void theMessageNamesTheRequestOnceAndWithoutItsQuery() {
    ApiException error =
        ApiException.of(new ApiAnswer(500, Map.of(), "{\"message\": \"down\"}"))
            .forRequest("GET", "/api/v1/pods?continue=token")
            .forRequest("GET", "/other");
    assertThat(error)
        .hasMessage("500 down [GET /api/v1/pods]")
        .hasToString(ApiException.class.getName() + ": 500 down [GET /api/v1/pods]");
  }

  @Test
  void theRetryAfterHeaderSurvivesAWebPageAndTheNameOfTheRequest() {
    var response = new ApiAnswer(503, Map.of("Retry-After", List.of("7")), "<html>");
    assertThat(ApiException.of(response).forRequest("GET", "/api").retryAfter()).hasSeconds(7);
  }
}

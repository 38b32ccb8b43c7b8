package io.github.csihealth.reconcile.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules about responses that the runtime and the operator module rely on. */
class ResponseTest {

  /** The body is written with single quotes. */
  private static Response response(int status, String body) {
    return new Response(status, Map.of(), body.replace('\'', '"'));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          200 | {'metadata': {}}                   | true
          200 | {'spec': {}}                       | true
          200 | {'metadata': 'text', 'spec': 1}    | false
          200 | {'kind': 'Status', 'metadata': {}} | false
          200 | <html>                             | false
          404 | {'metadata': {}}                   | false
          """)
  void anObjectHasMetadataOrTheNeededField(int status, String body, boolean isObject) {
    assertThat(response(status, body).objectWith("spec").isObject()).isEqualTo(isObject);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          503 | {'kind': 'Status'}  | true
          401 | {'kind': 'Status'}  | true
          403 | <html>              | true
          404 | no route            | true
          500 | {'kind': 'Status'}  | false
          404 | {'reason': 'Gone'}  | true
          403 | denied              | false
          429 | slow down           | false
          """)
  void anOutageSaysNothingAboutTheRequest(int status, String body, boolean isOutage) {
    assertThat(response(status, body).isOutage()).isEqualTo(isOutage);
  }

  @Test
  void throttlingIsAnOutageButABlockedEvictionIsNot() {
    var retryAfter = Map.of("Retry-After", List.of("1"));
    assertThat(new Response(429, retryAfter, "Too many requests").isOutage()).isTrue();
    assertThat(new Response(429, retryAfter, "{\"message\": \"wait\"}").isOutage()).isTrue();
    assertThat(new Response(429, retryAfter, "{\"kind\": \"Status\"}").isOutage()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          403 | {'message': 'no content in shop because it is being terminated'} | true
          404 | {'details': {'kind': 'namespaces'}}                              | true
          404 | {'details': {'kind': 'pods'}}                                    | false
          403 | {'details': {'kind': 'namespaces'}}                              | false
          """)
  void aDeletedNamespaceIsTerminatingOrGone(int status, String body, boolean isDeleted) {
    assertThat(response(status, body).isNamespaceDeleted()).isEqualTo(isDeleted);
  }
}

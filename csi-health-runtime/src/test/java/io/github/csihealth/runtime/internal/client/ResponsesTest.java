package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResponsesTest {

  @ParameterizedTest
  @CsvSource({
    // status, body, isForbidden
    "403, '', true",
    "403, access denied, true",
    "403, {}, true",
    "403, '{\"message\": \"user 1 <a@example.com> cannot list\"}', true",
    "403, '{\"message\": \"User \\\"system:anonymous\\\" cannot list\"}', false",
    "403, '{\"message\": \"User \\\"system:unauthenticated\\\" cannot list\"}', false",
    "403, <html>, false",
    "403, '  <!DOCTYPE html>', false",
    "403, <h1>Forbidden</h1>, false",
    "401, {}, false",
    "404, {}, false"
  })
  void onlyA403ThatIsNoWebPageAndHasAUserMeansAMissingPermission(
      int status, String body, boolean isForbidden) {
    assertThat(Responses.isForbidden(ApiException.of(new ApiAnswer(status, Map.of(), body))))
        .isEqualTo(isForbidden);
  }
}

package io.github.csihealth.runtime.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StartupRetriesTest {

  @ParameterizedTest
  @CsvSource({
    // earlierStatus, status
    "503, 401",
    "503, 404",
    "503, 302",
    "429, 403",
    "403, 403"
  })
  void aRejectionIsFinalUnlessItIsA403AfterAnOutage(int earlierStatus, int status) {
    var retries = new StartupRetries();
    var unused = retries.tryAcquireRetry(error(earlierStatus));

    assertThat(retries.tryAcquireRetry(error(status))).isFalse();
  }

  private static ApiException error(int status) {
    return ApiException.of(new ApiAnswer(status, Map.of(), ""));
  }
}

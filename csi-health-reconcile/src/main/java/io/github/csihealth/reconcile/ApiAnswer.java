package io.github.csihealth.reconcile;

import com.google.common.primitives.Ints;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * What the API server answered to a request.
 *
 * @param status the HTTP status code
 * @param headers the HTTP headers; only Retry-After is used
 */
public record ApiAnswer(int status, Map<String, List<String>> headers, String body) {
  private static final int MAX_RETRY_AFTER_SECONDS = 3600;

  public ApiAnswer {
    headers = Collections.unmodifiableMap(new HashMap<>(headers)); // Some clients have a null key.
    Objects.requireNonNull(body, "body");
  }

  /** How long the Retry-After header says to wait, at most an hour; zero if there is none. */
  public Duration retryDelay() {
    return headers.entrySet().stream()
        .filter(header -> "Retry-After".equalsIgnoreCase(header.getKey()))
        .flatMap(header -> header.getValue().stream())
        .map(Ints::tryParse)
        .filter(Objects::nonNull)
        .map(
            seconds ->
                Duration.ofSeconds(Ints.constrainToRange(seconds, 0, MAX_RETRY_AFTER_SECONDS)))
        .findFirst()
        .orElse(Duration.ZERO);
  }
}

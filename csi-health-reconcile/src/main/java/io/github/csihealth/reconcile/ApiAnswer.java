package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Longs;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An HTTP response from the API server, as a {@link PatchSender} or a {@link RequestSender} returns
 * it. Create one for error responses too, because their status code and body decide whether and
 * when a request is retried.
 *
 * @param status the HTTP status code
 * @param headers the HTTP response headers; only Retry-After is used
 * @param body the unmodified response body; empty, not null, if there is none
 */
public record ApiAnswer(
    @EmptyIfMissing int status,
    @EmptyIfMissing Map<String, List<String>> headers,
    @EmptyIfMissing String body) {
  private static final int MAX_RETRY_AFTER_SECONDS = 3600;

  public ApiAnswer {
    requireNonNull(headers, "headers");
    // Some clients have a header with a null name, which Map.copyOf would reject.
    headers = Collections.unmodifiableMap(new HashMap<>(headers));
    requireNonNull(body, "body");
  }

  /**
   * Returns the delay in the Retry-After header, capped at one hour. The result is zero if the
   * header is missing or is not a number of seconds.
   */
  public Duration retryAfter() {
    return headers.entrySet().stream()
        .filter(header -> "Retry-After".equalsIgnoreCase(header.getKey()))
        .flatMap(header -> header.getValue().stream())
        .map(Longs::tryParse)
        .filter(Objects::nonNull)
        .map(seconds -> Duration.ofSeconds(Math.clamp(seconds, 0, MAX_RETRY_AFTER_SECONDS)))
        .findFirst()
        .orElse(Duration.ZERO);
  }
}

package io.github.csihealth.reconcile;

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

  public ApiAnswer {
    headers = Collections.unmodifiableMap(new HashMap<>(headers)); // Some clients have a null key.
    Objects.requireNonNull(body, "body");
  }
}

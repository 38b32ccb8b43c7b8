package io.github.csihealth.runtime.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Comparators;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.supervision.Log;
import io.github.csihealth.runtime.internal.supervision.LoopTask;
import java.io.InputStream;
import java.net.URLEncoder;
import java.time.Duration;

/**
 * Sends the list and watch requests of a {@link ListWatcher}. It has no mutable state of its own.
 */
final class ResourceRequests {
  private static final int MAX_THROTTLED_ATTEMPTS = 10;
  private static final Duration MAX_THROTTLED_WAIT = Duration.ofMinutes(1);

  /**
   * What to request, and how long to wait.
   *
   * @param collectionPath the API path of the resource, without a query
   * @param labelSelector empty for any labels
   * @param fieldSelector empty for any field values
   * @param firstRetry the shortest pause before a throttled request is retried
   * @param idleLimit how long a read may wait for data
   */
  record Options(
      String collectionPath,
      String labelSelector,
      String fieldSelector,
      Duration firstRetry,
      Duration idleLimit) {

    /** Returns the name of the resource, such as {@code pods}. */
    String resource() {
      return collectionPath.substring(collectionPath.lastIndexOf('/') + 1);
    }
  }

  private final ApiCaller api;
  private final Options options;
  private final String pathWithSelectors;
  private final WatchState watchState;
  private final LoopTask task;
  private final Log log;

  ResourceRequests(ApiCaller api, Options options, WatchState watchState, LoopTask task, Log log) {
    this.api = api;
    this.options = options;
    this.watchState = watchState;
    this.task = task;
    this.log = log;
    pathWithSelectors =
        options.collectionPath()
            + "?"
            + parameterWithAmpersand("labelSelector", options.labelSelector())
            + parameterWithAmpersand("fieldSelector", options.fieldSelector());
  }

  /** Returns {@code name=value&} for a query, or an empty string if the value is empty. */
  static String parameterWithAmpersand(String name, String value) {
    return value.isEmpty() ? "" : name + "=" + URLEncoder.encode(value, UTF_8) + "&";
  }

  /** Returns the start of each request's path, to which a query can be appended. */
  String pathWithSelectors() {
    return pathWithSelectors;
  }

  Duration idleLimit() {
    return options.idleLimit();
  }

  /**
   * Sends a request, and retries it while the API server throttles it. Retrying here keeps a
   * throttled page from restarting its whole list. The usual idle limit applies, with or without
   * pings.
   */
  InputStream get(String query) throws ApiException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return open(query, /* pingedIdleLimit= */ options.idleLimit());
      } catch (ApiException e) {
        Duration retryAfter = e.retryAfter();
        if (!isThrottled(e)
            || attempt == MAX_THROTTLED_ATTEMPTS
            || retryAfter.compareTo(MAX_THROTTLED_WAIT) > 0) {
          throw e;
        }
        log.warnThrottled(
            "throttling " + pathWithSelectors,
            "the API server throttles requests for %s; retrying: %s"
                .formatted(options.resource(), e.getMessage()));
        Thread.sleep(Comparators.max(options.firstRetry(), retryAfter));
      }
    }
  }

  /**
   * Sends a request once.
   *
   * @param pingedIdleLimit how long a read may wait for data if the client pings the connection.
   *     Such a client detects a dead connection by itself, so a watch may be silent for longer than
   *     the usual idle limit
   */
  IdleLimitedStream open(String query, Duration pingedIdleLimit)
      throws ApiException, InterruptedException {
    // MAX_THROTTLED_WAIT covers the pause that get() makes if this request is throttled.
    task.expectProgressWithin(options.idleLimit().plus(MAX_THROTTLED_WAIT));
    try {
      return api.stream(pathWithSelectors + query, options.idleLimit(), pingedIdleLimit);
    } catch (ApiException e) {
      watchState.recordRefusal(); // Any request that fails to open counts, even without a response.
      throw e;
    }
  }

  /** Whether the error is a 429, or is retryable and has a Retry-After delay. */
  boolean isThrottled(ApiException error) {
    return error.status() == 429 || (error.isRetryable() && !error.retryAfter().isZero());
  }

  /**
   * Returns the error as an {@code ApiException} that names the request with this query. An {@code
   * ApiException} that already names a request is returned as it is.
   */
  ApiException toApiException(Throwable error, String query) {
    return ApiException.of(error).forRequest("GET", pathWithSelectors + query);
  }
}

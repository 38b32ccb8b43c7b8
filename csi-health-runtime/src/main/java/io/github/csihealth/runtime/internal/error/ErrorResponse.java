package io.github.csihealth.runtime.internal.error;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.runtime.internal.supervision.Log;
import java.time.Duration;

/**
 * What an error response of the API server, or of a gateway, says.
 *
 * @param message the message of the Kubernetes {@code Status} in the body, or the start of a body
 *     that is not a JSON object
 * @param retryAfter how long the server asks to wait; zero if it does not
 */
public record ErrorResponse(int status, String message, Duration retryAfter) {
  /** How many characters of a body that is not a JSON object serve as its message. */
  private static final int MAX_BODY_IN_MESSAGE = 200;

  /** The same limit as {@link ApiAnswer#retryAfter} has for the header. */
  private static final int MAX_RETRY_AFTER_SECONDS = 3600;

  public static ErrorResponse parse(ApiAnswer response) {
    Duration retryAfter = response.retryAfter();
    JsonNode body = Response.parse(response.body());
    if (!body.isObject()) {
      String start = Ascii.truncate(response.body(), MAX_BODY_IN_MESSAGE, "...");
      return new ErrorResponse(response.status(), start, retryAfter);
    }
    // Fall back to the delay in the body, because an error in a watch has no headers.
    if (retryAfter.isZero()) {
      int seconds = body.at("/details/retryAfterSeconds").asInt();
      retryAfter = Duration.ofSeconds(Math.clamp(seconds, 0, MAX_RETRY_AFTER_SECONDS));
    }
    return new ErrorResponse(response.status(), body.path("message").asText(), retryAfter);
  }

  /** Whether the message has any printable text. */
  public boolean hasMessage() {
    return !Log.oneLine(message).isEmpty();
  }

  /** Whether the message is HTML, which only a gateway or proxy sends. */
  public boolean isWebPage() {
    return Response.isHtml(Log.oneLine(message));
  }
}

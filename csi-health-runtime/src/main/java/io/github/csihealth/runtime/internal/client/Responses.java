package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;
import com.google.common.primitives.Ints;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Interprets responses, and distinguishes the API server's own from those of a gateway or proxy,
 * which can have any status code. {@link ResourceReader} checks lists and watches while it parses
 * them.
 */
public final class Responses {
  /** How many characters of a body that is not JSON serve as its message. */
  private static final int MAX_BODY_IN_MESSAGE = 200;

  /** The same limit as {@link ApiAnswer#retryDelay} has for the header. */
  private static final int MAX_RETRY_AFTER_SECONDS = 3600;

  /** Matches the start of an HTML tag, after any spaces, control characters and line separators. */
  private static final Pattern MARKUP = Pattern.compile("[ \\p{Cc}\\p{Zl}\\p{Zp}]*<");

  private Responses() {}

  /**
   * Returns the object in a successful response.
   *
   * @param kind the kind of the object, for the message
   * @param neededField the field that the caller reads. An object with this field is accepted even
   *     without metadata, which a mock server may omit
   * @throws ApiException with a retryable error, if the body is anything else
   */
  public static ObjectNode objectIn(ApiAnswer response, String kind, String neededField)
      throws ApiException {
    if (parse(response) instanceof ObjectNode object && isResource(object, neededField)) {
      return object;
    }
    // The body is not quoted, because it may be a part of a Secret.
    throw ApiException.of(
        new IOException("the response is not a " + kind + ", so it may be a gateway's"));
  }

  /** Whether this is a Kubernetes object, other than the {@code Status} that describes an error. */
  private static boolean isResource(JsonNode object, String neededField) {
    boolean hasContent = object.path("metadata").isObject() || object.path(neededField).isObject();
    return hasContent && !object.path("kind").asText().equals("Status");
  }

  /** Whether the response is a 404 that names this object, which a gateway's 404 does not. */
  public static boolean isNotFound(ApiAnswer response, String name) {
    return response.status() == 404 && parse(response).at("/details/name").asText().equals(name);
  }

  /** Returns the message of an error response, or the start of its body if that is not JSON. */
  public static String messageIn(ApiAnswer response) {
    try {
      return Json.MAPPER.readTree(response.body()).path("message").asText();
    } catch (JsonProcessingException e) {
      return Ascii.truncate(response.body(), MAX_BODY_IN_MESSAGE, "...");
    }
  }

  /** Returns how long the API server asks to wait; zero if it does not. */
  public static Duration retryAfterIn(ApiAnswer response) {
    Duration fromHeader = response.retryDelay();
    if (!fromHeader.isZero()) {
      return fromHeader;
    }
    // Fall back to the delay in the body, because an error in a watch has no headers.
    int seconds = parse(response).at("/details/retryAfterSeconds").asInt();
    return Duration.ofSeconds(Ints.constrainToRange(seconds, 0, MAX_RETRY_AFTER_SECONDS));
  }

  /**
   * Whether the response is HTML, which only a gateway or proxy sends. The result is false for a
   * negative status code, whatever the body. That is not valid HTTP, but {@link ApiAnswer} takes
   * any number from a custom client.
   */
  public static boolean isWebPage(ApiAnswer response) {
    return response.status() >= 0 && MARKUP.matcher(messageIn(response)).lookingAt();
  }

  /** Whether the API server itself has denied a permission. */
  public static boolean isForbidden(ApiException error) {
    return error.status() == 403 && !error.isWebPage() && !error.isUnauthenticated();
  }

  /** Whether the error has no HTTP status code, as after a timeout or a failed connection. */
  public static boolean hasNoStatus(ApiException error) {
    return error.status() == 0;
  }

  /** Returns the body, or a missing node if it is not JSON. */
  private static JsonNode parse(ApiAnswer response) {
    try {
      return Json.MAPPER.readTree(response.body());
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }
}

package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;

/**
 * Distinguishes the API server's own responses from those of a gateway or proxy, which can have any
 * status code. {@link ResourceReader} checks lists and watches while it parses them.
 */
public final class Responses {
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

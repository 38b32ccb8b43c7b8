package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Tells the API server's own responses from those of a gateway or proxy, which can have any status
 * code. {@link ResourceReader} checks lists and watches while it parses them.
 */
public final class Responses {
  private static final ObjectMapper JSON = KubernetesJson.newMapper();
  private static final Pattern STATUS_AND_MARKUP = Pattern.compile("\\d+ +<");

  private Responses() {}

  /**
   * Returns the object in a successful response.
   *
   * @param kind the kind of the object, for the message
   * @param content the field that the caller needs. A mock may send that without any metadata
   * @throws ApiException with a retryable error, if the body is anything else
   */
  public static ObjectNode objectIn(ApiAnswer response, String kind, String content)
      throws ApiException {
    if (parse(response) instanceof ObjectNode object
        && (object.path("metadata").isObject() || object.path(content).isObject())
        && !object.path("kind").asText().equals("Status")) {
      return object;
    }
    // The body is not quoted, because it may be a part of a Secret.
    throw ApiException.of(
        new IOException("the response is not a " + kind + ", so it may be a gateway's"));
  }

  /** Whether the API server says that this object does not exist. A gateway cannot name it. */
  public static boolean isNotFound(ApiAnswer response, String name) {
    return response.status() == 404 && parse(response).at("/details/name").asText().equals(name);
  }

  /** Whether the response was HTML, which only a gateway or proxy sends. */
  public static boolean isWebPage(ApiException error) {
    return STATUS_AND_MARKUP.matcher(String.valueOf(error.getMessage())).lookingAt();
  }

  /** Whether the API server itself has denied a permission. */
  public static boolean isForbidden(ApiException error) {
    return error.status() == 403 && !isWebPage(error);
  }

  private static JsonNode parse(ApiAnswer response) {
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }
}

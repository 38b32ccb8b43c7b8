package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;

/**
 * Distinguishes the API server's own responses from those of a gateway in front of it.
 *
 * <p>A gateway can respond with any status code: a 404 while it has no route, or a 200 with a login
 * page, {@code {}} or a {@code Status}. So a status code counts only with a body that fits it. The
 * SDK's {@code Informer} has its own check for the lists that it reads.
 */
public final class ApiResponses {

  private static final ObjectMapper JSON = KubernetesJson.newMapper();

  private ApiResponses() {}

  /**
   * Returns the Kubernetes object in a successful response.
   *
   * @throws IOException if the body is anything else; a retry may succeed
   */
  public static JsonNode objectIn(ApiAnswer response) throws IOException {
    JsonNode body = parse(response);
    if (!body.at("/metadata/name").isTextual()) {
      throw notFromApiServer(response);
    }
    return body;
  }

  /**
   * Returns the list in a successful response.
   *
   * @throws IOException if the body is anything else; a retry may succeed
   */
  public static JsonNode listIn(ApiAnswer response) throws IOException {
    JsonNode body = parse(response);
    if (!body.has("items")) {
      throw notFromApiServer(response);
    }
    return body;
  }

  /**
   * Whether the response proves that the object with this name does not exist. Act on any other 404
   * only if a mistake is harmless, and do not cache its result.
   */
  public static boolean provesAbsenceOf(String name, ApiAnswer response) {
    JsonNode body = parse(response);
    return response.status() == 404
        && body.path("kind").asText().equals("Status")
        && body.at("/details/name").asText().equals(name);
  }

  /** Returns the JSON of the body; a missing node if it is not JSON. */
  private static JsonNode parse(ApiAnswer response) {
    try {
      return JSON.readTree(response.body());
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  private static IOException notFromApiServer(ApiAnswer response) {
    return new IOException(
        "something other than the API server responded with " + response.status());
  }
}

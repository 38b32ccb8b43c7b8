package io.github.csihealth.runtime.internal.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;

/**
 * Applies the rules of {@link Response} for callers that work with an {@link ApiException}. {@link
 * ResourceReader} checks lists and watches while it parses them.
 */
public final class Responses {
  private Responses() {}

  /**
   * Returns the object in a successful response.
   *
   * @param kind the kind of the object, for the message
   * @param neededField the field that the caller reads; see {@link Response#objectWith}
   * @throws ApiException with a retryable error, if the body is anything else
   */
  public static ObjectNode objectIn(ApiAnswer response, String kind, String neededField)
      throws ApiException {
    if (Response.of(response).objectWith(neededField) instanceof ObjectNode object) {
      return object;
    }
    // The body is not quoted, because it may be a part of a Secret.
    throw ApiException.of(
        new IOException("the response is not a " + kind + ", so it may be a gateway's"));
  }

  /** Whether the API server itself has denied a permission. */
  public static boolean isForbidden(ApiException error) {
    return error.status() == 403 && !error.isWebPage() && !error.isUnauthenticated();
  }

  /** Whether the error has no HTTP status code, as after a timeout or a failed connection. */
  public static boolean hasNoStatus(ApiException error) {
    return error.status() == 0;
  }
}

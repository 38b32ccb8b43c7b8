package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static java.net.HttpURLConnection.HTTP_FORBIDDEN;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.ApiAnswer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends the kubelet's requests to the API server, and parses the responses. It is not thread-safe;
 * the lock of the {@link FakeKubelet} guards it.
 */
final class ApiCalls {

  /** Matches the minor versions from 38 on, such as "38", or "38+" as some distributions report. */
  private static final Pattern V1_38_OR_LATER = Pattern.compile("(3[89]|[4-9]\\d)\\+?");

  private final FakeKubelet.ApiServer server;

  /** The version of the server; null until it is known. */
  private @Nullable KubernetesVersion version;

  ApiCalls(FakeKubelet.ApiServer server) {
    this.server = server;
    // An HttpApiServer is created with the server's version, so no request for it is needed.
    if (server instanceof HttpApiServer http) {
      version = http.version();
    }
  }

  /** Returns the version of the server. The first call requests it, unless it is known. */
  KubernetesVersion getOrFetchVersion() throws ApiCallException {
    if (version == null) {
      version = fetchVersion();
    }
    return version;
  }

  /** Requests {@code /version}, and assumes v1.37 if that is forbidden or not found. */
  private KubernetesVersion fetchVersion() throws ApiCallException {
    try {
      String minor = get("/version").path("minor").asText();
      return V1_38_OR_LATER.matcher(minor).matches() ? V1_38 : V1_37;
    } catch (ApiCallException e) {
      if (e.status() == HTTP_FORBIDDEN || e.status() == HTTP_NOT_FOUND) {
        return V1_37;
      }
      throw e;
    }
  }

  JsonNode get(String path) throws ApiCallException {
    return send("GET", path, "application/json", /* body= */ "");
  }

  JsonNode create(String path, String json) throws ApiCallException {
    return send("POST", path, "application/json", json);
  }

  JsonNode patch(String path, JsonNode mergePatch) throws ApiCallException {
    return send("PATCH", path, "application/merge-patch+json", mergePatch.toString());
  }

  private JsonNode send(String method, String path, String contentType, String body)
      throws ApiCallException {
    ApiAnswer response;
    try {
      response = server.send(new FakeKubelet.Request(method, path, contentType, body));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ApiCallException.withoutResponse("the kubelet was interrupted");
    } catch (Exception e) {
      throw ApiCallException.withoutResponse("no response from the API server: " + e);
    }
    JsonNode json = JsonValues.parseOrMissing(response.body());
    boolean isSuccess = response.status() >= 200 && response.status() < 300;
    if (!isSuccess) {
      String message = json.path("message").asText(response.body());
      throw new ApiCallException(
          response.status(),
          "the API server answered %s: %s".formatted(response.status(), message));
    }
    return json;
  }
}

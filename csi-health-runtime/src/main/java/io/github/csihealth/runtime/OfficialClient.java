package io.github.csihealth.runtime;

import com.google.common.net.HttpHeaders;
import io.kubernetes.client.openapi.ApiClient;
import io.kubernetes.client.openapi.auth.ApiKeyAuth;
import java.util.Map;
import okhttp3.Request;

/**
 * Adapts the official Kubernetes Java client, version 22 or later, to {@link KubernetesApi}.
 *
 * <pre>{@code
 * KubernetesApi api = OfficialClient.api(io.kubernetes.client.util.Config.defaultClient());
 * }</pre>
 */
public final class OfficialClient {

  private OfficialClient() {}

  /**
   * Returns an API that uses the client's server, credentials, default headers and TLS settings. It
   * has its own connections, which close after a minute of inactivity.
   *
   * <p>Do not call the client's {@code setDebugging(true)}. It stalls watches, which the log then
   * reports as timeouts.
   */
  public static KubernetesApi api(ApiClient client) {
    return OkHttp.separateApi(
        client.getHttpClient(),
        client.getBasePath(),
        chain -> chain.proceed(withHeaders(client, chain.request())));
  }

  private static Request withHeaders(ApiClient client, Request request) {
    Request.Builder builder = request.newBuilder();
    client.processHeaderParams(Map.of(HttpHeaders.ACCEPT, "application/json"), builder);
    if (client.getAuthentication("BearerToken") instanceof ApiKeyAuth token
        && token.getApiKey() != null) {
      String prefix = token.getApiKeyPrefix() == null ? "" : token.getApiKeyPrefix() + " ";
      builder.header(HttpHeaders.AUTHORIZATION, prefix + token.getApiKey());
    }
    return builder.build();
  }
}

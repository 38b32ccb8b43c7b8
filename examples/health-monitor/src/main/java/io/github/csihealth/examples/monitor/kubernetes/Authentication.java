package io.github.csihealth.examples.monitor.kubernetes;

import com.google.common.base.CharMatcher;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.http.Interceptor.RequestTags;
import io.fabric8.kubernetes.client.http.StandardHttpRequest;
import io.fabric8.kubernetes.client.http.WebSocketUpgradeResponse;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.fabric8.kubernetes.client.utils.HttpClientUtils;
import io.fabric8.kubernetes.client.utils.TokenRefreshInterceptor;
import java.io.IOException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import okhttp3.ConnectionPool;
import okhttp3.Headers;
import okhttp3.Request;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/**
 * Runs fabric8's interceptors for credentials, impersonation and the user agent inside of OkHttp,
 * so that they apply to both raw and typed requests.
 */
final class Authentication implements okhttp3.Interceptor, RequestTags {

  private final Map<String, Interceptor> interceptors;
  private final URI server;
  private final ConnectionPool pool;

  Authentication(Config config, ConnectionPool pool) {
    this.pool = pool;
    server = URI.create(config.getMasterUrl());
    interceptors = interceptors(config);
    if (config.getOauthTokenProvider() instanceof Credentials credentials) {
      interceptors.put(TokenRefreshInterceptor.NAME, credentials);
    }
  }

  /** Keeps fabric8 from running them too. */
  static void removeFrom(HttpClient.Builder builder, Config config) {
    interceptors(config).keySet().forEach(name -> builder.addOrReplaceInterceptor(name, null));
  }

  private static Map<String, Interceptor> interceptors(Config config) {
    return new LinkedHashMap<>(
        HttpClientUtils.createApplicableInterceptors(config, new OkHttpClientFactory()));
  }

  /** Retries once after a 401, if the credentials may have changed. */
  @Override
  public Response intercept(Chain chain) throws IOException {
    var headers = new StandardHttpRequest.Builder().uri(server);
    HttpRequest empty = headers.build();
    interceptors.values().forEach(interceptor -> interceptor.before(headers, empty, this));
    HttpRequest sent = headers.build();
    Response response = chain.proceed(withHeaders(chain.request(), sent));
    if (response.code() != 401) {
      return response;
    }
    Response rejection = buffered(response);
    // The only public response class of fabric8.
    var status = new WebSocketUpgradeResponse(sent, response.code());
    if (!Objects.requireNonNull(interceptors.get(TokenRefreshInterceptor.NAME))
        .afterFailure(headers, status, this)
        .join()) {
      return rejection;
    }
    pool.evictAll(); // Idle connections may have the old client certificate.
    return chain.proceed(withHeaders(chain.request(), headers.build()));
  }

  /** A network interceptor. A connection keeps the client certificate that it began with. */
  static Response disconnectOn401(Chain chain) throws IOException {
    Response response = chain.proceed(chain.request());
    if (response.code() != 401) {
      return response;
    }
    Response rejection = buffered(response);
    Objects.requireNonNull(chain.connection()).socket().close();
    return rejection;
  }

  private static Response buffered(Response response) throws IOException {
    try (response) {
      return response.newBuilder().body(response.peekBody(1 << 16)).build();
    }
  }

  private static Request withHeaders(Request request, HttpRequest source) {
    Headers.Builder headers = request.headers().newBuilder();
    source.headers().forEach((name, values) -> values.forEach(value -> add(headers, name, value)));
    return request.newBuilder().headers(headers.build()).build();
  }

  /** As with kubectl, the name of a user or group can be any text without control characters. */
  private static void add(Headers.Builder headers, String name, String value) {
    if (CharMatcher.javaIsoControl().matchesAnyOf(value)) {
      throw new IllegalArgumentException("the " + name + " header has a control character");
    }
    headers.addUnsafeNonAscii(name, value);
  }

  @Override
  public <T> @Nullable T getTag(Class<T> type) {
    return null;
  }
}

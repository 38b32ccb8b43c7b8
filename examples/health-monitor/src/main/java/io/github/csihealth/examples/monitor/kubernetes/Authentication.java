package io.github.csihealth.examples.monitor.kubernetes;

import static java.net.HttpURLConnection.HTTP_UNAUTHORIZED;

import com.google.common.base.CharMatcher;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.http.BasicBuilder;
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
 * Runs fabric8's interceptors for credentials, impersonation and the user agent inside OkHttp,
 * because the monitor's requests bypass fabric8 and call OkHttp directly.
 */
final class Authentication implements okhttp3.Interceptor, RequestTags {

  /** How much of the body of a 401 is kept. */
  private static final int MAX_REJECTION_BODY_BYTES = 64 * 1024;

  private final Map<String, Interceptor> interceptors;

  /**
   * A request with only the server's URL, which fabric8's interceptors get in place of the real
   * request.
   */
  private final HttpRequest placeholderRequest;

  private final ConnectionPool pool;

  Authentication(Config config, ConnectionPool pool) {
    this.pool = pool;
    placeholderRequest = new StandardHttpRequest.Builder().uri(config.getMasterUrl()).build();
    interceptors =
        new LinkedHashMap<>(
            HttpClientUtils.createApplicableInterceptors(config, new OkHttpClientFactory()));
    if (config.getOauthTokenProvider() instanceof Credentials credentials) {
      interceptors.put(TokenRefreshInterceptor.NAME, credentials);
    }
  }

  /** Retries once after a 401, if the credentials may have changed. */
  @Override
  public Response intercept(Chain chain) throws IOException {
    var headers = new HeaderBuilder(chain.request().headers().newBuilder());
    for (Interceptor interceptor : interceptors.values()) {
      interceptor.before(headers, placeholderRequest, /* tags= */ this);
    }
    Response response = chain.proceed(headers.applyTo(chain.request()));
    if (response.code() != HTTP_UNAUTHORIZED) {
      return response;
    }
    Response rejection = bufferAndClose(response);
    boolean shouldRetry = refreshAfter401(headers);
    if (!shouldRetry) {
      return rejection;
    }
    pool.evictAll(); // Idle connections may have the old client certificate.
    return chain.proceed(headers.applyTo(chain.request()));
  }

  /**
   * Refreshes the credentials, puts them into the headers, and returns whether a retry may succeed.
   */
  private boolean refreshAfter401(HeaderBuilder headers) {
    var sentRequest = new StandardHttpRequest.Builder().uri(placeholderRequest.uri());
    headers
        .all()
        .build()
        .forEach(header -> sentRequest.header(header.getFirst(), header.getSecond()));
    // This is no WebSocket, but fabric8 has no other public class for a response.
    var response = new WebSocketUpgradeResponse(sentRequest.build(), HTTP_UNAUTHORIZED);
    Interceptor tokenRefresh =
        Objects.requireNonNull(interceptors.get(TokenRefreshInterceptor.NAME));
    return tokenRefresh.afterFailure(headers, response, /* tags= */ this).join();
  }

  /**
   * A network interceptor that closes the connection after a 401, because a connection keeps the
   * client certificate of its handshake.
   */
  static Response disconnectOn401(Chain chain) throws IOException {
    Response response = chain.proceed(chain.request());
    if (response.code() != HTTP_UNAUTHORIZED) {
      return response;
    }
    Response rejection = bufferAndClose(response);
    Objects.requireNonNull(chain.connection()).socket().close();
    return rejection;
  }

  /**
   * Returns a copy of the response with its body in memory, and closes the original to release its
   * connection.
   */
  private static Response bufferAndClose(Response response) throws IOException {
    try (response) {
      return response.newBuilder().body(response.peekBody(MAX_REJECTION_BODY_BYTES)).build();
    }
  }

  /**
   * Collects request headers. fabric8's own builder would generate a secure random ID for each
   * request.
   */
  private record HeaderBuilder(Headers.Builder all) implements BasicBuilder {
    /**
     * Adds a header. As with kubectl, a user or group name can be any text without control
     * characters.
     */
    @Override
    public BasicBuilder header(String name, String value) {
      if (CharMatcher.javaIsoControl().matchesAnyOf(value)) {
        throw new IllegalArgumentException("the " + name + " header has a control character");
      }
      all.addUnsafeNonAscii(name, value);
      return this;
    }

    @Override
    public BasicBuilder setHeader(String name, String value) {
      all.removeAll(name);
      return header(name, value);
    }

    @Override
    public BasicBuilder uri(URI uri) {
      throw new UnsupportedOperationException("these interceptors only set headers");
    }

    Request applyTo(Request request) {
      return request.newBuilder().headers(all.build()).build();
    }
  }

  /**
   * Returns null: fabric8's interceptors look up tags here, and the monitor's requests have none.
   */
  @Override
  public <T> @Nullable T getTag(Class<T> type) {
    return null;
  }
}

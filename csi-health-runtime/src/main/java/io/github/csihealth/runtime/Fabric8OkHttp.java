package io.github.csihealth.runtime;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.http.Interceptor.RequestTags;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import io.fabric8.kubernetes.client.utils.URLUtils;
import io.github.csihealth.runtime.internal.client.Timeouts;
import io.github.csihealth.runtime.internal.supervision.Causes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import okhttp3.Headers;
import okhttp3.Interceptor.Chain;
import okhttp3.Request;
import okhttp3.Response;

/**
 * Calls the OkHttp client inside of fabric8 directly. fabric8's own calls are not used, because
 * they abort a stream by closing it while another thread reads it, which can corrupt the buffer
 * pool of every OkHttp client in the JVM.
 */
final class Fabric8OkHttp {

  private Fabric8OkHttp() {}

  static KubernetesApi api(HttpClient http, String url) {
    HttpClient headerCapture =
        http.newBuilder().addOrReplaceInterceptor("dry-run", new CaptureRequest()).build();
    return OkHttp.separateApi(
        ((OkHttpClientImpl) http).getOkHttpClient(),
        url,
        chain -> send(chain, http, headerCapture, url));
  }

  /** Sends a request again if its token was rejected and there is a new one, as fabric8 does. */
  private static Response send(Chain chain, HttpClient http, HttpClient headerCapture, String url)
      throws IOException {
    Request first = withHeaders(headerCapture, chain.request());
    Response response = chain.proceed(first);
    if (response.code() != 401) {
      return response;
    }
    try {
      renewToken(http, url);
      Request second = withHeaders(headerCapture, chain.request());
      if (second.headers().equals(first.headers())) {
        return response;
      }
      response.close();
      return chain.proceed(second);
    } catch (RuntimeException e) {
      response.close();
      throw e;
    }
  }

  /**
   * Sends a request through fabric8 itself, which renews its token only when one of its own
   * requests is rejected.
   */
  private static void renewToken(HttpClient http, String url) {
    HttpRequest request = http.newHttpRequestBuilder().uri(URLUtils.join(url, "version")).build();
    try {
      http.sendAsync(request, String.class).get(Timeouts.REQUEST.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // Without a new token, the caller returns the original 401.
    }
  }

  /**
   * Adds the headers that the interceptors of fabric8 and of the user would set, such as
   * credentials and impersonation. To learn them, it starts a request on {@code headerCapture}.
   * That client's {@link CaptureRequest} interceptor throws the prepared request back, so nothing
   * is sent.
   */
  private static Request withHeaders(HttpClient headerCapture, Request request) {
    Headers.Builder headers = request.headers().newBuilder();
    try {
      HttpRequest probe = headerCapture.newHttpRequestBuilder().uri(request.url().uri()).build();
      headerCapture.sendAsync(probe, String.class).join();
    } catch (RuntimeException e) {
      if (!(Causes.rootOf(e) instanceof CapturedRequest captured)) {
        throw e;
      }
      captured
          .headers()
          .forEach((name, values) -> values.forEach(value -> headers.add(name, value)));
    }
    return request.newBuilder().headers(headers.build()).build();
  }

  private static final class CaptureRequest implements Interceptor {
    @Override
    public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
      throw new CapturedRequest(request);
    }
  }

  /** Carries a request from {@link CaptureRequest} back to {@link #withHeaders}. */
  private static final class CapturedRequest extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient HttpRequest request;

    CapturedRequest(HttpRequest request) {
      super(
          /* message= */ null,
          /* cause= */ null,
          /* enableSuppression= */ false,
          /* writableStackTrace= */ false);
      this.request = request;
    }

    Map<String, List<String>> headers() {
      return request.headers();
    }
  }
}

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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import okhttp3.Headers;
import okhttp3.Interceptor.Chain;
import okhttp3.Request;
import okhttp3.Response;

/**
 * Calls the OkHttp client inside of fabric8 directly. fabric8 aborts a stream by closing it while
 * another thread reads it, which can corrupt the buffer pool of every OkHttp client in the JVM.
 */
final class Fabric8OkHttp {

  private Fabric8OkHttp() {}

  static KubernetesApi api(HttpClient http, String url) {
    HttpClient dryRun =
        http.newBuilder().addOrReplaceInterceptor("dry-run", new StopBeforeSending()).build();
    return OkHttp.separateApi(
        ((OkHttpClientImpl) http).getOkHttpClient(), url, chain -> send(chain, http, dryRun, url));
  }

  /** Sends a request again if its token was rejected and there is a new one, as fabric8 does. */
  private static Response send(Chain chain, HttpClient http, HttpClient dryRun, String url)
      throws IOException {
    Request first = withHeaders(dryRun, chain.request());
    Response response = chain.proceed(first);
    if (response.code() != 401) {
      return response;
    }
    try {
      renewToken(http, url);
      Request second = withHeaders(dryRun, chain.request());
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

  /** The client renews its token only when one of its own requests is rejected. */
  private static void renewToken(HttpClient http, String url) {
    HttpRequest request = http.newHttpRequestBuilder().uri(URLUtils.join(url, "version")).build();
    try {
      http.sendAsync(request, String.class).get(Timeouts.REQUEST.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The caller gets the 401.
    }
  }

  /** Lets the client's interceptors add credentials and impersonation, also those of the user. */
  private static Request withHeaders(HttpClient dryRun, Request request) {
    Headers.Builder headers = request.headers().newBuilder();
    try {
      dryRun
          .sendAsync(dryRun.newHttpRequestBuilder().uri(request.url().uri()).build(), String.class)
          .join();
    } catch (RuntimeException e) {
      if (!(Causes.rootOf(e) instanceof Stopped stopped)) {
        throw e;
      }
      stopped
          .request
          .headers()
          .forEach((name, values) -> values.forEach(value -> headers.add(name, value)));
    }
    return request.newBuilder().headers(headers.build()).build();
  }

  private static final class StopBeforeSending implements Interceptor {
    @Override
    public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
      throw new Stopped(request);
    }
  }

  private static final class Stopped extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final transient HttpRequest request;

    Stopped(HttpRequest request) {
      super(null, null, false, false);
      this.request = request;
    }
  }
}

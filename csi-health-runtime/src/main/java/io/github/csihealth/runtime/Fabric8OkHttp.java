package io.github.csihealth.runtime;

import com.google.common.base.Throwables;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.http.Interceptor.RequestTags;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import okhttp3.Headers;
import okhttp3.Request;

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
        ((OkHttpClientImpl) http).getOkHttpClient(), url, request -> withHeaders(dryRun, request));
  }

  /** Lets the client's interceptors add credentials and impersonation, also those of the user. */
  private static Request withHeaders(HttpClient dryRun, Request request) {
    Headers.Builder headers = request.headers().newBuilder();
    try {
      dryRun
          .sendAsync(dryRun.newHttpRequestBuilder().uri(request.url().uri()).build(), String.class)
          .join();
    } catch (RuntimeException e) {
      if (!(Throwables.getRootCause(e) instanceof Stopped stopped)) {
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

package io.github.csihealth.runtime;

import io.github.csihealth.runtime.internal.client.ApiCaller;

/** Lets the tests of internal packages use {@link ApiCallers}, which is package-private. */
public final class TestCallers {
  private TestCallers() {}

  public static ApiCaller of(String url) {
    return of(Clients.plain(url));
  }

  public static ApiCaller of(KubernetesApi api) {
    return ApiCallers.of(api);
  }
}

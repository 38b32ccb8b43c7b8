package io.github.csihealth.runtime;

import io.github.csihealth.runtime.internal.client.ApiCaller;

/** Creates callers that no supervisor watches. */
public final class TestCallers {
  private TestCallers() {}

  public static ApiCaller of(String url) {
    return of(Clients.plain(url));
  }

  public static ApiCaller of(KubernetesApi api) {
    return new ApiCaller(api);
  }
}

package io.github.csihealth.runtime;

import io.github.csihealth.runtime.internal.client.ApiCaller;

/** Gives the tests of internal packages a client. */
public final class TestCallers {
  private TestCallers() {}

  public static ApiCaller of(String url) {
    return ApiCallers.of(Clients.plain(url));
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;

import io.github.csihealth.runtime.internal.client.ApiCaller;

/** Gives the tests of internal packages a client, and the package-private options. */
public final class TestCallers {
  private TestCallers() {}

  public static ApiCaller of(String url) {
    return of(Clients.plain(url));
  }

  public static ApiCaller of(KubernetesApi api) {
    return ApiCallers.of(api);
  }

  public static HealthMonitor.Builder neverStalling(HealthMonitor.Builder builder) {
    return builder.stallTimeout(NEVER);
  }

  /** Makes the end of a term wait until the heartbeat is withdrawn, however long that takes. */
  public static HealthMonitor.Builder awaitingWithdrawal(HealthMonitor.Builder builder) {
    return builder.withdrawalTimeout(NEVER);
  }
}

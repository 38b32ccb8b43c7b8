package io.github.csihealth.runtime;

import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.SupervisedApi;
import io.github.csihealth.runtime.internal.supervision.Supervisor;

/** Wraps a user's client for the internal packages, which cannot read an error's Retry-After. */
final class ApiCallers {

  private ApiCallers() {}

  /** Returns a caller whose requests the supervisor watches. */
  static ApiCaller supervised(KubernetesApi api, Supervisor supervisor) {
    return of(new SupervisedApi(api, supervisor));
  }

  static ApiCaller of(KubernetesApi api) {
    return new ApiCaller(api, ApiException::retryAfter);
  }
}

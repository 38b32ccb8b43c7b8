package io.github.csihealth.runtime;

/** Hands a user's client to the internal packages. */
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

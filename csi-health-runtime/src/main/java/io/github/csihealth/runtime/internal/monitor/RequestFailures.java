package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.MonitorException.Reason;
import io.github.csihealth.runtime.internal.client.Advice;
import io.github.csihealth.runtime.internal.client.ApiCaller;

/** Describes the failed requests that stop a monitor. */
final class RequestFailures {
  private RequestFailures() {}

  /**
   * Throws a failure that points to the PVC label selector, if the API server has sent a 400.
   *
   * @param error the error of a list or a watch of PVCs
   */
  static void throwIfBadClaimRequest(ApiCaller api, ApiException error) throws MonitorException {
    if (error.status() == 400 && !error.isWebPage()) {
      throw requestFailed(api, error, "check the PVC label selector");
    }
  }

  static MonitorException requestFailed(ApiCaller api, ApiException error) {
    return requestFailed(api, error, Advice.forError(error));
  }

  private static MonitorException requestFailed(ApiCaller api, ApiException error, String advice) {
    return MonitorException.of(
        Reason.REQUEST_FAILED,
        "the API server at %s cannot be used (%s)".formatted(api.server(), error.getMessage()),
        advice,
        error);
  }
}

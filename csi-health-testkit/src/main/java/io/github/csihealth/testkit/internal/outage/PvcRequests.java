package io.github.csihealth.testkit.internal.outage;

import io.github.csihealth.testkit.apiserver.ApiRequest;

/** Recognizes the API requests with which a controller reads PVCs and PVs, and stores health. */
public final class PvcRequests {
  private PvcRequests() {}

  public static boolean readsPvcsOrPvs(ApiRequest request) {
    return request.method().equals("GET") && request.resource().startsWith("persistentvolume");
  }

  static boolean writesPvcStatus(ApiRequest request) {
    return !request.method().equals("GET")
        && request.resource().equals("persistentvolumeclaims")
        && request.subresource().equals("status");
  }

  /** Whether the request is a server-side apply of a status. */
  public static boolean appliesStatus(ApiRequest request) {
    return request.subresource().equals("status") && request.contentType().contains("apply-patch");
  }
}

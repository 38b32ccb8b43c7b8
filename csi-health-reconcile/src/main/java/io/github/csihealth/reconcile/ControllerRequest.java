package io.github.csihealth.reconcile;

import io.github.csihealth.reconcile.internal.queue.RequestQueue;

/** An HTTP request that a {@link HealthController} wants sent to the API server. */
public final class ControllerRequest {
  private final RequestQueue.InFlight inFlight;

  ControllerRequest(RequestQueue.InFlight inFlight) {
    this.inFlight = inFlight;
  }

  RequestQueue.InFlight inFlight() {
    return inFlight;
  }

  /** Returns the HTTP method: GET, POST, PUT or PATCH. */
  public String method() {
    return inFlight.request().method();
  }

  /** Returns the path, with a leading slash and any query string. It is already URL-encoded. */
  public String path() {
    return inFlight.request().path();
  }

  /** Returns the value for the Content-Type header. */
  public String contentType() {
    return method().equals("PATCH") ? "application/merge-patch+json" : "application/json";
  }

  /** Returns the JSON body, to be sent unchanged. It is empty for GET. */
  public String body() {
    return inFlight.request().body();
  }

  @Override
  public String toString() {
    return method() + " " + path();
  }
}

package io.github.csihealth.reconcile;

import io.github.csihealth.reconcile.internal.queue.RequestQueue;

/**
 * An HTTP request that a {@link HealthController} or a {@link ReplacementEngine} wants sent to the
 * API server.
 */
public final class ControllerRequest {
  final RequestQueue.InFlight sent;

  ControllerRequest(RequestQueue.InFlight sent) {
    this.sent = sent;
  }

  /** GET, POST, PUT or PATCH; from a {@link ReplacementEngine} also DELETE, with a body. */
  public String method() {
    return sent.request().method();
  }

  /** The path with a leading slash, and with its query if it has one. It is already URL-encoded. */
  public String path() {
    return sent.request().path();
  }

  /** The value of the Content-Type header. */
  public String contentType() {
    return method().equals("PATCH") ? "application/merge-patch+json" : "application/json";
  }

  /** The JSON to send unchanged; empty for GET. */
  public String body() {
    return sent.request().body();
  }

  @Override
  public String toString() {
    return method() + " " + path();
  }
}

package io.github.csihealth.examples.monitor;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;

/** Takes permissions away on an in-memory API server. */
public final class Permissions {
  private Permissions() {}

  /** Rejects these requests with 403 until the server's faults are cleared. */
  public static void forbid(InMemoryApiServer server, String verb, String resource) {
    server.failNext(
        Integer.MAX_VALUE, ApiRequest.matching(verb, resource, ""), Fault.status(403, "Forbidden"));
  }
}

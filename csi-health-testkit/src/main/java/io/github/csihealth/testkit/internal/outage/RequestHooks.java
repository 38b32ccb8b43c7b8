package io.github.csihealth.testkit.internal.outage;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Lets a contract act at the moment when a request reaches the API server. */
public final class RequestHooks {
  private RequestHooks() {}

  /** Runs the action before each matching request, until the server's faults are cleared. */
  public static void runBefore(
      InMemoryApiServer server, Predicate<ApiRequest> requests, Consumer<ApiRequest> action) {
    // The server tests each request against this fault, which never fires.
    server.failNext(
        1,
        request -> {
          if (requests.test(request)) {
            action.accept(request);
          }
          return false;
        },
        Fault.cut());
  }
}

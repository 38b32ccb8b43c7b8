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
    // The server has no hooks, but it calls the predicate of a pending fault for each request. This
    // predicate never matches, so the fault stays pending, and its count and kind do not matter.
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

package io.github.csihealth.testkit.support;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Plays the crash of a controller by cutting it off from the API server. Its next eviction starts a
 * countdown of requests, in which watch requests do not count. The last request of the countdown
 * fails, and so do all later ones.
 */
final class Crash {
  /** The requests before an eviction count down from here, and never get near zero. */
  private static final int FAR_AWAY = Integer.MAX_VALUE;

  private final InMemoryApiServer server;
  private final AtomicInteger requestsLeft = new AtomicInteger(FAR_AWAY);

  Crash(InMemoryApiServer server) {
    this.server = server;
  }

  /**
   * Replaces any earlier schedule.
   *
   * @param requestsAfterEviction 0 makes the eviction itself the last request
   * @param lastHasEffect whether the server executes the last request, and only its answer is lost
   */
  void schedule(int requestsAfterEviction, boolean lastHasEffect) {
    clear();
    // The first rule fails the last request of the countdown, and the second all later ones.
    server.failNext(
        1,
        request -> countRequestAndCheckIfLast(request, requestsAfterEviction),
        lastHasEffect ? Fault.answerLost() : Fault.cut());
    server.failNext(Integer.MAX_VALUE, request -> hasHappened(), Fault.cut());
  }

  private boolean countRequestAndCheckIfLast(ApiRequest request, int requestsAfterEviction) {
    if (request.subresource().equals("eviction")) {
      // The eviction counts too. A later one does not prolong the countdown.
      requestsLeft.accumulateAndGet(1 + requestsAfterEviction, Math::min);
    }
    return !request.verb().equals("watch") && requestsLeft.decrementAndGet() == 0;
  }

  boolean hasHappened() {
    return requestsLeft.get() <= 0;
  }

  /** Cancels or ends the crash, so that all requests succeed again. */
  void clear() {
    server.clearFaults();
    requestsLeft.set(FAR_AWAY);
  }
}

package io.github.csihealth.reconcile.simulation;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Gateways;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Lets a share of the patches and Events fail, in up to three ways that follow each other at
 * random. One of them is always throttling or a lost response. It may also accept only a few Events
 * a second. It keeps a record of those requests.
 */
final class FlakyServer {
  private static final Map<String, List<String>> RETRY_AFTER = Map.of("Retry-After", List.of("1"));

  private enum Failure {
    THROTTLED(new ApiAnswer(429, RETRY_AFTER, "Too many requests, please try again later.")),
    FAILING_WEBHOOK(FakeApiServer.status(500)),
    UNAVAILABLE(Gateways.page(503)),
    BLOCKED(Gateways.page(403)),
    TIMEOUT(null),
    LOST_RESPONSE(Gateways.page(502)),
    FORBIDDEN(FakeApiServer.status(403)),
    BAD_REQUEST(FakeApiServer.status(400)),
    INVALID(new ApiAnswer(422, RETRY_AFTER, FakeApiServer.status(422).body()));

    @SuppressWarnings("ImmutableEnumChecker") // Nothing changes its headers.
    private final ApiAnswer response;

    Failure(ApiAnswer response) {
      this.response = response;
    }
  }

  /**
   * A request and its outcome.
   *
   * @param status the status code that the controller got; 0 if it got no response
   * @param isStored whether the API server has applied the request, even if its response was lost
   */
  record Attempt(ControllerRequest request, Instant time, int status, boolean isStored) {
    boolean isAboutAnEvent() {
      return request.path().contains("/events");
    }

    boolean hasFailed() {
      return status != 200 && status != 409;
    }
  }

  private final ControllerFixture fixture;
  private final SplittableRandom random;
  private final List<Failure> failures = new ArrayList<>();
  private final int failingPercent;
  private final int eventsPerSecond;
  private final List<Attempt> attempts = new ArrayList<>();

  private boolean isHealed;

  FlakyServer(ControllerFixture fixture, SplittableRandom random) {
    this.fixture = fixture;
    this.random = random;
    failures.add(pick(List.of(Failure.LOST_RESPONSE, Failure.THROTTLED)));
    if (random.nextBoolean()) {
      failures.add(pick(List.of(Failure.BAD_REQUEST, Failure.INVALID, Failure.FORBIDDEN)));
    }
    if (random.nextBoolean()) {
      failures.add(pick(List.of(Failure.values())));
    }
    failingPercent = pick(List.of(30, 50, 80, 90, 95, 100));
    eventsPerSecond = random.nextInt(3) == 0 ? random.nextInt(1, 4) : Integer.MAX_VALUE;
  }

  /** From now on, all requests succeed. */
  void heal() {
    isHealed = true;
  }

  boolean onlyThrottles() {
    return failures.stream().allMatch(Failure.THROTTLED::equals);
  }

  List<Attempt> attempts() {
    return List.copyOf(attempts);
  }

  /** Returns the response to a request, or null if there is none. */
  ApiAnswer handle(ControllerRequest request) {
    if (request.method().equals("GET") || request.path().contains(ControllerFixture.LEASES)) {
      return fixture.api.handle(request);
    }
    if (!isHealed && random.nextInt(100) < failingPercent) {
      return fail(request, pick(failures));
    }
    if (!isHealed && request.path().contains("/events") && isEventQuotaUsedUp()) {
      return fail(request, Failure.THROTTLED);
    }
    ApiAnswer response = fixture.api.handle(request);
    return record(request, response, /* isStored= */ response.status() == 200);
  }

  private boolean isEventQuotaUsedUp() {
    long second = fixture.now().getEpochSecond();
    return attempts.stream()
            .filter(each -> each.time().getEpochSecond() == second)
            .filter(each -> each.isStored() && each.isAboutAnEvent())
            .count()
        >= eventsPerSecond;
  }

  private ApiAnswer fail(ControllerRequest request, Failure failure) {
    boolean isStored =
        failure == Failure.LOST_RESPONSE && fixture.api.handle(request).status() == 200;
    return record(request, failure.response, isStored);
  }

  private ApiAnswer record(ControllerRequest request, ApiAnswer response, boolean isStored) {
    int status = response == null ? 0 : response.status();
    attempts.add(new Attempt(request, fixture.now(), status, isStored));
    return response;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public String toString() {
    return "%s for %s%%, at most %s Events a second"
        .formatted(failures, failingPercent, eventsPerSecond);
  }
}

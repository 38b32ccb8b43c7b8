package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.internal.poll.ListResult.Outcome;
import io.github.csihealth.csi.v1.ControllerGrpc.ControllerBlockingStub;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Fetches the pages of a list. */
final class ListCalls {

  static final int MAX_PAGE_SIZE = 1000;

  /** The smallest page size, at which a list can still have more than a million volumes. */
  private static final int MIN_PAGE_SIZE = MAX_PAGE_SIZE / 8;

  private static final int MAX_PAGES = 10_000;

  private final ControllerBlockingStub controller;
  private final Options options;
  private final ListedHealth listed = new ListedHealth();

  /** Halves when a page is too large for a message, and doubles again with each new list. */
  private int pageSize = MAX_PAGE_SIZE;

  ListCalls(ControllerBlockingStub controller, Options options) {
    this.controller = controller;
    this.options = options;
  }

  /**
   * Lists all volumes. If a page is too large for a message, the list restarts with smaller pages.
   * If a token expires, the list restarts once. If the list fails, the result also has the reports
   * from before its restarts.
   */
  ListResult list(HealthRpcs rpcs, Problems problems) {
    Map<String, String> secrets;
    try {
      secrets = rpcs.acceptsSecrets() ? Map.copyOf(options.listSecrets().get()) : Map.of();
    } catch (RuntimeException e) {
      problems.add("the secrets for lists", e);
      return ListResult.incomplete(ImmutableMap.of(), Outcome.FAILED);
    }
    problems.addSecretsToRedact(secrets);
    pageSize = Math.min(MAX_PAGE_SIZE, 2 * pageSize);
    return fetchWithRestarts(rpcs, secrets, problems);
  }

  private ListResult fetchWithRestarts(
      HealthRpcs rpcs, Map<String, String> secrets, Problems problems) {
    boolean hasRestartedAfterAbort = false;
    ListResult failedAttempts = ListResult.incomplete(ImmutableMap.of(), Outcome.FAILED);
    while (true) {
      Set<String> receivedTokens = new HashSet<>();
      try {
        ListResult list = fetchAllPages(rpcs, secrets, receivedTokens, problems);
        return list.isComplete() ? list : list.mergedWithFailed(failedAttempts);
      } catch (StatusRuntimeException e) {
        Status status = e.getStatus();
        Failure failure = Failure.of(status);
        ListResult attempt =
            ListResult.incomplete(listed.reportsOfCurrentList(), outcomeOf(failure));
        failedAttempts = attempt.mergedWithFailed(failedAttempts);
        if (failure == Failure.TOO_LARGE && pageSize > MIN_PAGE_SIZE) {
          pageSize /= 2;
          continue;
        }
        // CSI rejects a token with ABORTED. The request for the first page has no token.
        boolean hasTokenExpired =
            status.getCode() == Status.Code.ABORTED && !receivedTokens.isEmpty();
        if (hasTokenExpired && !hasRestartedAfterAbort) {
          hasRestartedAfterAbort = true;
          continue;
        }
        problems.add(rpcs.listName(), status);
        listed.abandonList();
        return failedAttempts;
      }
    }
  }

  /**
   * Fetches the list from its first page to its last.
   *
   * @param receivedTokens an empty set, to which each {@code next_token} is added
   * @throws StatusRuntimeException if the call for a page fails
   */
  private ListResult fetchAllPages(
      HealthRpcs rpcs, Map<String, String> secrets, Set<String> receivedTokens, Problems problems) {
    listed.startList();
    var redactor = new RedactedHealth(secrets);
    Set<String> withoutHealth = new HashSet<>();
    String token = "";
    while (true) {
      var page = fetchPage(rpcs, token, secrets, withoutHealth::add);
      for (VolumeHealth health : page.getEntriesList()) {
        if (isValidId(health.getVolumeId())) {
          listed.add(redactor.redact(health));
        }
      }
      token = page.getNextToken();
      if (token.isEmpty()) {
        withoutHealth.removeIf(id -> !isValidId(id));
        return new ListResult(listed.completeList(), withoutHealth, Outcome.COMPLETE);
      }
      boolean isRepeated = !receivedTokens.add(token);
      if (isRepeated || receivedTokens.size() >= MAX_PAGES) {
        problems.add(rpcs.listName(), "pagination does not terminate");
        ListResult failed = ListResult.incomplete(listed.reportsOfCurrentList(), Outcome.FAILED);
        listed.abandonList();
        return failed;
      }
    }
  }

  private ControllerListVolumeHealthResponse fetchPage(
      HealthRpcs rpcs, String token, Map<String, String> secrets, Consumer<String> withoutHealth) {
    if (Thread.currentThread().isInterrupted()) {
      throw Status.CANCELLED.withDescription("the poll was interrupted").asRuntimeException();
    }
    return rpcs.list(
        controller.withDeadline(options.deadline()),
        ControllerListVolumeHealthRequest.newBuilder()
            .setMaxEntries(pageSize)
            .setStartingToken(token)
            .putAllSecrets(secrets)
            .build(),
        withoutHealth);
  }

  /**
   * Returns whether an entry has a volume ID. An entry without one is ignored. Otherwise it would
   * suggest that the backend still finds volumes, and an outage would look like a mass deletion.
   */
  private static boolean isValidId(String volumeId) {
    return !volumeId.isEmpty();
  }

  private static Outcome outcomeOf(Failure failure) {
    return switch (failure) {
      case TIMED_OUT -> Outcome.TIMED_OUT;
      case THROTTLED -> Outcome.THROTTLED;
      default -> Outcome.FAILED;
    };
  }
}

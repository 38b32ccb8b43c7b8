package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.csi.v1.ControllerGrpc.ControllerBlockingStub;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
  private int pageSize = MAX_PAGE_SIZE;

  ListCalls(ControllerBlockingStub controller, Options options) {
    this.controller = controller;
    this.options = options;
  }

  enum Outcome {
    COMPLETE,
    FAILED,
    TIMED_OUT,
    THROTTLED
  }

  /**
   * The result of listing the volumes.
   *
   * @param reports the reports by volume ID; the same instance as for the last list if nothing
   *     changed
   * @param withoutHealth the volumes that a complete list includes without their health
   */
  record Result(
      ImmutableMap<String, VolumeHealthReport> reports,
      Set<String> withoutHealth,
      Outcome outcome) {
    boolean names(String volume) {
      return reports.containsKey(volume) || withoutHealth.contains(volume);
    }

    boolean namesTheSame(Result other) {
      // An unchanged list has the same map instance, for which equals returns immediately.
      return (reports.equals(other.reports) || reports.keySet().equals(other.reports.keySet()))
          && withoutHealth.equals(other.withoutHealth);
    }

    /** Returns this result, with the entries of an earlier failed list if this one failed too. */
    Result after(Result failed) {
      if (outcome == Outcome.COMPLETE) {
        return this;
      }
      var both = new LinkedHashMap<>(failed.reports);
      reports.forEach((volume, report) -> both.merge(volume, report, VolumeHealthReport::plus));
      return new Result(ImmutableMap.copyOf(both), withoutHealth, outcome);
    }

    boolean isEmpty() {
      return reports.isEmpty() && withoutHealth.isEmpty();
    }
  }

  /**
   * Lists all volumes. If a token expires, the list starts again once. If a page is too large for a
   * message, the list starts again with smaller ones.
   */
  Result list(HealthRpcs rpcs, Problems problems) {
    Map<String, String> secrets;
    try {
      secrets = rpcs.hasSecrets ? Map.copyOf(options.listSecrets().get()) : Map.of();
    } catch (RuntimeException e) {
      problems.add("the secrets for lists", e);
      return new Result(ImmutableMap.of(), Set.of(), Outcome.FAILED);
    }
    problems.hide(secrets);
    var redacted = new RedactedHealth(secrets);
    pageSize = Math.min(MAX_PAGE_SIZE, 2 * pageSize); // The last list may have reduced it.
    boolean hasExpired = false;
    while (true) {
      listed.startList();
      Set<String> withoutHealth = new HashSet<>();
      Set<String> tokens = new HashSet<>();
      String token = "";
      try {
        do {
          var page = page(rpcs, token, secrets, withoutHealth::add);
          for (VolumeHealth health : page.getEntriesList()) {
            if (namesAVolume(health.getVolumeId())) {
              listed.add(redacted.of(health));
            }
          }
          token = page.getNextToken();
          if (!token.isEmpty() && (!tokens.add(token) || tokens.size() >= MAX_PAGES)) {
            problems.add(rpcs.listName, "pagination does not terminate");
            return new Result(listed.abandon(), Set.of(), Outcome.FAILED);
          }
        } while (!token.isEmpty());
        withoutHealth.removeIf(id -> !namesAVolume(id));
        return new Result(listed.complete(), withoutHealth, Outcome.COMPLETE);
      } catch (StatusRuntimeException e) {
        Status status = e.getStatus();
        if (Failure.of(status) == Failure.TOO_LARGE && pageSize > MIN_PAGE_SIZE) {
          pageSize /= 2;
        } else if (status.getCode() == Status.Code.ABORTED && !token.isEmpty() && !hasExpired) {
          hasExpired = true;
        } else {
          problems.add(rpcs.listName, status);
          return new Result(listed.abandon(), Set.of(), outcomeOf(status));
        }
      }
    }
  }

  /**
   * Returns whether an entry counts. One without an ID must not show that the backend still finds
   * volumes, or an outage would look like the deletion of all the others.
   */
  private static boolean namesAVolume(String entryId) {
    return !entryId.isEmpty();
  }

  private static Outcome outcomeOf(Status failure) {
    if (failure.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      return Outcome.TIMED_OUT;
    }
    return Failure.of(failure) == Failure.BUSY ? Outcome.THROTTLED : Outcome.FAILED;
  }

  private ControllerListVolumeHealthResponse page(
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
}

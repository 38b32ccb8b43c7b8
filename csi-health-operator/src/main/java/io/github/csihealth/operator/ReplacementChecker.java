package io.github.csihealth.operator;

import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.internal.client.Responses;
import io.github.csihealth.runtime.internal.supervision.Log;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Gets a replacement decision from a {@link ClusterView}, and reads the fresh lists that the view
 * needs for it. The rules are all in the view. This class is thread-safe.
 */
final class ReplacementChecker {
  private final ClusterView view;
  private final ClusterReader reader;
  private final InstantSource clock;
  private final Log log;

  ReplacementChecker(ClusterView view, ClusterReader reader, InstantSource clock, Log log) {
    this.view = view;
    this.reader = reader;
    this.clock = clock;
    this.log = log;
  }

  /**
   * Reads one list after another, until the view needs no more. After a failed read or an
   * interrupt, the view lacks a list, and so its decision is not safe.
   */
  Decision decide(String namespace, String claimName, ReplacementPolicy policy) {
    ClusterSnapshot snapshot = ClusterSnapshot.EMPTY;
    while (true) {
      Instant now = clock.instant();
      Optional<Resource> needed = view.neededList(namespace, claimName, policy, snapshot, now);
      if (needed.isEmpty()) {
        return view.checkReplacement(namespace, claimName, policy, snapshot, now);
      }
      try {
        snapshot = readInto(snapshot, needed.get(), namespace);
      } catch (ApiException e) {
        Decision incomplete = view.checkReplacement(namespace, claimName, policy, snapshot, now);
        reader.logFailedList(needed.get(), e);
        return withCause(incomplete, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return view.checkReplacement(namespace, claimName, policy, snapshot, now);
      }
    }
  }

  /**
   * Returns the snapshot with one more list. If RBAC forbids listing Leases or CSINodes, the
   * snapshot records that instead, because a policy may waive their checks.
   */
  private ClusterSnapshot readInto(ClusterSnapshot snapshot, Resource resource, String namespace)
      throws ApiException, InterruptedException {
    try {
      return snapshot.with(resource, reader.list(resource, namespace));
    } catch (ApiException e) {
      boolean mayBeWaived = resource == Resource.HEARTBEATS || resource == Resource.CSI_NODES;
      if (!Responses.isForbidden(e) || !mayBeWaived) {
        throw e;
      }
      String problem = "no permission to list " + resource;
      log.warnThrottled(/* topic= */ problem, problem + ": " + e.getMessage());
      return snapshot.withForbidden(resource);
    }
  }

  /** Appends to a decision why a list could not be read. */
  private static Decision withCause(Decision incomplete, ApiException error) {
    String cause = ClusterReader.causeOf(error);
    String remedy = Responses.isForbidden(error) ? ". Grant the permission to list them" : "";
    return incomplete.withMessage(
        incomplete.message() + ", because it cannot be read: " + cause + remedy);
  }
}

package io.github.csihealth.operator;

import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.runtime.ApiException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Gets a decision about an unusable pod or PVC from a {@link ClusterView}. A watch that has stalled
 * can hide a recovery, so a safe decision stands only if the API server still has the objects that
 * it rests on. This class is thread-safe.
 */
final class ActionChecker {
  private static final Duration WAIT_FOR_WATCH = Duration.ofSeconds(1);
  private static final Duration WAIT_AFTER_ERROR = Duration.ofSeconds(5);

  /** An object that a decision rests on. The namespace is empty for a CSINode. */
  private record Evidence(Resource resource, String namespace, String name) {}

  private final ClusterView view;
  private final ClusterWatches watches;
  private final InstantSource clock;
  private final ClusterReader reader;

  ActionChecker(
      ClusterView view, ClusterWatches watches, InstantSource clock, ClusterReader reader) {
    this.view = view;
    this.watches = watches;
    this.clock = clock;
    this.reader = reader;
  }

  Decision checkPod(String namespace, String name, Duration minAge) {
    Supplier<Decision> check = () -> view.checkPod(namespace, name, minAge, clock.instant());
    Decision cached = check.get();
    if (!cached.isSafe()) {
      return cached;
    }
    var evidence = new ArrayList<>(List.of(new Evidence(Resource.PODS, namespace, name)));
    Finding fault = cached.finding().orElseThrow();
    if (fault.source() == Source.CONTROLLER) {
      evidence.add(new Evidence(Resource.CLAIMS, namespace, fault.claimName()));
    } else if (fault.source() == Source.NODE_STORAGE) {
      view.pod(namespace, name)
          .ifPresent(pod -> evidence.add(new Evidence(Resource.CSI_NODES, "", pod.nodeName())));
    }
    return confirm(cached, evidence, check);
  }

  Decision checkClaim(String namespace, String name, Duration minAge) {
    Supplier<Decision> check = () -> view.checkClaim(namespace, name, minAge, clock.instant());
    Decision cached = check.get();
    if (!cached.isSafe()) {
      return cached;
    }
    return confirm(cached, List.of(new Evidence(Resource.CLAIMS, namespace, name)), check);
  }

  /**
   * Objects if the view lacks the current version of an object. Otherwise it decides again, because
   * the view may have received that version only after the first decision.
   */
  private Decision confirm(Decision safe, List<Evidence> evidence, Supplier<Decision> check) {
    for (Evidence object : evidence) {
      try {
        if (!watches.isCurrent(object.resource(), object.namespace(), object.name())) {
          String message =
              "Waiting for the watch of %s to catch up with the API server"
                  .formatted(object.resource());
          return incomplete(safe, message, WAIT_FOR_WATCH).withNeedsAttention(false);
        }
      } catch (ApiException e) {
        reader.logFailedList(object.resource(), e);
        String message = "The failure cannot be read again: " + ClusterReader.causeOf(e);
        return incomplete(safe, message, WAIT_AFTER_ERROR);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return incomplete(safe, "The thread was interrupted", WAIT_AFTER_ERROR);
      }
    }
    Decision latest = check.get();
    if (latest.isSafe() && !latest.finding().equals(safe.finding())) {
      // The object with this other fault has not been read.
      return incomplete(latest, "The fault has just changed", WAIT_FOR_WATCH)
          .withNeedsAttention(false);
    }
    return latest;
  }

  private static Decision incomplete(Decision safe, String message, Duration checkAgain) {
    return new Decision(
        Decision.Reason.INCOMPLETE_VIEW,
        message,
        Optional.of(checkAgain),
        safe.claimUid(),
        safe.claimVersion(),
        /* needsAttention= */ true,
        safe.finding());
  }
}

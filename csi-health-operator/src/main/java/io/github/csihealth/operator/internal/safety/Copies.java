package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.model.Pod;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Decides whether another replica has a copy of a failed volume's data.
 *
 * @param replicas the other replicas of the workload, which are all Ready
 * @param mayBeOnlyCopy whether the policy allows a replacement although no other replica has the
 *     data
 */
public record Copies(List<Replica> replicas, boolean mayBeOnlyCopy) {

  /**
   * Another replica.
   *
   * @param fault why its storage is not known to work; empty if it works
   * @param isOlderThanTrouble whether it had its PVC before the trouble began, which is when the
   *     failed volume first reported a fault, or its pod turned unready
   */
  public record Replica(Pod pod, Optional<String> fault, boolean isOlderThanTrouble) {
    private boolean works() {
      return fault.isEmpty();
    }
  }

  /**
   * Returns the objection for a policy that does not say which replicas have the data. A replica
   * then counts as a copy if its PVC is older than the first sign of trouble.
   */
  public Optional<Decision> objectionByClaimAge() {
    Optional<Decision> objection = objectionUnlessOneWorks(replicas);
    if (objection.isPresent()) {
      return objection;
    }
    if (replicas.isEmpty()) {
      return Optional.empty(); // The policy allows replacing the only copy.
    }
    if (replicas.stream().anyMatch(replica -> replica.works() && replica.isOlderThanTrouble)) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.of(
            Reason.ONLY_COPY,
            "The working replicas got their PVCs after the first sign of trouble, so they may lack the data. Say which have it with ReplacementPolicy.withCopies"));
  }

  /**
   * Returns the objection, given that exactly the replicas that match {@code hasCopy} have the
   * data.
   */
  public Optional<Decision> objectionGiven(Predicate<Pod> hasCopy) {
    return objectionUnlessOneWorks(
        replicas.stream().filter(replica -> hasCopy.test(replica.pod)).toList());
  }

  /** Objects unless one of these replicas works, or there is none and the policy allows that. */
  private Optional<Decision> objectionUnlessOneWorks(List<Replica> copies) {
    if (copies.isEmpty() && mayBeOnlyCopy) {
      return Optional.empty();
    }
    if (copies.isEmpty()) {
      return Optional.of(
          Decisions.of(
              Reason.ONLY_COPY,
              "No other replica has a copy of the data. If you can restore it, set ReplacementPolicy.allowingOnlyCopy"));
    }
    if (copies.stream().anyMatch(Replica::works)) {
      return Optional.empty();
    }
    Replica first = copies.get(0);
    return Optional.of(
        Decisions.of(
            Reason.REPLICA_UNAVAILABLE,
            "Waiting for another replica with a working volume; in pod %s, %s"
                .formatted(first.pod.name(), first.fault.orElseThrow())));
  }
}

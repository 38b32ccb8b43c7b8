package io.github.csihealth.testkit.contract;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What the contract has seen so far, which decides whether later tests are skipped or excuse a
 * delay. Only the disturbance is forgotten after a history; the rest holds for the whole session.
 *
 * <p>Thread-safe: both the test's thread and the API server's threads record observations.
 */
final class Observations {
  private final Set<ContractRule> exercisedRules = ConcurrentHashMap.newKeySet();
  private volatile boolean hasStoredHealth;
  private volatile boolean isDisturbed;

  /** Records that the controller has sent the kind of read request that this rule is about. */
  void recordExercised(ContractRule rule) {
    exercisedRules.add(rule);
  }

  boolean wasExercised(ContractRule rule) {
    return exercisedRules.contains(rule);
  }

  void recordStoredHealth() {
    hasStoredHealth = true;
  }

  /** Whether the controller has ever stored new conditions on a PVC. */
  boolean hasStoredHealth() {
    return hasStoredHealth;
  }

  void recordDisturbance() {
    isDisturbed = true;
  }

  /** Whether anything but plain reports has happened in this history, which excuses a backoff. */
  boolean isDisturbed() {
    return isDisturbed;
  }

  void endHistory() {
    isDisturbed = false;
  }
}

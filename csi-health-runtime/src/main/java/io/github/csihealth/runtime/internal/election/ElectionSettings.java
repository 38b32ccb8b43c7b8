package io.github.csihealth.runtime.internal.election;

import java.time.Duration;

/** The Lease of a leader election, and the timing that {@code LeaderElection} has validated. */
public record ElectionSettings(
    String namespace,
    String leaseName,
    Duration leaseDuration,
    Duration renewDeadline,
    Duration retryPeriod) {

  /** Names the Lease in messages, as in {@code Lease storage/vendor-health}. */
  public String describeLease() {
    return "Lease " + namespace + "/" + leaseName;
  }
}

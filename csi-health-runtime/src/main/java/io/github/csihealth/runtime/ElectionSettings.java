package io.github.csihealth.runtime;

import java.time.Duration;

/** The Lease of a leader election, and the timing that {@code LeaderElection} has validated. */
record ElectionSettings(
    String namespace,
    String leaseName,
    Duration leaseDuration,
    Duration renewDeadline,
    Duration retryPeriod) {

  /** Names the Lease in messages, as in {@code Lease storage/vendor-health}. */
  String describeLease() {
    return "Lease " + namespace + "/" + leaseName;
  }
}

package io.github.csihealth.runtime.internal.election;

import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Stopwatch;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import java.time.Duration;
import java.util.UUID;

/** One replica in a leader election, over all its terms. Thread-safe. */
public final class Candidate {
  /** How long a standby stays ready while the API server is unreachable. */
  private static final Duration OUTAGE_GRACE = Duration.ofMinutes(1);

  private static final int MAX_LOST_RESPONSES = 2;

  /** It stays the same, so that a former leader need not wait for its own Lease to expire. */
  final String identity =
      requireNonNullElse(System.getenv("HOSTNAME"), "") + "_" + UUID.randomUUID();

  /** Stopped until the first success. */
  @GuardedBy("this")
  private final Stopwatch sinceSuccess = Stopwatch.createUnstarted();

  @GuardedBy("this")
  private ProbeResult readiness = ProbeResults.failing("waiting for the Lease");

  /** The last renewTime that this replica knows it has stored. */
  @GuardedBy("this")
  private String knownRenewal = "";

  @GuardedBy("this")
  private int lostResponses;

  synchronized void confirm(String renewTime) {
    knownRenewal = renewTime;
    lostResponses = 0;
  }

  /**
   * Records the renewTime of a Lease that names this replica, and returns whether its writes keep
   * taking effect without a response. They then keep the others from leading, and it cannot either.
   */
  synchronized boolean losesResponses(String renewTime) {
    if (renewTime.equals(knownRenewal)) {
      return false;
    }
    knownRenewal = renewTime;
    return ++lostResponses >= MAX_LOST_RESPONSES;
  }

  /** Whether it could take over: it is a standby only while it has access to the Lease. */
  public synchronized ProbeResult readiness() {
    return readiness;
  }

  synchronized void reachedLease() {
    readiness = new ProbeResult(true, "ok: standing by");
    sinceSuccess.reset().start();
  }

  synchronized void failed(ApiException error, String problem) {
    boolean isShortOutage =
        error.isRetryable()
            && sinceSuccess.isRunning()
            && Durations.elapsed(sinceSuccess).compareTo(OUTAGE_GRACE) < 0;
    if (!isShortOutage) {
      readiness = ProbeResults.failing(problem);
    }
  }
}

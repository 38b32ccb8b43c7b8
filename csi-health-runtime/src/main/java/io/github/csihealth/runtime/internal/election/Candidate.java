package io.github.csihealth.runtime.internal.election;

import static java.util.Objects.requireNonNullElse;

import com.google.common.base.Stopwatch;
import com.google.common.base.Ticker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import java.time.Duration;
import java.util.UUID;

/**
 * The state that one replica keeps from one {@link LeaderElector} to the next: its identity, its
 * readiness as a standby, its record of lost responses, and whether it has failed as leader. This
 * class is thread-safe, because the election's threads write it and probes read it.
 */
public final class Candidate {
  /** How long a standby stays ready while the API server is unreachable. */
  private static final Duration OUTAGE_GRACE = Duration.ofMinutes(1);

  /** After this many lost responses, the replica should leave the Lease to another. */
  private static final int MAX_LOST_RESPONSES = 2;

  /** An outage counts as over once no leader has offered the Lease for this long. */
  private static final Duration END_OF_OUTAGE = Duration.ofHours(1);

  /** Stays the same across terms, so that a former leader need not wait for its Lease to expire. */
  private final String identity =
      requireNonNullElse(System.getenv("HOSTNAME"), "") + "_" + UUID.randomUUID();

  /** The time since the Lease was last accessed. It does not run before the first access. */
  @GuardedBy("this")
  private final Stopwatch sinceLeaseAccess;

  /**
   * The time since this replica has handed the Lease over, or has declined it. It runs only if the
   * replica has failed as leader, and has not recovered since.
   */
  @GuardedBy("this")
  private final Stopwatch sinceLastOffer;

  @GuardedBy("this")
  private ProbeResult readiness = ProbeResults.failing("waiting for the Lease");

  /** The last renewTime that this replica knows it has stored; empty before the first. */
  @GuardedBy("this")
  private String knownRenewTime = "";

  /** How many writes since the last confirmed one were stored, but had a lost or late response. */
  @GuardedBy("this")
  private int lostResponses;

  @GuardedBy("this")
  private boolean keepsLosingResponses;

  public Candidate() {
    this(Ticker.systemTicker());
  }

  /** Creates a candidate whose periods in an outage are measured by this ticker. */
  public Candidate(Ticker ticker) {
    sinceLeaseAccess = Stopwatch.createUnstarted(ticker);
    sinceLastOffer = Stopwatch.createUnstarted(ticker);
  }

  String identity() {
    return identity;
  }

  /** Records a write of the Lease whose response arrived in time. */
  synchronized void recordConfirmedWrite(String renewTime) {
    knownRenewTime = renewTime;
    lostResponses = 0;
  }

  /**
   * Records the renewTime of a Lease that names this replica. If it differs from the known one, a
   * write was stored although its response was lost or late.
   */
  synchronized void observeOwnRenewal(String renewTime) {
    boolean revealsLostResponse = !renewTime.equals(knownRenewTime);
    if (revealsLostResponse) {
      knownRenewTime = renewTime;
      lostResponses++;
    }
    keepsLosingResponses = revealsLostResponse && lostResponses >= MAX_LOST_RESPONSES;
  }

  /**
   * Whether this replica keeps storing the Lease without getting the responses. It then blocks the
   * other replicas, but never learns that it leads. The result is true only until the next {@link
   * #observeOwnRenewal} that reveals no lost response, so that the replica can try another write.
   */
  synchronized boolean keepsLosingResponses() {
    return keepsLosingResponses;
  }

  /** Records that this replica gives the Lease to a successor, because it cannot work. */
  public synchronized void recordHandover() {
    sinceLastOffer.reset().start();
  }

  /** Records that this replica can work again. */
  public synchronized void recordRecovery() {
    sinceLastOffer.reset();
  }

  /**
   * Records that the leader offers the Lease, and returns whether to take it. A replica that has
   * had its turn in the same outage declines, so that the Lease does not keep moving.
   */
  synchronized boolean tryAcceptOffer() {
    boolean hasHadTurn =
        sinceLastOffer.isRunning()
            && Durations.elapsed(sinceLastOffer).compareTo(END_OF_OUTAGE) < 0;
    if (hasHadTurn) {
      sinceLastOffer.reset().start();
    }
    return !hasHadTurn;
  }

  /** Returns the readiness of a standby, which is ready only while it can access the Lease. */
  public synchronized ProbeResult readiness() {
    return readiness;
  }

  synchronized void recordLeaseAccess() {
    readiness = new ProbeResult(/* isOk= */ true, "ok: standing by");
    sinceLeaseAccess.reset().start();
  }

  /**
   * Makes the replica unready because of this problem, unless the error is part of a short outage.
   */
  synchronized void recordFailure(ApiException error, String problem) {
    boolean isShortOutage =
        error.isRetryable()
            && sinceLeaseAccess.isRunning()
            && Durations.elapsed(sinceLeaseAccess).compareTo(OUTAGE_GRACE) < 0;
    if (!isShortOutage) {
      readiness = ProbeResults.failing(problem);
    }
  }
}

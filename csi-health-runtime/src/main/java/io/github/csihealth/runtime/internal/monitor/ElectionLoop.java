package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.election.Candidate;
import io.github.csihealth.runtime.internal.election.ElectionSettings;
import io.github.csihealth.runtime.internal.election.LeaderElector;
import io.github.csihealth.runtime.internal.monitor.Source.Contact;
import io.github.csihealth.runtime.internal.supervision.Log;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Competes for the leadership, runs a term whenever this replica wins, and then competes again. A
 * term ends when the Lease is lost, or when the leader <i>yields</i>: it releases the Lease because
 * it has stalled, cannot watch, or has lost its driver.
 *
 * <p>A leader whose driver responds, but neither gives its name nor reports on any volume, only
 * offers the Lease. The drivers of all replicas may be failing, and then one must stay the leader.
 *
 * <p>The loop runs on the monitor's thread, and each term on a {@link TermThread}. Any thread may
 * call {@link #standbyReadiness}.
 */
final class ElectionLoop {
  private static final String DRIVER_FAILS =
      "its driver neither gives its name nor reports on any volume";

  private final Settings settings;
  private final ElectionSettings election;
  private final TermRunner terms;
  private final LivenessCheck liveness;
  private final DriverAvailability driver;
  private final Log log;
  private final Candidate candidate;

  ElectionLoop(
      Settings settings,
      ElectionSettings election,
      TermRunner terms,
      LivenessCheck liveness,
      DriverAvailability driver) {
    this.settings = settings;
    this.election = election;
    this.terms = terms;
    this.liveness = liveness;
    this.driver = driver;
    log = settings.log();
    candidate = new Candidate(settings.supervisor().ticker());
  }

  ProbeResult standbyReadiness() {
    return candidate.readiness();
  }

  /** Competes and leads until the thread is interrupted, or a term fails. */
  void compete() throws MonitorException, InterruptedException {
    while (true) {
      Optional<String> yieldReason = acquireAndLead();
      // Log only now that the Lease is released, because the logger may be what has stalled.
      if (yieldReason.isPresent()) {
        log.warn(
            "released %s, because this replica cannot work: %s"
                .formatted(election.describeLease(), yieldReason.get()));
        // Stay out for two retry periods, so that a standby can win.
        Thread.sleep(election.retryPeriod().multipliedBy(2));
      }
    }
  }

  /**
   * Waits for the Lease, runs one term, and releases the Lease unless it was lost.
   *
   * @return why this replica has yielded, or empty if the Lease was lost
   */
  private Optional<String> acquireAndLead() throws MonitorException, InterruptedException {
    // The callback needs the term, which exists only after the elector has won.
    AtomicReference<@Nullable TermThread> startedTerm = new AtomicReference<>();
    Runnable onLost = () -> handleLostLease(startedTerm);
    try (var elector =
        new LeaderElector(
            settings.api(), election, candidate, settings.leaseTicker(), log, onLost)) {
      elector.await(this::checkEligibility);
      var term = new TermThread(terms, elector::isHeld, settings.supervisor());
      term.start();
      startedTerm.set(term);
      try {
        return superviseTerm(term, elector);
      } finally {
        term.stop();
      }
    }
  }

  /** Runs on a thread of the elector. It interrupts the term if that has started by then. */
  private void handleLostLease(AtomicReference<@Nullable TermThread> startedTerm) {
    settings.supervisor().callLoggingFailure("onLeadershipLost", settings.onLeadershipLost());
    log.warn(election.describeLease() + " was lost; rejoining the election");
    TermThread term = startedTerm.get();
    if (term != null) {
      term.interrupt();
    }
  }

  /** Checks whether this standby could work as leader. This may wait for the driver. */
  private boolean checkEligibility() {
    if (liveness.stall().isPresent() || !driver.checkAsStandby(election.leaseDuration())) {
      return false;
    }
    if (driver.hasBeen(Contact.NAMED, election.leaseDuration())) {
      candidate.recordRecovery();
    }
    return true;
  }

  /**
   * Checks the leader after each retry period, until its term has to end.
   *
   * @return why the leader must yield, or empty if the Lease was lost
   */
  private Optional<String> superviseTerm(TermThread term, LeaderElector elector)
      throws MonitorException, InterruptedException {
    while (true) {
      boolean hasEnded = term.awaitEnd(election.retryPeriod());
      if (hasEnded || !elector.isHeld()) {
        term.rethrowFailure();
        return Optional.empty();
      }
      Optional<String> yieldReason = checkMustYield().or(() -> offerLeaseIfDriverFails(elector));
      if (yieldReason.isPresent()) {
        term.forbidWrites();
        return yieldReason;
      }
    }
  }

  /** Returns why the leader must yield, if it must, and records that reason for the probes. */
  private Optional<String> checkMustYield() throws InterruptedException {
    Optional<String> watchProblem = liveness.watchProblem();
    watchProblem.ifPresent(liveness::rememberWatchProblem);
    Optional<String> problem = liveness.stall().or(() -> watchProblem);
    if (problem.isPresent()) {
      return problem;
    }
    if (!driver.checkAsLeader(election.leaseDuration())) {
      return Optional.of(DriverAvailability.LOST_MESSAGE);
    }
    return Optional.empty();
  }

  /**
   * Offers the Lease while the driver fails. Returns the reason to yield once a standby wants it.
   */
  private Optional<String> offerLeaseIfDriverFails(LeaderElector elector) {
    boolean isFailing =
        driver.hasBeen(Contact.NAMELESS, election.leaseDuration())
            && terms.current().filter(Term::hasCheckedNoVolume).isPresent();
    elector.setOffering(isFailing);
    if (isFailing && elector.hasSuccessor()) {
      candidate.recordHandover();
      return Optional.of(DRIVER_FAILS);
    }
    return Optional.empty();
  }
}

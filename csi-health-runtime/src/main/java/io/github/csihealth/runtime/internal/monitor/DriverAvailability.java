package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.Stopwatch;
import io.github.csihealth.runtime.internal.monitor.Source.Contact;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;

/**
 * Tracks whether a replica in a leader election has lost its CSI driver, and for how long the
 * driver has or has not given its name. The monitor's thread runs the checks, and any thread may
 * call {@link #isLost}.
 *
 * <p>Each check waits for the driver up to a timeout, which gives the driver time to restart.
 */
final class DriverAvailability {
  static final String LOST_MESSAGE =
      "waiting for the driver: it stopped responding, so this replica cannot be leader";

  private final Source source;
  private final String driver;
  private final Supervisor supervisor;

  private volatile boolean isLost;

  /** The result of the last check. */
  private Contact contact = Contact.NONE;

  /** The time since a check had another result than {@link #contact}. */
  private final Stopwatch sinceChange;

  DriverAvailability(Source source, String driver, Supervisor supervisor) {
    this.source = source;
    this.driver = driver;
    this.supervisor = supervisor;
    sinceChange = Stopwatch.createStarted(supervisor.ticker());
  }

  /** Whether all checks have had this result for at least this long. */
  boolean hasBeen(Contact result, Duration time) {
    return contact == result && Durations.elapsed(sinceChange).compareTo(time) >= 0;
  }

  boolean isLost() {
    return isLost;
  }

  /** Records and returns whether the driver responds, and logs a change. */
  boolean checkAsStandby(Duration timeout) {
    if (respondsWithin(timeout)) {
      if (isLost) {
        isLost = false;
        supervisor.log().info("the driver responds again");
      }
      return true;
    }
    // An interrupt ends the wait early, and so says nothing about the driver.
    if (!isLost && !Thread.currentThread().isInterrupted()) {
      isLost = true;
      supervisor.log().warn(LOST_MESSAGE);
    }
    return false;
  }

  /**
   * Records and returns whether the driver responds. It logs nothing, because a leader logs its
   * reason only after it has released the Lease.
   */
  boolean checkAsLeader(Duration timeout) throws InterruptedException {
    if (respondsWithin(timeout)) {
      return true;
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    isLost = true;
    return false;
  }

  private boolean respondsWithin(Duration timeout) {
    try (var task = supervisor.begin("a call to the driver")) {
      task.expectProgressWithin(timeout);
      Contact result = source.contact(driver, timeout);
      if (result != contact) {
        contact = result;
        sinceChange.reset().start();
      }
      return result != Contact.NONE;
    }
  }
}

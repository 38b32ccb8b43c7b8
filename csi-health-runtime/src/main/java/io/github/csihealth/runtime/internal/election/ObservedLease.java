package io.github.csihealth.runtime.internal.election;

import com.google.common.base.Ticker;
import io.github.csihealth.runtime.internal.client.Json;
import io.github.csihealth.runtime.internal.supervision.Log;

/**
 * A standby's view of a Lease that another replica holds. The Lease's duration counts from when the
 * standby saw it change, and not from its renewTime, so clock skew cannot make it expire early.
 *
 * <p>Only the thread that waits for the leadership uses it.
 */
final class ObservedLease {
  private final String name;
  private final Ticker ticker;
  private final Log log;

  /** The last observed state. At first, it is an empty Lease without a holder. */
  private Lease last = new Lease(Json.MAPPER.createObjectNode());

  /** When {@link #last} was first seen, by the ticker. */
  private long changedAt;

  ObservedLease(String name, Ticker ticker, Log log) {
    this.name = name;
    this.ticker = ticker;
    this.log = log;
  }

  /** Records the Lease as it was just read, and logs a new holder. */
  void observe(Lease lease) {
    if (!lease.isHeldBy(last.holder())) {
      log.info("Lease " + name + " is held by " + lease.holder());
    }
    if (!lease.equals(last)) {
      last = lease.copy();
      changedAt = ticker.read();
    }
  }

  /** Whether the last observed Lease has stayed unchanged for longer than its duration. */
  boolean hasExpired() {
    return ticker.read() - changedAt > last.duration().toNanos();
  }
}

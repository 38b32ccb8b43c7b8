package io.github.csihealth.runtime;

import org.jspecify.annotations.Nullable;

/**
 * Signals that a {@link HealthMonitor} has stopped because of a failure that retrying cannot fix.
 */
public final class MonitorException extends Exception {
  private static final long serialVersionUID = 1L;

  /** The kind of failure that stopped a monitor. Later versions may add constants. */
  public enum Reason {
    /** The monitor lacks an RBAC permission. */
    MISSING_PERMISSION,
    /** A request to the API server failed. The cause is an {@link ApiException}. */
    REQUEST_FAILED,
    /**
     * The CSI driver on the channel has a different name than the one that the monitor was built
     * for.
     */
    OTHER_DRIVER,
    /** An unexpected exception or error occurred. It is available as the cause. */
    UNEXPECTED
  }

  private final Reason reason;
  private final String problem;

  MonitorException(Reason reason, String problem, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.reason = reason;
    this.problem = problem;
  }

  /** Returns the kind of failure. */
  public Reason reason() {
    return reason;
  }

  /**
   * Returns what went wrong, in one line. {@link #getMessage} returns the same text, followed by
   * advice on how to fix it.
   */
  public String problem() {
    return problem;
  }
}

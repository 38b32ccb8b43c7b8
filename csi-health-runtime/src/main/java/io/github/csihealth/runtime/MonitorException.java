package io.github.csihealth.runtime;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.runtime.internal.supervision.Log;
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

  private MonitorException(
      Reason reason, String problem, String advice, @Nullable Throwable cause) {
    super(problem + ": " + advice, cause);
    this.reason = reason;
    this.problem = problem;
  }

  /**
   * Returns an exception like those of a monitor. Use it to test your {@linkplain
   * HealthMonitor.Builder#onFailure failure callback}.
   *
   * @param problem what went wrong. Line breaks are replaced with spaces
   * @param advice how to fix the problem
   */
  public static MonitorException of(
      Reason reason, String problem, String advice, @Nullable Throwable cause) {
    return new MonitorException(
        requireNonNull(reason, "reason"),
        Log.oneLine(requireNonNull(problem, "problem")),
        requireNonNull(advice, "advice"),
        cause);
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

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

  MonitorException(Reason reason, String problem, String advice, @Nullable Throwable cause) {
    super(Log.oneLine(problem) + ": " + advice, cause);
    this.reason = reason;
    this.problem = Log.oneLine(problem);
  }

  static MonitorException of(KubernetesApi api, ApiException error) {
    return new MonitorException(
        Reason.REQUEST_FAILED,
        "the API server at %s cannot be used (%s)".formatted(api.server(), error.getMessage()),
        advice(error),
        error);
  }

  /** What to do about a failed request. */
  static String advice(ApiException error) {
    if (error.isRetryable()) {
      return "check that it is running, and the client's server URL";
    }
    if (error.isUnauthenticated()) {
      return "check the client's credentials";
    }
    return switch (error.status()) {
      case 400 -> "check the PVC label selector";
      case 403 -> "grant that permission";
      case 404 -> "check the namespace, and the client's server URL";
      default -> "check the client's server URL, certificates and credentials";
    };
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

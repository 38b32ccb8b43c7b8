package io.github.csihealth.runtime.internal.monitor;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.MonitorException.Reason;
import io.github.csihealth.runtime.internal.client.Advice;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.supervision.Log;
import org.jspecify.annotations.Nullable;

/**
 * A failure that stops the monitor. The user gets it as a {@link MonitorException}, which this
 * package cannot create, because it has no public constructor.
 */
public final class MonitorFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final String problem;

  MonitorFailure(Reason reason, String problem, String advice, @Nullable Throwable cause) {
    super(Log.oneLine(problem) + ": " + advice, cause);
    this.reason = reason;
    this.problem = Log.oneLine(problem);
  }

  static MonitorFailure of(ApiCaller api, ApiException error) {
    return requestFailed(api, error, Advice.forError(error));
  }

  /**
   * Throws a failure that points to the PVC label selector, if the API server has sent a 400.
   *
   * @param error the error of a list or a watch of PVCs
   */
  static void throwIfBadClaimRequest(ApiCaller api, ApiException error) throws MonitorFailure {
    if (error.status() == 400 && !error.isWebPage()) {
      throw requestFailed(api, error, "check the PVC label selector");
    }
  }

  private static MonitorFailure requestFailed(ApiCaller api, ApiException error, String advice) {
    return new MonitorFailure(
        Reason.REQUEST_FAILED,
        "the API server at %s cannot be used (%s)".formatted(api.server(), error.getMessage()),
        advice,
        error);
  }

  public static MonitorFailure unexpected(Throwable cause) {
    return new MonitorFailure(Reason.UNEXPECTED, cause.toString(), "restart the monitor", cause);
  }

  public Reason reason() {
    return reason;
  }

  /** What went wrong, without the advice. */
  public String problem() {
    return problem;
  }

  /** Returns the problem and the advice. Unlike the inherited method, it never returns null. */
  @Override
  public String getMessage() {
    return requireNonNull(super.getMessage());
  }
}

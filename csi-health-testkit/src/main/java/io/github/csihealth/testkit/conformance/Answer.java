package io.github.csihealth.testkit.conformance;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a driver answered to a call.
 *
 * @param call the name of the method
 * @param value the response; null if the call failed
 * @param hasSecret whether it repeats a secret
 * @param trailers what came with the status of a failed call
 */
record Answer<R>(
    String call, @Nullable R value, boolean hasSecret, Status status, Metadata trailers) {

  private static final Set<Status.Code> NOT_REACHED =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  <T> Answer<T> map(Function<R, T> function) {
    return new Answer<>(
        call, value == null ? null : function.apply(value), hasSecret, status, trailers);
  }

  /** Ends the rule as inconclusive if the driver was not reached. */
  void requireReached() throws RuleEndedException {
    if (NOT_REACHED.contains(status.getCode())) {
      throw RuleEndedException.inconclusive(toString());
    }
  }

  /** The status code. The rule is inconclusive if the driver was not reached. */
  Status.Code code() throws RuleEndedException {
    requireReached();
    return status.getCode();
  }

  /** The rule fails if the status code is another one. */
  void expect(Status.Code code) throws RuleEndedException {
    if (code() != code) {
      throw RuleEndedException.failed(this + " instead of " + code);
    }
  }

  /** The response. The rule is inconclusive if the call failed: another rule is about that. */
  R orInconclusive() throws RuleEndedException {
    if (value == null) {
      throw RuleEndedException.inconclusive(toString());
    }
    return value;
  }

  R orIfUnimplemented(R absent) throws RuleEndedException {
    return code() == Status.Code.UNIMPLEMENTED ? absent : orInconclusive();
  }

  /**
   * The response, if it repeats no secret. Results quote what a driver reports, and a text that was
   * cut could have a part of a secret. Another rule is about drivers that repeat secrets.
   */
  R requireNoSecret() throws RuleEndedException {
    if (hasSecret) {
      throw RuleEndedException.inconclusive(
          call + " repeated a secret, so its response is not used");
    }
    return orInconclusive();
  }

  @Override
  public String toString() {
    String description = hasSecret ? null : status.getDescription();
    return call
        + " answered "
        + status.getCode()
        + (description == null ? "" : " " + Report.quote(description));
  }
}

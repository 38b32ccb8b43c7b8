package io.github.csihealth.testkit.conformance;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The response or the error of one RPC.
 *
 * @param method the name of the RPC
 * @param response the response; null if the RPC failed
 * @param hasSecret whether the response or the error's description contains a secret of the request
 * @param trailers the trailers of a failed RPC; empty otherwise
 */
record RpcResult<R>(
    String method, @Nullable R response, boolean hasSecret, Status status, Metadata trailers) {

  private static final Set<Status.Code> NOT_REACHED =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  <T> RpcResult<T> map(Function<R, T> function) {
    return new RpcResult<>(
        method, response == null ? null : function.apply(response), hasSecret, status, trailers);
  }

  /** Ends the rule as inconclusive if the driver was not reached. */
  void requireReached() throws RuleEndedException {
    if (NOT_REACHED.contains(status.getCode())) {
      throw RuleEndedException.inconclusive(toString());
    }
  }

  /** Returns the status code, or ends the rule as inconclusive if the driver was not reached. */
  Status.Code codeOrInconclusive() throws RuleEndedException {
    requireReached();
    return status.getCode();
  }

  /** Fails the rule if the driver has responded with any other status code. */
  void expect(Status.Code code) throws RuleEndedException {
    if (codeOrInconclusive() != code) {
      throw RuleEndedException.failed(this + " instead of " + code);
    }
  }

  /**
   * Returns the response, or ends the rule as inconclusive if the RPC failed. A separate rule
   * checks that the RPC succeeds.
   */
  R responseOrInconclusive() throws RuleEndedException {
    if (response == null) {
      throw RuleEndedException.inconclusive(toString());
    }
    return response;
  }

  /** Returns the fallback for UNIMPLEMENTED, and {@link #responseOrInconclusive} otherwise. */
  R responseOrIfUnimplemented(R fallback) throws RuleEndedException {
    return codeOrInconclusive() == Status.Code.UNIMPLEMENTED ? fallback : responseOrInconclusive();
  }

  /**
   * Returns the response, or ends the rule as inconclusive if the RPC failed or the response
   * contains a secret. Use this for a response that the rule's detail may quote, because a
   * truncated quote could reveal part of the secret. A separate rule checks that the driver repeats
   * no secrets.
   */
  R responseWithoutSecret() throws RuleEndedException {
    if (hasSecret) {
      throw RuleEndedException.inconclusive(
          method + " repeated a secret, so its response is not used");
    }
    return responseOrInconclusive();
  }

  /** Returns the RPC and its status. A description that contains a secret is left out. */
  @Override
  public String toString() {
    String summary = method + " " + describeOutcome();
    String description = status.getDescription();
    if (hasSecret || description == null) {
      return summary;
    }
    return summary + " " + DriverTexts.quote(description);
  }

  /** Says "answered" only if the status is known to come from the driver, and not from gRPC. */
  private String describeOutcome() {
    Status.Code code = status.getCode();
    boolean hasTrailers = !trailers.keys().isEmpty();
    if (hasTrailers || !NOT_REACHED.contains(code)) {
      return "answered " + code;
    }
    // Only an error of the connection has a cause, because gRPC does not transmit causes.
    if (code == Status.Code.UNAVAILABLE && status.getCause() != null) {
      return "got no response from the driver, which may have crashed: " + code;
    }
    return "failed with " + code;
  }
}

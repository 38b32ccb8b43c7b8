package io.github.csihealth.testkit.conformance;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.Function;

/**
 * How one volume, or the storage backend, looks in the response to one poll.
 *
 * @param evidence what the driver responded, for the rule's detail
 * @param report the volume's health; empty unless the response has a VolumeHealth for the volume
 * @param severity the most severe known status of the volume or the storage, if there is one
 */
record Sighting(
    State state,
    String evidence,
    Optional<VolumeHealthReport> report,
    Optional<VolumeHealthStatusType> severity) {

  /** What a caller concludes from a response. */
  enum State {
    HEALTHY,
    FAULTY,
    /** The caller keeps the last known health. */
    UNKNOWN,
    /** The volume does not exist, or the response is not about it. */
    GONE
  }

  Sighting(State state, String evidence) {
    this(state, evidence, Optional.empty(), Optional.empty());
  }

  /**
   * Returns the sighting for the result of an RPC, whether it has failed or not.
   *
   * @param ofResponse interprets the response of a successful RPC
   */
  static <R> Sighting of(RpcResult<R> result, Function<R, Sighting> ofResponse)
      throws RuleEndedException {
    if (result.response() == null) {
      return ofFailure(result);
    }
    return ofResponse.apply(result.responseWithoutSecret());
  }

  static Sighting ofFailure(RpcResult<?> result) {
    boolean isGone = result.status().getCode() == Status.Code.NOT_FOUND;
    return new Sighting(isGone ? State.GONE : State.UNKNOWN, result.toString());
  }

  /** Returns whether the volume is inaccessible or has lost data, or the storage is unreachable. */
  boolean isUnusable() {
    return severity.isPresent() && severity.get().isMoreSevereThan(VolumeHealthStatusType.DEGRADED);
  }

  /** Returns whether both sightings show a fault, and the other's fault is more severe. */
  boolean isMilderThan(Sighting other) {
    return severity.isPresent()
        && other.severity().isPresent()
        && other.severity().get().isMoreSevereThan(severity.get());
  }
}

package io.github.csihealth.csi.driver;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Context;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Looks up single volumes for the controller plugin. If a created volume has gone missing, it also
 * makes the calls that its {@link DeletionProof} needs, each with a timeout of its own.
 *
 * @param volumes the calls of the {@link HealthService#volumes} source
 * @param samples the calls that look up a few other volumes, and return whether one was found
 */
record VolumeLookups(
    SourceCalls<Optional<VolumeFindings>> volumes,
    SourceCalls<Boolean> samples,
    DeletionProof proof) {

  /** Returns separate lookups, as {@link SourceCalls#limitedTo} does. */
  VolumeLookups limitedTo(int maxThreads) {
    return new VolumeLookups(volumes.limitedTo(maxThreads), samples, proof);
  }

  /** Looks up a volume for an RPC, whose secrets may give access to that volume alone. */
  CompletableFuture<Optional<VolumeFindings>> forRpc(HealthRequest request) {
    return lookUp(request, /* seesAllVolumes= */ request.secrets().isEmpty());
  }

  /** Looks up a volume that a scan omits, with the secrets of the list request. */
  CompletableFuture<Optional<VolumeFindings>> forList(
      String volumeId, Map<String, String> secrets) {
    return lookUp(HealthRequest.ofVolumeId(volumeId, secrets), /* seesAllVolumes= */ true);
  }

  private CompletableFuture<Optional<VolumeFindings>> lookUp(
      HealthRequest request, boolean seesAllVolumes) {
    String volumeId = request.volumeId();
    if (proof.isProvable(volumeId)) {
      return volumes.call(request);
    }
    Executor inContext = Context.current().fixedContextExecutor(MoreExecutors.directExecutor());
    return volumes
        .call(request)
        .exceptionallyComposeAsync(
            error ->
                findAnotherVolume(request, seesAllVolumes, inContext)
                    .thenComposeAsync(
                        _ -> repeatIfProvable(request, seesAllVolumes, error), inContext),
            inContext);
  }

  /**
   * Samples other volumes, if the volume is missing. Equal requests share a sample, and one that
   * began before the miss proves nothing. A second sample then follows.
   */
  private CompletableFuture<Boolean> findAnotherVolume(
      HealthRequest request, boolean seesAllVolumes, Executor inContext) {
    return sampleIfNeeded(request, seesAllVolumes)
        .thenComposeAsync(
            isFound -> isFound ? sampleIfNeeded(request, seesAllVolumes) : completedFuture(false),
            inContext);
  }

  /** Returns whether a sample was needed, and has found a volume. The future never fails. */
  private CompletableFuture<Boolean> sampleIfNeeded(HealthRequest request, boolean seesAllVolumes) {
    if (!proof.needsSample(request.volumeId())) {
      return completedFuture(false);
    }
    return samples
        .call(HealthRequest.withoutVolume(request.secrets()))
        .thenApply(isFound -> {
          if (!isFound && seesAllVolumes) {
            proof.recordEmptyBackend();
          }
          return isFound;
        })
        .exceptionally(_ -> false);
  }

  /**
   * Repeats the lookup if that can prove a deletion, and otherwise fails as the first one did. If
   * the request's secrets may hide the other volumes, the miss is kept, so that an RPC with the
   * secrets of another volume can back it up.
   */
  private CompletableFuture<Optional<VolumeFindings>> repeatIfProvable(
      HealthRequest request, boolean seesAllVolumes, Throwable firstError) {
    if (proof.isProvable(request.volumeId())) {
      return volumes.call(request);
    }
    if (seesAllVolumes) {
      proof.discardMiss(request.volumeId());
    }
    return CompletableFuture.failedFuture(firstError);
  }
}

package io.github.csihealth.csi.driver;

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
        .exceptionallyCompose(error ->
            // The first sample may be a shared one, which began before this volume's miss.
            CompletableFuture.completedFuture(true)
                .thenComposeAsync(_ -> sampleIfNeeded(request, seesAllVolumes), inContext)
                .thenComposeAsync(
                    isFound -> isFound ? sampleIfNeeded(request, seesAllVolumes) : notFound(),
                    inContext)
                .thenComposeAsync(
                    _ -> repeatIfProvable(request, seesAllVolumes, error), inContext));
  }

  /** Returns whether a sample was needed, and has found a volume. The future never fails. */
  private CompletableFuture<Boolean> sampleIfNeeded(HealthRequest request, boolean seesAllVolumes) {
    if (!proof.needsSample(request.volumeId())) {
      return notFound();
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

  private static CompletableFuture<Boolean> notFound() {
    return CompletableFuture.completedFuture(false);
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

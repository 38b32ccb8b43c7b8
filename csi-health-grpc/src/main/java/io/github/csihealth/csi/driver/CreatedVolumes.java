package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Strings;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The driver's record of the volumes that it has created, which tells a deleted volume from an
 * unknown ID. Instances are thread-safe.
 */
final class CreatedVolumes {
  private static final String NOT_FOUND = "VolumeNotFound";

  private static final VolumeHealthReport DELETED =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              INACCESSIBLE, NOT_FOUND, "the volume was deleted on the storage backend"));

  private static final String UNPROVEN =
      "the backend does not have the volume. It counts as deleted only once another volume is found, because an outage or the wrong credentials can hide all volumes";

  private final Callable<? extends Collection<String>> ids;
  private final ProblemLog log = new ProblemLog("createdVolumes");
  private volatile @Nullable Set<String> lastRead;

  CreatedVolumes(Callable<? extends Collection<String>> ids) {
    this.ids = ids;
  }

  static boolean isDeletion(VolumeHealthReport report) {
    return report.faults().stream().anyMatch(fault -> fault.reason().equals(NOT_FOUND));
  }

  /**
   * Returns a source that reports a created volume as deleted if {@code source} lacks it, and
   * either the deletion is proven or the driver has no other volume. Without that, the call fails.
   */
  HealthSource<Optional<VolumeHealthReport>> withDeletions(
      HealthSource<Optional<VolumeHealthReport>> source, DeletionProof proof) {
    return request -> {
      String volumeId = request.volumeId();
      // The record is read before and after the lookup, because CreateVolume or DeleteVolume may
      // run concurrently.
      boolean wasCreated;
      try {
        wasCreated = read().contains(volumeId);
      } catch (StatusException unreadable) {
        // The health of a volume that the backend has does not depend on the record.
        return Optional.of(lookUp(source, request).orElseThrow(() -> unreadable));
      }
      if (!wasCreated) {
        return lookUp(source, request);
      }
      boolean isProvable = proof.isProvable(volumeId);
      Optional<VolumeHealthReport> onBackend = lookUpAndRecordFound(source, request, proof);
      if (onBackend.isPresent()) {
        return onBackend;
      }
      Collection<String> created = read();
      if (!created.contains(volumeId)) {
        return Optional.empty();
      }
      if (isProvable || created.size() == 1) {
        return Optional.of(DELETED);
      }
      proof.recordMiss(volumeId);
      throw Status.UNAVAILABLE.withDescription(UNPROVEN).asException();
    };
  }

  /** Looks up a few volumes until one is found, and returns whether that has happened. */
  boolean findsAnyVolume(
      HealthSource<Optional<VolumeHealthReport>> source,
      Map<String, String> secrets,
      DeletionProof proof)
      throws Exception {
    for (String volumeId : proof.takeSample(copyForList())) {
      var request = HealthRequest.ofVolumeId(volumeId, secrets);
      if (lookUpAndRecordFound(source, request, proof).filter(Scan::provesExistence).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private static Optional<VolumeHealthReport> lookUpAndRecordFound(
      HealthSource<Optional<VolumeHealthReport>> source, HealthRequest request, DeletionProof proof)
      throws Exception {
    long startStep = proof.nextStep();
    Optional<VolumeHealthReport> onBackend = lookUp(source, request);
    if (onBackend.filter(Scan::provesExistence).isPresent()) {
      proof.recordFound(request.volumeId(), startStep);
    }
    return onBackend;
  }

  private static Optional<VolumeHealthReport> lookUp(
      HealthSource<Optional<VolumeHealthReport>> source, HealthRequest request) throws Exception {
    return SourcePipelines.requireResult(source.get(request), SourcePipelines.VOLUME_ADVICE);
  }

  /**
   * Returns a copy of the IDs. While the record cannot be read, that is the last copy, so that
   * lists still report the faults of other volumes.
   */
  Set<String> copyForList() throws StatusException, InterruptedException {
    try {
      // This constructor copies a synchronized collection under its lock, which iterating does not.
      var current = new ArrayList<>(read());
      current.removeIf(Strings::isNullOrEmpty);
      Set<String> copy = ImmutableSet.copyOf(current);
      lastRead = copy;
      return copy;
    } catch (StatusException unreadable) {
      Set<String> copy = lastRead;
      if (copy == null) {
        throw unreadable;
      }
      return copy;
    }
  }

  private Collection<String> read() throws StatusException, InterruptedException {
    try {
      Collection<String> created = requireNonNull(ids.call(), "createdVolumes() got null");
      log.clear(ProblemLog.NO_VOLUME);
      return created;
    } catch (InterruptedException timedOut) {
      throw timedOut;
    } catch (Exception e) {
      // Only the class is named, because the message may hold a secret. The code is replaced,
      // because a NOT_FOUND of the record's store would say that the volume does not exist.
      String problem =
          "cannot read the IDs of the created volumes, so no deletion can be proven: "
              + Causes.rootOf(e).getClass().getName();
      log.report(ProblemLog.NO_VOLUME, /* key= */ problem, /* text= */ problem);
      throw Status.UNAVAILABLE.withDescription(problem).asException();
    }
  }
}

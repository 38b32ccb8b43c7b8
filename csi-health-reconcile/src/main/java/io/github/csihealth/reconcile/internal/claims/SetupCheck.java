package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Warns once if a controller is set up so that no report can ever reach a PVC. */
final class SetupCheck {
  private static final int MAX_DRIVERS_IN_MESSAGE = 5;

  private final String driver;
  private final ControllerLog log;
  private boolean hasWorked;
  private boolean lastCheckFoundProblem;

  SetupCheck(String driver, ControllerLog log) {
    this.driver = driver;
    this.log = log;
  }

  /** Records that a report has reached a PVC, which proves that the setup is right. */
  void markWorking() {
    hasWorked = true;
  }

  /**
   * Logs a warning if two checks in a row find a problem. One is not enough, because informers
   * start one by one.
   */
  void check(
      Collection<TrackedClaim> claims,
      Collection<PersistentVolume> volumes,
      Set<String> reportedHandles) {
    if (hasWorked) {
      return;
    }
    Optional<String> problem = findProblem(claims, volumes, reportedHandles);
    if (lastCheckFoundProblem && problem.isPresent()) {
      log.warnOnce("setup", "no health can be written: " + problem.get());
    }
    lastCheckFoundProblem = problem.isPresent();
  }

  private Optional<String> findProblem(
      Collection<TrackedClaim> claims,
      Collection<PersistentVolume> volumes,
      Set<String> reportedHandles) {
    if (volumes.isEmpty()) {
      return problemWithoutVolumes(claims, reportedHandles);
    }
    List<String> handles =
        volumes.stream()
            .filter(volume -> volume.driver().equals(driver))
            .map(PersistentVolume::volumeHandle)
            .toList();
    if (handles.isEmpty()) {
      return problemWithoutVolumesOfDriver(volumes, reportedHandles);
    }
    if (!claims.isEmpty() && claims.stream().noneMatch(TrackedClaim::isObserved)) {
      return Optional.of(
          "the driver has bound PVs, but no PVC was observed. Pass the PVCs to observe or observeAll, and check your label selector");
    }
    if (!reportedHandles.isEmpty() && handles.stream().noneMatch(reportedHandles::contains)) {
      return Optional.of(
          "no report matches a known volume. Reports have keys such as \"%s\". Unless those volumes have no PV, use the spec.csi.volumeHandle of a PV, such as \"%s\""
              .formatted(Collections.min(reportedHandles), Collections.min(handles)));
    }
    return Optional.empty();
  }

  /** Having no PVs is a problem only if a report or a bound PVC shows that there must be some. */
  private static Optional<String> problemWithoutVolumes(
      Collection<TrackedClaim> claims, Set<String> reportedHandles) {
    if (reportedHandles.isEmpty()
        && claims.stream().noneMatch(claim -> claim.observed().isBound())) {
      return Optional.empty();
    }
    return Optional.of(
        "no PersistentVolume (PV) was observed. Pass the PVs to observe or observeAll, as well as the PVCs");
  }

  /** Suspects a wrong driver name if there are reports, or PVs of other CSI drivers. */
  private Optional<String> problemWithoutVolumesOfDriver(
      Collection<PersistentVolume> volumes, Set<String> reportedHandles) {
    List<String> otherDrivers =
        volumes.stream()
            .map(PersistentVolume::driver)
            .filter(name -> !name.isEmpty())
            .distinct()
            .sorted()
            .limit(MAX_DRIVERS_IN_MESSAGE)
            .toList();
    if (otherDrivers.isEmpty() && reportedHandles.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "no PV has the driver \"%s\"; they have %s. Unless the driver has no volumes yet, use the name in their spec.csi.driver"
            .formatted(driver, otherDrivers));
  }
}

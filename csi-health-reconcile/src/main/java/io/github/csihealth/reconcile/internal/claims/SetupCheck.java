package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.internal.queue.ControllerLog;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** Warns once if a controller is set up so that no report can ever reach a PVC. */
final class SetupCheck {
  private final String driver;
  private final ControllerLog log;
  private boolean hasWorked;
  private boolean wasWrong;

  SetupCheck(String driver, ControllerLog log) {
    this.driver = driver;
    this.log = log;
  }

  void hasWorked() {
    hasWorked = true;
  }

  /**
   * Logs a warning if two checks in a row find a problem. One is not enough, because informers
   * start one by one.
   */
  void check(
      Collection<TrackedClaim> claims, Collection<PersistentVolume> volumes, Set<String> reported) {
    String problem = hasWorked ? "" : problem(claims, volumes, reported);
    if (wasWrong && !problem.isEmpty()) {
      log.warnOnce("setup", "no health can be written: " + problem);
    }
    wasWrong = !problem.isEmpty();
  }

  private String problem(
      Collection<TrackedClaim> claims, Collection<PersistentVolume> volumes, Set<String> reported) {
    if (volumes.isEmpty()) {
      return reported.isEmpty() && claims.stream().noneMatch(claim -> claim.observed().isBound())
          ? ""
          : "no PersistentVolume (PV) was observed. Pass the PVs to observe or observeAll, as well as the PVCs";
    }
    List<String> handles =
        volumes.stream()
            .filter(volume -> volume.driver().equals(driver))
            .map(PersistentVolume::volumeHandle)
            .toList();
    if (handles.isEmpty()) {
      var others =
          volumes.stream()
              .map(PersistentVolume::driver)
              .filter(name -> !name.isEmpty())
              .distinct()
              .sorted()
              .limit(5)
              .toList();
      return others.isEmpty() && reported.isEmpty()
          ? ""
          : "no PV has the driver \"%s\"; they have %s. Unless the driver has no volumes yet, use the name in their spec.csi.driver"
              .formatted(driver, others);
    }
    if (!claims.isEmpty() && claims.stream().noneMatch(TrackedClaim::isObserved)) {
      return "the driver has bound PVs, but no PVC was observed. Pass the PVCs to observe or observeAll, and check your label selector";
    }
    return reported.isEmpty() || handles.stream().anyMatch(reported::contains)
        ? ""
        : "no report matches a known volume. Reports have keys such as \"%s\". Unless those volumes have no PV, use the spec.csi.volumeHandle of a PV, such as \"%s\""
            .formatted(Collections.min(reported), Collections.min(handles));
  }
}

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.model.Pod;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Finds the mounts of each PVC, and determines whether node agents check them. */
final class MountCoverage {

  /** A volume of a pod that is mounted on its node. */
  record Mount(PodEntry entry, Pod.Volume volume) {

    Pod pod() {
      return entry.pod();
    }
  }

  /** One instance serves all unmounted PVCs, which can be most of a large dump. */
  private static final Unverified NOT_MOUNTED = Unverified.because(Cause.NOT_MOUNTED);

  private static final Unverified JUST_STARTED = Unverified.because(Cause.JUST_STARTED);

  private final Selection selection;
  private final NodeAgents agents;
  private final ListMultimap<ClaimEntry, Mount> mountsByClaim = ArrayListMultimap.create();
  private final Set<ClaimEntry> claimsOfLongWaitingPods = new HashSet<>();
  private final Set<ClaimEntry> claimsOfNewPods = new HashSet<>();
  private final Set<ClaimEntry> claimsOfTerminatingPods = new HashSet<>();

  MountCoverage(Inventory objects, Selection selection, NodeAgents agents) {
    this.selection = selection;
    this.agents = agents;
    for (Mount mount : mountsIn(objects.pods().all())) {
      objects
          .claimsOf(mount.pod(), mount.volume())
          .forEach(claim -> mountsByClaim.put(claim, mount));
    }
    for (PodEntry entry : selection.unfinishedPods().toList()) {
      if (entry.isWaiting() && agents.isTooNewToBeChecked(entry)) {
        objects.claimsOf(entry.pod()).forEach(claimsOfNewPods::add);
      } else if (entry.isWaiting()) {
        objects.claimsOf(entry.pod()).forEach(claimsOfLongWaitingPods::add);
      }
      if (entry.gracePeriodEnd().isPresent()) {
        objects.claimsOf(entry.pod()).forEach(claimsOfTerminatingPods::add);
      }
    }
  }

  private List<Mount> mountsIn(Stream<PodEntry> pods) {
    return pods.filter(PodEntry::hasMounts)
        .flatMap(entry -> entry.pod().volumes().stream().map(volume -> new Mount(entry, volume)))
        .filter(mount -> !isUnused(mount))
        .toList();
  }

  /** Whether no container mounts the volume, so that the agent has not found it and never will. */
  private boolean isUnused(Mount mount) {
    return mount.entry().unusedVolumes().contains(mount.volume().name())
        && isUnknownToAgent(agents.whyUnchecked(mount.pod(), mount.volume().name()));
  }

  /** Whether the agent runs, but its report does not mention the mount. */
  private static boolean isUnknownToAgent(Optional<Unverified> why) {
    return why.isPresent() && why.get().cause() == Cause.NOT_CHECKED_YET;
  }

  /** Returns the mounts of a PVC, also in pods that are not selected. */
  List<Mount> mountsOf(ClaimEntry claim) {
    return mountsByClaim.get(claim);
  }

  /**
   * Returns why node agents do not check a PVC; empty if it is mounted and each mount is checked.
   */
  Optional<Unverified> whyUnchecked(ClaimEntry claim) {
    if (mountsByClaim.containsKey(claim)) {
      return mountsOf(claim).stream()
          .flatMap(mount -> whyUnchecked(mount).stream())
          .min(Comparator.comparing(Unverified::cause)); // Causes are declared by precedence.
    }
    if (claimsOfTerminatingPods.contains(claim)) {
      return Optional.of(Unverified.because(Cause.TERMINATING));
    }
    if (claimsOfLongWaitingPods.contains(claim)) {
      return Optional.of(Unverified.because(Cause.NOT_MOUNTED_YET));
    }
    return Optional.of(claimsOfNewPods.contains(claim) ? JUST_STARTED : NOT_MOUNTED);
  }

  private Optional<Unverified> whyUnchecked(Mount mount) {
    Optional<Unverified> why = agents.whyUnchecked(mount.pod(), mount.volume().name());
    if (isUnknownToAgent(why) && agents.isTooNewToBeChecked(mount.entry())) {
      return Optional.of(JUST_STARTED);
    }
    return why;
  }

  /**
   * Returns the gaps of inline volumes. Only a node agent can check these, and only its failure to
   * do so is a gap.
   */
  List<Gap> gapsOfInlineVolumes() {
    SetMultimap<Pod, Unverified> failures = LinkedHashMultimap.create();
    for (Mount mount : mountsIn(selection.unfinishedPods())) {
      if (mount.volume().claimName().isEmpty()) {
        whyUnchecked(mount)
            .filter(why -> why.cause().isAgentFailure())
            .ifPresent(why -> failures.put(mount.pod(), why));
      }
    }
    var pods = new UnverifiedObjects<Pod>(Subject::of);
    failures.forEach(pods::add);
    return pods.toGaps(
        (cause, count) -> "The health of the inline volumes of " + count + " pods is unknown");
  }
}

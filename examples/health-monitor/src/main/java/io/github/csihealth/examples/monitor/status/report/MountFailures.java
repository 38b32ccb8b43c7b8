package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.base.MountFailure;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.model.Pod;
import java.util.List;
import java.util.Optional;

/** Looks up the Events in which Kubernetes says why a pod has not got a volume. */
final class MountFailures {
  private final Inventory objects;
  private final ImmutableListMultimap<String, MountFailure> byPod;

  MountFailures(Inventory objects) {
    this.objects = objects;
    byPod =
        Multimaps.index(
            objects.events(EventEntry.OfMount.class).map(EventEntry.OfMount::failure).iterator(),
            failure -> failure.namespace() + "/" + failure.pod());
  }

  List<MountFailure> of(Pod pod) {
    return byPod.get(pod.namespace() + "/" + pod.name()).stream()
        .filter(failure -> EventEntry.matchesUid(failure.uid(), pod.uid()))
        .toList();
  }

  /**
   * Returns the latest Event about a volume. Events name its PV, or its name in the pod if it is
   * inline.
   */
  Optional<MountFailure> latestOf(Pod pod, Pod.Volume volume) {
    Optional<ClaimEntry> claim = objects.claimsOf(pod, volume).findFirst();
    String name = claim.isPresent() ? claim.get().claim().volumeName() : volume.name();
    return MountFailure.latestOf(name, of(pod));
  }
}

package io.github.csihealth.examples.monitor.node.containers;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Iterables;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Use;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Stands in for the mount table of a container whose processes are not visible: it is presumed to
 * hold what the host had when the container was first seen running.
 */
final class PresumedMounts {

  /** A mount that the host lost before the agent started. It matches no mount of the host. */
  private static final MountEntry LOST_MOUNT = new MountEntry("", "", "", "", false);

  private final Map<Use, MountEntry> held = new HashMap<>();
  private final Set<Path> everMounted = new HashSet<>();

  /** The uses of each volume in this round and in the one before, by its path. */
  private Map<Path, Set<Use>> uses = Map.of();

  private Map<Path, Set<Use>> previousUses = Map.of();

  void startRound(List<NodeVolume> volumes) {
    previousUses = uses;
    uses = new HashMap<>();
    for (NodeVolume volume : volumes) {
      uses.computeIfAbsent(volume.path(), path -> new HashSet<>()).addAll(volume.uses());
    }
    held.keySet().retainAll(ImmutableSet.copyOf(Iterables.concat(uses.values())));
    everMounted.retainAll(uses.keySet());
  }

  /**
   * Whether the previous round had the volume, but not this container. The known health is then
   * about its predecessor, even if that health is newer, because a pod's status lags.
   */
  boolean hasJustStarted(NodeVolume volume, Use use) {
    Set<Use> before = previousUses.get(volume.path());
    return before != null && !before.contains(use);
  }

  /** Whether the host has had a mount of the volume in this round or an earlier one. */
  boolean wasMounted(NodeVolume volume, boolean isMounted) {
    if (isMounted) {
      everMounted.add(volume.path());
    }
    return everMounted.contains(volume.path());
  }

  /**
   * What a container has at one mount path.
   *
   * @param isOutdated whether a container seen for the first time is known to hold a different
   *     mount than the host
   */
  List<MountEntry> mountsOf(NodeVolume volume, Use use, HostMounts host, boolean isOutdated) {
    Path path = volume.pathOf(use);
    MountEntry bare = host.bare(volume.path());
    MountEntry top = host.topAt(path).orElse(bare);
    MountEntry own = held.computeIfAbsent(use, unused -> isOutdated ? LOST_MOUNT : top);
    // The mount table follows a directory that is renamed or deleted.
    boolean isSameMount =
        own.fileSystem().equals(top.fileSystem())
            && !own.equals(bare)
            && !top.equals(bare)
            && !HostMounts.isDeleted(own);
    boolean isCovered = own.equals(bare) || host.stackAt(path).stream().anyMatch(own::showsSameAs);
    MountEntry now = isSameMount || (use.isPropagated() && isCovered) ? top : own;
    held.put(use, now);
    return List.of(
        new MountEntry(
            use.mountPath(), now.fileSystem(), now.type(), now.directory(), top.isReadOnly()));
  }
}

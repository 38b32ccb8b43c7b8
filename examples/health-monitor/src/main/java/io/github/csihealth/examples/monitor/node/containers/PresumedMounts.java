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
  private static final MountEntry LOST_MOUNT =
      new MountEntry(
          /* point= */ "",
          /* fileSystem= */ "",
          /* type= */ "",
          /* directory= */ "",
          /* isReadOnly= */ false);

  /** The mount that each use is presumed to hold. */
  private final Map<Use, MountEntry> held = new HashMap<>();

  /** The uses of each volume in this round, by the volume's path. */
  private Map<Path, Set<Use>> uses = Map.of();

  /** The uses of each volume in the previous round, by the volume's path. */
  private Map<Path, Set<Use>> previousUses = Map.of();

  void startRound(List<NodeVolume> volumes) {
    previousUses = uses;
    uses = new HashMap<>();
    for (NodeVolume volume : volumes) {
      uses.computeIfAbsent(volume.path(), path -> new HashSet<>()).addAll(volume.uses());
    }
    held.keySet().retainAll(ImmutableSet.copyOf(Iterables.concat(uses.values())));
  }

  /**
   * Whether the previous round had the volume, but not this container. The known health of the
   * volume then describes the previous container. That holds even if the health is newer than this
   * container, because a pod's status lags.
   */
  boolean hasJustStarted(NodeVolume volume, Use use) {
    Set<Use> before = previousUses.get(volume.path());
    return before != null && !before.contains(use);
  }

  /**
   * Presumes that a container holds a mount that the host has lost. This has no effect if an
   * earlier round has already presumed a mount for this use.
   */
  void presumeLostIfFirstSeen(Use use) {
    held.putIfAbsent(use, LOST_MOUNT);
  }

  /**
   * Updates which mount a container is presumed to hold, and returns a table with only that mount.
   */
  List<MountEntry> updateTable(NodeVolume volume, Use use, HostMounts host) {
    Path path = volume.pathOf(use);
    MountEntry plainDirectory = host.plainDirectoryAt(volume.path());
    MountEntry hostMount = host.topAt(path).orElse(plainDirectory);
    MountEntry previous = held.getOrDefault(use, hostMount);

    // Compare only the file systems, since the mount table follows a directory that is renamed or
    // deleted.
    boolean areBothMounts = !previous.equals(plainDirectory) && !hostMount.equals(plainDirectory);
    boolean isSameMount =
        areBothMounts
            && previous.fileSystem().equals(hostMount.fileSystem())
            && !HostMounts.isDeleted(previous);
    // With mount propagation, a container sees what the host mounts on top of what the container
    // holds. That is either the plain directory, or a mount that the host still has at this path.
    boolean isAtOrBelowHostMount =
        previous.equals(plainDirectory)
            || host.stackAt(path).stream().anyMatch(previous::showsSameAs);
    boolean seesHostMount = isSameMount || (use.isPropagated() && isAtOrBelowHostMount);

    MountEntry current = seesHostMount ? hostMount : previous;
    held.put(use, current);
    // The read-only flag is always the host's. Only a real mount table can show that the container
    // has another flag, and a presumed table must not hide that the host's mount is read-only.
    return List.of(
        new MountEntry(
            use.mountPath(),
            current.fileSystem(),
            current.type(),
            current.directory(),
            hostMount.isReadOnly()));
  }
}

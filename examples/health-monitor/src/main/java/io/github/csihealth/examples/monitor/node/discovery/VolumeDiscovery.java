package io.github.csihealth.examples.monitor.node.discovery;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finds the CSI volumes of the node's pods that are to be checked. */
public final class VolumeDiscovery {

  /** Receives the volumes that cannot be checked in a round. */
  public interface Listener {

    /** Receives a volume that this command-line flag excludes. */
    void onExcluded(Pod pod, Pod.Volume volume, String flag);

    /** Receives a volume whose PVC or kubelet files cannot be read, with the cause. */
    void onLookupFailed(Pod pod, Pod.Volume volume, List<VolumeHealthCondition> unknown);
  }

  private final NodeHealthController controller;

  /** The mounts of each pod, by its UID. The informer's thread updates this map concurrently. */
  private final Map<String, PodMounts> mountsByUid;

  private final KubeletDirectory kubelet;
  private final Exclusions exclusions;
  private final ClaimCache claims;

  public VolumeDiscovery(
      NodeHealthController controller,
      KubernetesApi api,
      Map<String, PodMounts> mountsByUid,
      Path kubeletDirectory,
      Exclusions exclusions) {
    this.controller = controller;
    this.mountsByUid = mountsByUid;
    kubelet = new KubeletDirectory(kubeletDirectory);
    this.exclusions = exclusions;
    claims = new ClaimCache(api);
  }

  /**
   * Starts a round, and returns the mounted volumes to check. A volume that is excluded or whose
   * lookup fails goes to the listener instead. This also makes the controller ignore each volume
   * that is excluded or is not a CSI volume.
   */
  public List<NodeVolume> startRound(Listener listener) throws ExitException, InterruptedException {
    List<Pod> pods = controller.podsWithMounts();
    kubelet.startRound(controller.pods());
    claims.startRound(controller.pods());
    var volumes = new ArrayList<NodeVolume>();
    for (Pod pod : pods) {
      for (Pod.Volume volume : pod.volumes()) {
        try {
          find(pod, volume, listener)
              .ifPresentOrElse(volumes::add, () -> controller.ignore(pod.uid(), volume.name()));
        } catch (IOException e) {
          reportLookupFailure(pod, volume, e, listener);
        }
      }
    }
    return volumes;
  }

  private void reportLookupFailure(
      Pod pod, Pod.Volume volume, IOException error, Listener listener) {
    PodMounts mounts = mountsByUid.get(pod.uid());
    if (mounts != null && mounts.isTerminating()) {
      return; // The volume of a terminating pod is not checked anyway, and keeps its health.
    }
    listener.onLookupFailed(
        pod, volume, MountFault.CHECK_FAILED.report(Errors.describe(error)).unknownConditions());
  }

  /** Returns the volumes of the pods that wait to start, except those that are excluded. */
  public List<AwaitedVolume> findAwaited() throws InterruptedException {
    var volumes = new ArrayList<AwaitedVolume>();
    for (Pod pod : controller.pods()) {
      PodMounts mounts = mountsByUid.get(pod.uid());
      if (mounts == null || mounts.waitingSince().isEmpty() || exclusions.matches(pod.labels())) {
        continue;
      }
      for (Pod.Volume volume : pod.volumes()) {
        if (mounts.needs(volume.name())) {
          asAwaited(pod, volume, mounts)
              .filter(awaited -> !exclusions.drivers().contains(awaited.driver()))
              .ifPresent(volumes::add);
        }
      }
    }
    return volumes;
  }

  private Optional<AwaitedVolume> asAwaited(Pod pod, Pod.Volume volume, PodMounts mounts)
      throws InterruptedException {
    String name = volume.name();
    String driver = volume.inlineDriver();
    boolean isForOneNode = false;
    if (!volume.claimName().isEmpty()) {
      ClaimCache.Volume bound;
      try {
        ClaimCache.Entry claim =
            claims.getOrRead(
                pod,
                volume.claimName(),
                /* labelsMatter= */ cached -> !exclusions.labels().isEmpty());
        if (exclusions.matches(claim.labels())) {
          return Optional.empty();
        }
        name = claim.volumeName();
        bound = claims.getOrReadVolume(claim);
      } catch (IOException e) {
        return Optional.empty(); // The PVC is not bound, or nothing shows what its volume is.
      }
      driver = bound.driver();
      isForOneNode = bound.isForOneNode();
    }
    return Optional.of(
        new AwaitedVolume(
            pod, volume, mounts, name, driver, isForOneNode, kubelet.publishPaths(pod, name)));
  }

  /**
   * Locates a volume that the kubelet has published. Returns empty if it is not a CSI volume, or if
   * it is excluded. An excluded volume is passed to the listener.
   */
  public Optional<NodeVolume> find(Pod pod, Pod.Volume volume, Listener listener)
      throws IOException, InterruptedException {
    PodMounts mounts = mountsByUid.get(pod.uid());
    if (mounts == null || !kubelet.mayHaveCsiVolumes(pod)) {
      return Optional.empty();
    }
    if (exclusions.matches(pod.labels())) {
      listener.onExcluded(pod, volume, "--exclude-label");
      return Optional.empty();
    }
    boolean isInline = volume.claimName().isEmpty();
    return isInline
        ? findInline(pod, volume, mounts, listener)
        : findClaimed(pod, volume, mounts, listener);
  }

  private Optional<NodeVolume> findInline(
      Pod pod, Pod.Volume volume, PodMounts mounts, Listener listener) throws IOException {
    // The mount options decide the access: some drivers mount every inline volume read-only.
    return locateUnlessExcluded(pod, volume, volume.name(), mounts, listener)
        .map(location -> new NodeVolume(pod, volume, mounts, location, VolumeAccess.AS_MOUNTED));
  }

  private Optional<NodeVolume> findClaimed(
      Pod pod, Pod.Volume volume, PodMounts mounts, Listener listener)
      throws IOException, InterruptedException {
    ClaimCache.Entry claim =
        claims.getOrRead(pod, volume.claimName(), cached -> labelsMayMatter(cached, pod, volume));
    if (exclusions.matches(claim.labels())) {
      listener.onExcluded(pod, volume, "--exclude-label");
      return Optional.empty();
    }
    Optional<KubeletDirectory.Location> location =
        locateUnlessExcluded(pod, volume, claim.volumeName(), mounts, listener);
    if (location.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new NodeVolume(pod, volume, mounts, location.get(), claims.getOrReadAccess(claim)));
  }

  /**
   * Whether a change of the PVC's labels could change what is reported: an excluded PVC may have
   * lost its label, and an unhealthy PVC may have got one.
   */
  private boolean labelsMayMatter(ClaimCache.Entry cached, Pod pod, Pod.Volume volume) {
    if (exclusions.matches(cached.labels())) {
      return true;
    }
    return !exclusions.labels().isEmpty()
        && !controller.health(pod.uid(), volume.name()).isHealthy();
  }

  private Optional<KubeletDirectory.Location> locateUnlessExcluded(
      Pod pod, Pod.Volume volume, String name, PodMounts mounts, Listener listener)
      throws IOException {
    Optional<KubeletDirectory.Location> location = locate(pod, volume, name, mounts);
    if (location.isPresent() && exclusions.drivers().contains(location.get().driver())) {
      listener.onExcluded(pod, volume, "--exclude-driver");
      return Optional.empty();
    }
    return location;
  }

  private Optional<KubeletDirectory.Location> locate(
      Pod pod, Pod.Volume volume, String name, PodMounts mounts) throws IOException {
    try {
      return kubelet.locate(pod, volume, name);
    } catch (IOException e) {
      if (mounts.isTerminating()) {
        return Optional.empty(); // The kubelet removes its files after the unmount.
      }
      throw e;
    }
  }
}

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
    void excluded(Pod pod, Pod.Volume volume, String flag);

    /** Receives a volume whose PVC or kubelet files cannot be read, with the cause. */
    void lookupFailed(Pod pod, Pod.Volume volume, List<VolumeHealthCondition> unknown);
  }

  private final NodeHealthController controller;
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
   * Returns the volumes to check. Those that are excluded or cannot be found go to the listener
   * instead.
   */
  public List<NodeVolume> run(Listener listener) throws ExitException, InterruptedException {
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
          PodMounts mounts = mountsByUid.get(pod.uid());
          if (mounts != null && mounts.isTerminating()) {
            continue; // It is not checked anyway, and keeps its health.
          }
          List<VolumeHealthCondition> unknown =
              MountFault.CHECK_FAILED.report(Errors.describe(e)).unknownConditions();
          listener.lookupFailed(pod, volume, unknown);
        }
      }
    }
    return volumes;
  }

  /** Returns the volumes of the pods that wait to start, except those that are excluded. */
  public List<AwaitedVolume> awaited() throws InterruptedException {
    var volumes = new ArrayList<AwaitedVolume>();
    for (Pod pod : controller.pods()) {
      PodMounts mounts = mountsByUid.get(pod.uid());
      if (mounts == null || mounts.waitingSince().isEmpty() || exclusions.matches(pod.labels())) {
        continue;
      }
      for (Pod.Volume volume : pod.volumes()) {
        if (mounts.needs(volume.name())) {
          findAwaited(pod, volume, mounts)
              .filter(awaited -> !exclusions.drivers().contains(awaited.driver()))
              .ifPresent(volumes::add);
        }
      }
    }
    return volumes;
  }

  private Optional<AwaitedVolume> findAwaited(Pod pod, Pod.Volume volume, PodMounts mounts)
      throws InterruptedException {
    String name = volume.name();
    String driver = volume.inlineDriver();
    boolean isForOneNode = false;
    if (!volume.claimName().isEmpty()) {
      ClaimCache.Entry claim;
      try {
        claim = claims.get(pod, volume.claimName(), known -> !exclusions.labels().isEmpty());
      } catch (IOException e) {
        return Optional.empty(); // Without a bound PVC, there is no volume that could have failed.
      }
      if (exclusions.matches(claim.labels())) {
        return Optional.empty();
      }
      name = claim.volumeName();
      ClaimCache.Volume bound = claims.volumeOf(claim);
      driver = bound.driver();
      isForOneNode = bound.isForOneNode();
    }
    return Optional.of(
        new AwaitedVolume(
            pod, volume, mounts, name, driver, isForOneNode, kubelet.publishPaths(pod, name)));
  }

  /** Locates a volume that the kubelet has published; empty if it is excluded, or no CSI volume. */
  public Optional<NodeVolume> find(Pod pod, Pod.Volume volume, Listener listener)
      throws IOException, InterruptedException {
    PodMounts mounts = mountsByUid.get(pod.uid());
    if (mounts == null || !kubelet.mayHaveCsiVolumes(pod)) {
      return Optional.empty();
    }
    boolean isExcluded = exclusions.matches(pod.labels());
    ClaimCache.Entry claim = null;
    if (!isExcluded && !volume.claimName().isEmpty()) {
      claim = claimOf(pod, volume);
      isExcluded = exclusions.matches(claim.labels());
    }
    if (isExcluded) {
      listener.excluded(pod, volume, "--exclude-label");
      return Optional.empty();
    }
    String name = claim == null ? volume.name() : claim.volumeName();
    KubeletDirectory.Location location = locate(pod, volume, name, mounts).orElse(null);
    if (location == null) {
      return Optional.empty();
    }
    if (exclusions.drivers().contains(location.driver())) {
      listener.excluded(pod, volume, "--exclude-driver");
      return Optional.empty();
    }
    // Some drivers mount every inline volume read-only.
    VolumeAccess access = claim == null ? VolumeAccess.AS_MOUNTED : claims.accessOf(claim);
    return Optional.of(new NodeVolume(pod, volume, mounts, location, access));
  }

  private Optional<KubeletDirectory.Location> locate(
      Pod pod, Pod.Volume volume, String name, PodMounts mounts) throws IOException {
    try {
      return kubelet.find(pod, volume, name);
    } catch (IOException e) {
      if (mounts.isTerminating()) {
        return Optional.empty(); // The kubelet removes its files after the unmount.
      }
      throw e;
    }
  }

  private ClaimCache.Entry claimOf(Pod pod, Pod.Volume volume)
      throws IOException, InterruptedException {
    return claims.get(
        pod,
        volume.claimName(),
        known ->
            exclusions.matches(known.labels())
                || (!exclusions.labels().isEmpty()
                    && !controller.health(pod.uid(), volume.name()).isHealthy()));
  }
}

package io.github.csihealth.examples.monitor.node;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.model.Pod;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Builds what the agent would discover for a pod. */
public final class NodeVolumes {
  private NodeVolumes() {}

  /** Returns the pod's volumes, which all have this driver and mount, and a writable PVC. */
  public static List<NodeVolume> of(String podJson, String driver, Path mount, Path subPaths)
      throws IOException {
    Pod pod = Pod.parse(podJson);
    PodMounts mounts = PodMounts.of(new JsonMapper().readTree(podJson));
    var location =
        new KubeletDirectory.Location(
            driver, new NodeHealthPoller.Volume("v", mount.toString(), ""), subPaths);
    return pod.volumes().stream()
        .map(spec -> new NodeVolume(pod, spec, mounts, location, VolumeAccess.READ_WRITE))
        .toList();
  }
}

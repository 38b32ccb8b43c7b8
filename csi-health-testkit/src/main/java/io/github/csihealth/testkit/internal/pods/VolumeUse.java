package io.github.csihealth.testkit.internal.pods;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;

/** How the containers of a pod use one of its volumes. */
public enum VolumeUse {
  MOUNT("a container mounts the volume"),
  READ_ONLY_MOUNT("the volume is mounted read-only"),
  SUB_PATHS("a container mounts two subpaths of the volume"),
  BLOCK_DEVICE("the volume is a block device, in volumeDevices"),
  SECOND_CONTAINER("only the second container mounts the volume"),
  TWO_CONTAINERS("two containers mount the volume"),
  INIT_CONTAINER("only an init container mounts the volume"),
  SIDECAR("only a sidecar container, in initContainers, mounts the volume"),
  NO_CONTAINER("no container uses the volume");

  private final String description;

  VolumeUse(String description) {
    this.description = description;
  }

  public String description() {
    return description;
  }

  /** Adds this use of an entry of {@code spec.volumes}, and the containers that it needs. */
  public void addTo(ObjectNode pod, ObjectNode volume) {
    ObjectNode app = PodManifests.getOrAddContainer(pod, "app");
    switch (this) {
      case MOUNT -> mount(app, volume);
      case READ_ONLY_MOUNT -> mount(app, volume).put("readOnly", true);
      case SUB_PATHS -> {
        mountSubPath(app, volume, "db");
        mountSubPath(app, volume, "wal");
      }
      case BLOCK_DEVICE -> addBlockDevice(app, volume);
      case SECOND_CONTAINER -> mount(PodManifests.getOrAddContainer(pod, "backup"), volume);
      case TWO_CONTAINERS -> {
        mount(app, volume);
        mount(PodManifests.getOrAddContainer(pod, "backup"), volume);
      }
      case INIT_CONTAINER -> mount(PodManifests.getOrAddInitContainer(pod, "restore"), volume);
      case SIDECAR -> {
        ObjectNode sidecar = PodManifests.getOrAddInitContainer(pod, "sync");
        sidecar.put("restartPolicy", "Always"); // This makes an init container a sidecar.
        mount(sidecar, volume);
      }
      case NO_CONTAINER -> {}
    }
  }

  /** Adds an entry to the container's {@code volumeMounts}, and returns the entry. */
  @CanIgnoreReturnValue
  private static ObjectNode mount(ObjectNode container, ObjectNode volume) {
    String name = volume.path("name").asText();
    return container
        .withArray("/volumeMounts")
        .addObject()
        .put("name", name)
        .put("mountPath", "/mnt/" + name);
  }

  private static void mountSubPath(ObjectNode container, ObjectNode volume, String subPath) {
    ObjectNode mount = mount(container, volume);
    mount.put("mountPath", mount.path("mountPath").asText() + "/" + subPath);
    mount.put("subPath", subPath);
  }

  /**
   * Adds the volume to the container's {@code volumeDevices}. An inline CSI volume is mounted
   * instead, because only a volume with a PVC can be a block device.
   */
  private static void addBlockDevice(ObjectNode container, ObjectNode volume) {
    if (volume.has("csi")) {
      mount(container, volume);
      return;
    }
    if (volume.has("ephemeral")) {
      volume.withObject("/ephemeral/volumeClaimTemplate/spec").put("volumeMode", "Block");
    }
    String name = volume.path("name").asText();
    container
        .withArray("/volumeDevices")
        .addObject()
        .put("name", name)
        .put("devicePath", "/dev/" + name);
  }
}

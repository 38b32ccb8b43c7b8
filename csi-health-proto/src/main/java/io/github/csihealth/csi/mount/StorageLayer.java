package io.github.csihealth.csi.mount;

import java.util.List;

/**
 * A file system or a device that a volume sits on. The texts are for users, and may change.
 *
 * @param name such as {@code sdb} or {@code vg-data}
 * @param type such as {@code ext4}, {@code LVM}, {@code multipath} or {@code iSCSI}
 * @param fault empty unless this layer itself has failed or lost redundancy
 * @param layers what it sits on
 */
public record StorageLayer(String name, String type, String fault, List<StorageLayer> layers) {

  public StorageLayer {
    layers = List.copyOf(layers);
  }
}

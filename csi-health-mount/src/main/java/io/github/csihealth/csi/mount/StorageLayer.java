package io.github.csihealth.csi.mount;

import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.List;

/**
 * A file system or a device in the storage stack under a volume. The strings are meant for display,
 * and may change in later versions.
 *
 * @param name the name of the layer, such as {@code sdb} or {@code vg-data}
 * @param type the kind of layer, such as {@code ext4}, {@code LVM}, {@code multipath} or {@code
 *     iSCSI}
 * @param fault what is wrong; empty unless this layer itself has failed or lost redundancy
 * @param layers the layers directly below this one
 */
public record StorageLayer(
    @EmptyIfMissing String name,
    @EmptyIfMissing String type,
    @EmptyIfMissing String fault,
    @EmptyIfMissing List<StorageLayer> layers) {

  public StorageLayer {
    layers = List.copyOf(layers);
  }
}

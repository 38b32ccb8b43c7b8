package io.github.csihealth.testkit.arbitraries;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.VolumeMode;
import java.util.List;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/** Generates the JSON of PersistentVolumes (PVs). */
final class VolumeArbitraries {

  /**
   * The forms of volume handles that drivers use, with {@code %d} for the PV's number. Some have
   * characters that a name or a URL path cannot have.
   */
  private static final List<String> HANDLES =
      List.of(
          "vol-%d",
          "%d",
          "projects/shop/zones/europe-west1-b/disks/pvc-%d",
          "/subscriptions/0/resourceGroups/Shop/providers/Microsoft.Compute/disks/pvc-%d",
          "fs-0a1b2c::fsap-%d",
          "nfs.example.com#export/shop#pvc-%d##");

  /** The handle and the driver name of a PV without a CSI driver, which becomes an NFS volume. */
  private static final String NOT_CSI = "";

  private VolumeArbitraries() {}

  static Arbitrary<String> valid() {
    return trees().map(ObjectNode::toString);
  }

  /** Generates PVs in which one field of the spec has the wrong type: it is a number. */
  static Arbitrary<String> invalid() {
    return Combinators.combine(
            trees(), Arbitraries.of("csi", "claimRef", "accessModes", "volumeMode"))
        .as((valid, field) -> {
          ObjectNode volume = valid.deepCopy();
          volume.withObject("/spec").put(field, 7);
          return volume.toString();
        });
  }

  private static Arbitrary<ObjectNode> trees() {
    return Combinators.combine(
            Manifests.numbers(),
            Arbitraries.frequencyOf(
                Tuple.of(7, Arbitraries.of(HANDLES)), Tuple.of(1, Arbitraries.just(NOT_CSI))),
            Arbitraries.frequency(
                Tuple.of(5, "Bound"),
                Tuple.of(1, "Available"),
                Tuple.of(1, "Released"),
                Tuple.of(1, "Failed")),
            accessModes(),
            Arbitraries.of(VolumeMode.FILESYSTEM, VolumeMode.BLOCK))
        .as(VolumeArbitraries::volume)
        .withoutEdgeCases();
  }

  /** Generates valid sets of access modes. Kubernetes allows ReadWriteOncePod only on its own. */
  private static Arbitrary<Set<AccessMode>> accessModes() {
    Arbitrary<Set<AccessMode>> combinable =
        Arbitraries.of(
                AccessMode.READ_WRITE_ONCE, AccessMode.READ_ONLY_MANY, AccessMode.READ_WRITE_MANY)
            .set()
            .ofMinSize(1)
            .ofMaxSize(3);
    return Arbitraries.frequencyOf(
        Tuple.of(5, combinable),
        Tuple.of(1, Arbitraries.just(Set.of(AccessMode.READ_WRITE_ONCE_POD))));
  }

  /** Builds a PV. An NFS volume cannot be a block device, so only a CSI volume gets the mode. */
  private static ObjectNode volume(
      int number, String handle, String phase, Set<AccessMode> accessModes, VolumeMode mode) {
    boolean isCsi = !handle.equals(NOT_CSI);
    String driver = isCsi ? Manifests.driver(number) : NOT_CSI;
    ObjectNode volume =
        Manifests.objectsOf(number)
            .volume("pv-" + number, driver, handle.replace("%d", Integer.toString(number)), phase);
    volume.withObject("/metadata").put("resourceVersion", "1");
    ArrayNode modes = volume.withObject("/spec").putArray("accessModes");
    accessModes.stream().sorted().forEach(each -> modes.add(each.value()));
    if (isCsi) {
      volume.withObject("/spec").put("volumeMode", mode.value());
    }
    return volume;
  }
}

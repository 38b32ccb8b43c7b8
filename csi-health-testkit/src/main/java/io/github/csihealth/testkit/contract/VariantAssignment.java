package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.internal.VolumeVariant.PLAIN;

import io.github.csihealth.testkit.internal.VolumeVariant;
import io.github.csihealth.testkit.internal.history.Step;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which {@link VolumeVariant} each PVC of a history has. A variant sets the state of a PVC,
 * and the form of its PV's name and of its volume handle. A PVC has a variant of its own once it is
 * assigned one. Most PVCs that {@link PvcFixtures} adds have none, and share a default.
 *
 * <p>Not thread-safe. The lock of its {@link TestClaims} guards it.
 */
final class VariantAssignment {
  private final List<VolumeVariant> variants;
  private final Map<String, VolumeVariant> ownVariantByName = new HashMap<>();

  /** The PVCs get the given variants in turn. */
  VariantAssignment(List<VolumeVariant> variants) {
    this.variants = List.copyOf(variants);
    // The PVCs that steps name get their variants now, so that removing a step changes no variant.
    Step.PVCS.forEach(this::assignNextIfAbsent);
  }

  void assignNextIfAbsent(String name) {
    ownVariantByName.putIfAbsent(name, variants.get(ownVariantByName.size() % variants.size()));
  }

  void assign(String name, VolumeVariant variant) {
    ownVariantByName.put(name, variant);
  }

  VolumeVariant variantOf(String name) {
    return ownVariantByName.getOrDefault(name, defaultForFixtures());
  }

  /**
   * Returns the variant of the history's first PVC, in the ordinary state. The PV names and volume
   * handles of fixtures thus have the same form as those of the first PVC, so that the prefix of a
   * fixture's name decides the sort order.
   */
  private VolumeVariant defaultForFixtures() {
    return variants.get(0).withState(VolumeVariant.State.ORDINARY);
  }

  /** Describes each of these PVCs that has a variant of its own, other than the plain variant. */
  List<String> describe(List<String> names) {
    return names.stream()
        .filter(ownVariantByName::containsKey)
        .filter(name -> !variantOf(name).equals(PLAIN))
        .map(name -> name + ": " + variantOf(name).describeWithHandle())
        .toList();
  }
}

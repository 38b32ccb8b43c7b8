package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Checks for the known ways in which the next PVC gets no volume, or an unrelated one. It does not
 * predict Kubernetes' binder, so a PVC that breaks no rule may still get none.
 */
final class VolumeSupply {
  private final NextClaim next;
  private final JsonNode oldClaim;
  private final OldVolume volume;
  private final ClusterRequests api;
  private final OptionalReads reads;
  private final StorageClasses classes;

  VolumeSupply(
      NextClaim next,
      JsonNode oldClaim,
      OldVolume volume,
      ClusterRequests api,
      OptionalReads reads) {
    this.next = next;
    this.oldClaim = oldClaim;
    this.volume = volume;
    this.api = api;
    this.reads = reads;
    classes = new StorageClasses(api, reads);
  }

  /** Returns the objection of the first rule that has one, unless a PV is reserved for the PVC. */
  Optional<String> objection() {
    List<Supplier<Optional<String>>> rules =
        List.of(
            this::objectionToOldVolumeName,
            this::objectionToHandPickedVolume,
            this::objectionToClassWithoutVolumes,
            this::objectionToDeletedClass,
            this::objectionToDeletedDataSource);
    for (Supplier<Optional<String>> rule : rules) {
      Optional<String> objection = rule.get();
      if (objection.isPresent()) {
        return api.hasVolume(this::isReservedForTheClaim) ? Optional.empty() : objection;
      }
    }
    return Optional.empty();
  }

  /** Objects if the next PVC names the old PV, which stays Released and so cannot be bound. */
  private Optional<String> objectionToOldVolumeName() {
    if (!ClaimFields.volumeName(next.json()).equals(volume.name())) {
      return Optional.empty();
    }
    return adviseReserving(chosenByHand() + ", and its manifest must drop the volumeName");
  }

  private Optional<String> objectionToHandPickedVolume() {
    if (!VolumeOrigin.wasHandPicked(volume, oldClaim) || nextClassMaySupplyAVolume()) {
      return Optional.empty();
    }
    return adviseReserving(chosenByHand());
  }

  /**
   * Objects if the next PVC changes to a StorageClass that supplies no volume. There is no
   * objection if the old class has no provisioner either, because something else may then supply
   * the PVs.
   */
  private Optional<String> objectionToClassWithoutVolumes() {
    boolean losesProvisioner =
        namesAnotherClass() && !nextClassMaySupplyAVolume() && classes.mayProvision(oldClass());
    if (!losesProvisioner) {
      return Optional.empty();
    }
    return adviseReserving(
        "%s would create the PVC with the StorageClass \"%s\", which has neither a provisioner nor a pool of free PVs"
            .formatted(next.creator(), namedClass()));
  }

  private boolean namesAnotherClass() {
    return !ClaimFields.leavesClassUnset(next.json()) && !namedClass().equals(oldClass());
  }

  /** Objects if a provisioner created the old PV, and the next PVC names a class that is gone. */
  private Optional<String> objectionToDeletedClass() {
    if (namedClass().equals(NO_CLASS) || !VolumeOrigin.wasProvisioned(volume)) {
      return Optional.empty();
    }
    boolean staysPending =
        classes.isKnownToBeMissing(namedClass())
            && !classes.hasFreeVolume(namedClass())
            && usesStorageClasses();
    if (!staysPending) {
      return Optional.empty();
    }
    return Optional.of(
        "%s would create the PVC with the StorageClass \"%s\", which does not exist. Create that StorageClass again"
            .formatted(next.creator(), namedClass()));
  }

  private Optional<String> objectionToDeletedDataSource() {
    JsonNode source = ClaimFields.dataSource(next.json());
    String description = ClaimFields.describeSource(source);
    boolean isTheOldClaim =
        description.equals("PersistentVolumeClaim " + ObjectFields.name(oldClaim))
            && ClaimFields.sourceNamespace(source, api.namespace()).equals(api.namespace());
    if (!isTheOldClaim && !ClaimCopy.isDataSourceGone(source, api, reads)) {
      return Optional.empty();
    }
    return Optional.of(
        "%s would create the PVC from the data source %s, which would not exist by then. %s"
            .formatted(next.creator(), description, next.howToChange()));
  }

  private String chosenByHand() {
    return "PV %s was chosen by hand, so a new PVC would get no volume, or an unrelated one"
        .formatted(volume.name());
  }

  private static Optional<String> adviseReserving(String problem) {
    return Optional.of(
        problem
            + ". Create the next PV with a claimRef that has this PVC's namespace and name, and no uid");
  }

  /** Whether the class that the next PVC will have may supply a volume. */
  private boolean nextClassMaySupplyAVolume() {
    if (!ClaimFields.leavesClassUnset(next.json())) {
      return maySupplyAVolume(namedClass());
    }
    Optional<String> defaultClass = classes.defaultClass();
    if (defaultClass.isPresent()) {
      return maySupplyAVolume(defaultClass.get());
    }
    // RBAC forbids looking up the default class. If the old PVC got none, assume that the cluster
    // still has none. Otherwise assume that the default class supplies a volume.
    return !ClaimFields.leavesClassUnset(oldClaim);
  }

  /** Whether the class may have a provisioner, or has a free PV that is assumed to be empty. */
  private boolean maySupplyAVolume(String nextClass) {
    return classes.mayProvision(nextClass)
        || (areFreeVolumesAssumedEmpty(nextClass) && classes.hasFreeVolume(nextClass));
  }

  /** Whether every free PV of the class is assumed to be empty, and not to hold unrelated data. */
  private boolean areFreeVolumesAssumedEmpty(String nextClass) {
    if (nextClass.equals(NO_CLASS)) {
      return false;
    }
    if (!nextClass.equals(oldClass())) {
      return true; // How the old PV was chosen says nothing against the PVs of another class.
    }
    // The old PV may have been chosen for its data, and so may the other PVs of its class. They
    // count as a pool of empty disks only if the old PV is local, and its PVC did not name it.
    return VolumeFields.pinnedNode(volume.json()).isPresent() && !ClaimFields.wasPreBound(oldClaim);
  }

  /**
   * Whether the cluster uses StorageClasses at all. A simulated cluster may have none, so a missing
   * class means nothing there. A real provisioner puts its name on each PV, so that annotation
   * shows that the cluster uses classes, even if its last one was deleted.
   */
  private boolean usesStorageClasses() {
    return VolumeOrigin.namesItsProvisioner(volume) || classes.isAnyKnownToExist();
  }

  /** The StorageClass of the old PVC; {@code NO_CLASS} if it has none. */
  private String oldClass() {
    return ClaimFields.storageClass(oldClaim).orElse(NO_CLASS);
  }

  /** The StorageClass that the next PVC names; {@code NO_CLASS} if it names none. */
  private String namedClass() {
    return ClaimFields.storageClass(next.json()).orElse(NO_CLASS);
  }

  private boolean isReservedForTheClaim(JsonNode other) {
    return VolumeFields.isReserved(other)
        && VolumeFields.refersTo(other, api.namespace(), ObjectFields.name(oldClaim));
  }
}

package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.StorageClassFields.NO_CLASS;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.StorageClassFields;
import io.github.csihealth.reconcile.internal.objects.VolumeFields;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Checks for the known ways in which the next PVC gets no volume, or an unrelated one. It does not
 * predict Kubernetes' binder, so a PVC that breaks no rule may still get none.
 *
 * @param oldClaim the PVC that is to be deleted
 */
record VolumeSupply(
    NextClaim next, JsonNode oldClaim, OldVolume volume, ClusterRequests api, OptionalReads reads) {
  /** The provisioner of a StorageClass that does not exist, and of one that has only static PVs. */
  private static final Set<String> NO_PROVISIONER = Set.of("", "kubernetes.io/no-provisioner");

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
    String namedClass = classNamedBy(next.json());
    boolean changesClass =
        !ClaimFields.leavesClassUnset(next.json()) && !namedClass.equals(oldClass());
    if (!changesClass || nextClassMaySupplyAVolume() || !mayProvision(oldClass())) {
      return Optional.empty();
    }
    return adviseReserving(
        "%s would create the PVC with the StorageClass \"%s\", which has neither a provisioner nor a pool of free PVs"
            .formatted(next.creator(), namedClass));
  }

  private Optional<String> objectionToDeletedClass() {
    String namedClass = classNamedBy(next.json());
    if (namedClass.equals(NO_CLASS) || !VolumeOrigin.wasProvisioned(volume)) {
      return Optional.empty();
    }
    boolean isMissing =
        reads.ifAllowed(() -> api.storageClass(namedClass).isMissingNode()).orElse(false);
    if (!isMissing || hasFreeVolume(namedClass) || !usesStorageClasses()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s would create the PVC with the StorageClass \"%s\", which does not exist. Create that StorageClass again"
            .formatted(next.creator(), namedClass));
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
      return maySupplyAVolume(classNamedBy(next.json()));
    }
    Optional<String> defaultClass = reads.ifAllowed(api::defaultStorageClass);
    if (defaultClass.isPresent()) {
      return maySupplyAVolume(defaultClass.get());
    }
    // RBAC forbids looking up the default class. If the old PVC got none, assume that the cluster
    // still has none. Otherwise assume that the default class supplies a volume.
    return !ClaimFields.leavesClassUnset(oldClaim);
  }

  /** Whether the class may have a provisioner, or has a pool with a free PV. */
  private boolean maySupplyAVolume(String nextClass) {
    return mayProvision(nextClass) || (isPool(nextClass) && hasFreeVolume(nextClass));
  }

  /**
   * Whether any free PV of the next class can serve as an empty volume. In the old class, that is
   * assumed only for local PVs, and only if the old PVC did not name its PV. Other free PVs there
   * may hold unrelated data.
   */
  private boolean isPool(String nextClass) {
    if (nextClass.equals(NO_CLASS)) {
      return false;
    }
    boolean isFromLocalPool =
        VolumeFields.pinnedNode(volume.json()).isPresent() && !ClaimFields.wasPreBound(oldClaim);
    return !nextClass.equals(oldClass()) || isFromLocalPool;
  }

  /**
   * Whether the cluster uses StorageClasses at all. A simulated cluster may have none, so a missing
   * class means nothing there. A real provisioner puts its name on each PV, so that annotation
   * shows that the cluster uses classes, even if its last one was deleted.
   */
  private boolean usesStorageClasses() {
    return VolumeOrigin.namesItsProvisioner(volume)
        || reads.ifAllowed(api::hasStorageClasses).orElse(false);
  }

  private String oldClass() {
    return classNamedBy(oldClaim);
  }

  /** The StorageClass that a PVC names; {@code NO_CLASS} if it names none. */
  private static String classNamedBy(JsonNode claim) {
    return ClaimFields.storageClass(claim).orElse(NO_CLASS);
  }

  /** Whether the StorageClass has a provisioner, or RBAC forbids finding out. */
  private boolean mayProvision(String storageClass) {
    if (storageClass.equals(NO_CLASS)) {
      return false;
    }
    Optional<JsonNode> found = reads.ifAllowed(() -> api.storageClass(storageClass));
    return found.isEmpty() || !NO_PROVISIONER.contains(StorageClassFields.provisioner(found.get()));
  }

  private boolean hasFreeVolume(String storageClass) {
    return api.hasVolume(
        other ->
            !VolumeFields.hasClaimRef(other)
                && !ObjectFields.isTerminating(other)
                && VolumeFields.hasStorageClass(other, storageClass));
  }

  private boolean isReservedForTheClaim(JsonNode other) {
    return VolumeFields.isReserved(other)
        && VolumeFields.refersTo(other, api.namespace(), ObjectFields.name(oldClaim));
  }
}

package io.github.csihealth.reconcile.internal.replace;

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
 * @param old the PVC that is to be deleted
 */
record VolumeSupply(
    NextClaim next, JsonNode old, OldVolume volume, ClusterRequests api, OptionalReads reads) {
  private static final Set<String> NO_PROVISIONER = Set.of("", "kubernetes.io/no-provisioner");

  /** Returns the objection of the first rule that has one, unless a PV is reserved for the PVC. */
  Optional<String> objection() {
    List<Supplier<Optional<String>>> rules =
        List.of(
            this::namesTheOldVolume,
            this::followsAHandPickedVolume,
            this::movesToAClassWithoutVolumes,
            this::namesADeletedClass,
            this::namesADeletedDataSource);
    for (Supplier<Optional<String>> rule : rules) {
      Optional<String> objection = rule.get();
      if (objection.isPresent()) {
        return api.hasVolume(this::isReservedForTheClaim) ? Optional.empty() : objection;
      }
    }
    return Optional.empty();
  }

  private Optional<String> namesTheOldVolume() {
    if (!ClaimFields.volumeName(next.json()).equals(volume.name())) {
      return Optional.empty();
    }
    return adviseReserving(chosenByHand() + ", and its manifest must drop the volumeName");
  }

  private Optional<String> followsAHandPickedVolume() {
    if (!volume.wasHandPickedFor(old) || maySupplyAVolume()) {
      return Optional.empty();
    }
    return adviseReserving(chosenByHand());
  }

  /** If the old class has no provisioner either, StorageClasses do not show how volumes come. */
  private Optional<String> movesToAClassWithoutVolumes() {
    String nextClass = ClaimFields.storageClass(next.json()).orElse(oldClass());
    if (nextClass.equals(oldClass()) || maySupplyAVolume() || !mayProvision(oldClass())) {
      return Optional.empty();
    }
    return adviseReserving(
        "%s would create the PVC with the StorageClass \"%s\", which has neither a provisioner nor a pool of free PVs"
            .formatted(next.creator(), nextClass));
  }

  private Optional<String> namesADeletedClass() {
    String nextClass = ClaimFields.storageClass(next.json()).orElse("");
    if (nextClass.isEmpty() || !volume.wasProvisioned()) {
      return Optional.empty();
    }
    boolean isMissing =
        reads.ifAllowed(() -> api.storageClass(nextClass).isMissingNode()).orElse(false);
    if (!isMissing || hasFreeVolume(nextClass) || !usesStorageClasses()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s would create the PVC with the StorageClass \"%s\", which does not exist. Create that StorageClass again"
            .formatted(next.creator(), nextClass));
  }

  private Optional<String> namesADeletedDataSource() {
    JsonNode source = ClaimFields.dataSource(next.json());
    String description = ClaimFields.describeSource(source);
    boolean isTheOldClaim =
        description.equals("PersistentVolumeClaim " + ObjectFields.name(old))
            && ClaimFields.sourceNamespace(source, api.namespace()).equals(api.namespace());
    if (!isTheOldClaim && !reads.ifAllowed(() -> ClaimCopy.isGone(source, api)).orElse(false)) {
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

  /** Whether the next class has a provisioner or a pool of PVs, or cannot be known. */
  private boolean maySupplyAVolume() {
    Optional<String> nextClass = classWithDefault();
    if (nextClass.isEmpty() || mayProvision(nextClass.get())) {
      return true;
    }
    return isPool(nextClass.get()) && hasFreeVolume(nextClass.get());
  }

  /** Beside a PV that was chosen by hand, free ones may hold other data, unless they are local. */
  private boolean isPool(String nextClass) {
    boolean isLocal =
        VolumeFields.pinnedNode(volume.json()).isPresent() && !ClaimFields.namedItsVolume(old);
    return !nextClass.isEmpty() && (!nextClass.equals(oldClass()) || isLocal);
  }

  /** Without any sign of them, volumes come from something else, such as a simulated cluster. */
  private boolean usesStorageClasses() {
    return volume.namesItsProvisioner() || reads.ifAllowed(api::hasStorageClasses).orElse(false);
  }

  private String oldClass() {
    return ClaimFields.storageClass(old).orElse("");
  }

  /** The class that the PVC will have, or "" for none; empty if the default cannot be known. */
  private Optional<String> classWithDefault() {
    Optional<String> name =
        ClaimFields.storageClass(next.json()).or(() -> reads.ifAllowed(api::defaultStorageClass));
    if (name.isEmpty() && ClaimFields.storageClass(old).isEmpty()) {
      return Optional.of(""); // There was no default when the old PVC was bound.
    }
    return name;
  }

  private boolean mayProvision(String storageClass) {
    if (storageClass.isEmpty()) {
      return false;
    }
    Optional<JsonNode> found = reads.ifAllowed(() -> api.storageClass(storageClass));
    return found.isEmpty() || !NO_PROVISIONER.contains(StorageClassFields.provisioner(found.get()));
  }

  private boolean hasFreeVolume(String storageClass) {
    return api.hasVolume(
        other ->
            !VolumeFields.hasClaimRef(other.json())
                && !ObjectFields.isTerminating(other.json())
                && ClaimFields.storageClass(other.json()).equals(Optional.of(storageClass)));
  }

  private boolean isReservedForTheClaim(OldVolume other) {
    return other.isReserved() && other.isAbout(api.namespace(), ObjectFields.name(old));
  }
}

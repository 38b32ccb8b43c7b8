package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests.OptionalReads;
import io.github.csihealth.reconcile.internal.safety.Owner;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The PVC that will take the place of a deleted one, and whether it can get a volume.
 *
 * @param creator who creates it, as the subject of a sentence
 * @param howToChange advice for a user who needs another PVC than this
 */
record NextClaim(JsonNode json, String creator, String howToChange) {
  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
  private static final Set<String> NO_PROVISIONER = Set.of("", "kubernetes.io/no-provisioner");

  /** Works out the next PVC; empty if only its owner knows, who may also supply a volume. */
  static Optional<NextClaim> after(
      JsonNode claim, ClaimPods pods, StepContext context, OptionalReads reads) {
    // A StatefulSet creates the PVC at once, before a replacer could.
    for (Owner owner : pods.owners()) {
      Optional<JsonNode> template = templateOf(owner, pods, context.api(), reads);
      if (template.isPresent()) {
        return Optional.of(
            new NextClaim(
                template.get(),
                "StatefulSet " + owner.name(),
                "Delete the StatefulSet with --cascade=orphan, which keeps its pods and PVCs, and create it with the same replicas and a matching volumeClaimTemplate"));
      }
    }
    if (context.options().recreatesClaims()) {
      return Optional.of(new NextClaim(ClaimCopy.toRecord(claim), "The replacer", "Edit the PVC"));
    }
    JsonNode manifest =
        Response.parse(claim.at("/metadata/annotations").path(LAST_APPLIED).asText());
    if (!manifest.has("spec")) {
      return Optional.empty();
    }
    return Optional.of(
        new NextClaim(manifest, "The last applied manifest", "Correct the manifest, and apply it"));
  }

  private static Optional<JsonNode> templateOf(
      Owner owner, ClaimPods pods, ClusterRequests api, OptionalReads reads) {
    if (!owner.isStatefulSet()) {
      return Optional.empty();
    }
    return reads.ifAllowed(api::statefulSets).orElse(List.of()).stream()
        .filter(set -> ObjectFields.uid(set).equals(owner.uid()))
        .flatMap(set -> elements(set.at("/spec/volumeClaimTemplates")))
        .filter(template -> pods.isClaimOfTemplate(ObjectFields.name(template)))
        .findFirst();
  }

  /** Says why this PVC would get no volume, or an unrelated one, unless one is reserved for it. */
  Optional<String> missingVolume(
      JsonNode old, OldVolume volume, ClusterRequests api, OptionalReads reads) {
    String chosenByHand =
        "PV %s was chosen by hand, so a new PVC would get no volume, or an unrelated one"
            .formatted(volume.name());
    if (json.at("/spec/volumeName").asText().equals(volume.name())) {
      return Optional.of(chosenByHand + ", and its manifest must drop the volumeName");
    }
    String oldClass = ClaimFields.storageClass(old).orElse("");
    boolean isHandPicked = volume.wasHandPickedFor(old);
    if (!isHandPicked && ClaimFields.storageClass(json).orElse(oldClass).equals(oldClass)) {
      return Optional.empty(); // Whatever supplied the old volume supplies the next.
    }
    Optional<String> known = storageClass(old, api, reads);
    if (known.isEmpty() || mayProvision(known.get(), api, reads)) {
      return Optional.empty();
    }
    String nextClass = known.get();
    // Beside a PV that was chosen by hand, free ones may hold other data, unless they are local.
    boolean isLocal =
        volume.json().path("spec").has("nodeAffinity") && !ClaimFields.namedItsVolume(old);
    boolean isPool = !nextClass.isEmpty() && (!nextClass.equals(oldClass) || isLocal);
    if (isPool && api.hasVolume(other -> isFree(other.json(), nextClass))) {
      return Optional.empty();
    }
    if (isHandPicked) {
      return Optional.of(chosenByHand);
    }
    if (!mayProvision(oldClass, api, reads)) {
      return Optional.empty(); // Volumes are supplied in a way that StorageClasses do not show.
    }
    return Optional.of(
        "%s would create the PVC with the StorageClass \"%s\", which has neither a provisioner nor a pool of free PVs"
            .formatted(creator, nextClass));
  }

  /** The class that the PVC will have, or "" for none; empty if the default cannot be known. */
  private Optional<String> storageClass(JsonNode old, ClusterRequests api, OptionalReads reads) {
    Optional<String> name =
        ClaimFields.storageClass(json).or(() -> reads.ifAllowed(api::defaultStorageClass));
    if (name.isEmpty() && ClaimFields.storageClass(old).isEmpty()) {
      return Optional.of(""); // There was no default when the old PVC was bound.
    }
    return name;
  }

  private static boolean mayProvision(String name, ClusterRequests api, OptionalReads reads) {
    if (name.isEmpty()) {
      return false;
    }
    Optional<JsonNode> found = reads.ifAllowed(() -> api.storageClass(name));
    return found.isEmpty() || !NO_PROVISIONER.contains(found.get().path("provisioner").asText());
  }

  private static boolean isFree(JsonNode volume, String storageClass) {
    return !volume.path("spec").hasNonNull("claimRef")
        && !ObjectFields.isTerminating(volume)
        && ClaimFields.storageClass(volume).equals(Optional.of(storageClass));
  }
}

package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.Quantities;
import io.github.csihealth.reconcile.internal.safety.Owner;
import java.util.List;
import java.util.Optional;

/** Reads and compares the fields of PVCs and their templates that matter to a replacement. */
final class ClaimFields {
  private ClaimFields() {}

  static List<String> finalizers(JsonNode claim) {
    return texts(claim.at("/metadata/finalizers"));
  }

  /**
   * Whether the PVC is that of a generic ephemeral volume, which is created and deleted with its
   * pod.
   */
  static boolean isEphemeral(JsonNode claim) {
    return Owner.controllerOrFirst(claim).kind().equals("Pod");
  }

  /** The name of the PVC's StorageClass; empty if the PVC leaves that to the cluster's default. */
  static Optional<String> storageClass(JsonNode claim) {
    JsonNode annotation =
        claim.at("/metadata/annotations").path("volume.beta.kubernetes.io/storage-class");
    JsonNode name = annotation.isTextual() ? annotation : claim.at("/spec/storageClassName");
    return Optional.ofNullable(name.textValue());
  }

  /**
   * Describes why the next PVC cannot replace the old one, such as "1Gi instead of 500Gi"; empty if
   * it can. More space and more access modes are accepted.
   */
  static Optional<String> difference(JsonNode old, JsonNode next) {
    if (Quantities.isLess(size(next), size(old))) {
      return Optional.of("%s instead of %s".formatted(size(next), size(old)));
    }
    Optional<String> oldClass = storageClass(old);
    Optional<String> nextClass = storageClass(next);
    if (oldClass.isPresent() && nextClass.isPresent() && !nextClass.equals(oldClass)) {
      return Optional.of(
          "the StorageClass \"%s\" instead of \"%s\"".formatted(nextClass.get(), oldClass.get()));
    }
    if (!volumeMode(next).equals(volumeMode(old))) {
      return Optional.of(
          "the volumeMode %s instead of %s".formatted(volumeMode(next), volumeMode(old)));
    }
    if (!accessModes(next).isEmpty() && !accessModes(next).containsAll(accessModes(old))) {
      return Optional.of(
          "the accessModes %s instead of %s".formatted(accessModes(next), accessModes(old)));
    }
    return Optional.empty();
  }

  private static String size(JsonNode claim) {
    return claim.at("/spec/resources/requests/storage").asText();
  }

  private static String volumeMode(JsonNode claim) {
    return claim.at("/spec/volumeMode").asText("Filesystem");
  }

  private static List<String> accessModes(JsonNode claim) {
    return texts(claim.at("/spec/accessModes"));
  }

  private static List<String> texts(JsonNode array) {
    return elements(array).map(JsonNode::asText).toList();
  }
}

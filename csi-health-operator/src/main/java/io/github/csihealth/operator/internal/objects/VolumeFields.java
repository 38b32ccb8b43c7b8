package io.github.csihealth.operator.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the fields of a PersistentVolume (PV). */
public final class VolumeFields {
  /**
   * Matches the keys of a node affinity that name a single node. Drivers have topology keys of
   * their own, such as {@code topology.topolvm.io/node}.
   */
  private static final Pattern NODE_KEY =
      Pattern.compile("(?i)metadata\\.name|(.*/)?(host|node)([-_.]?(name|id))?");

  private VolumeFields() {}

  /** Whether the PV is or was bound to a PVC, or is reserved for one. */
  public static boolean hasClaimRef(JsonNode volume) {
    return !claimRef(volume).isMissingNode() && !claimRef(volume).isNull();
  }

  public static String claimNamespace(JsonNode volume) {
    return claimRef(volume).path("namespace").asText();
  }

  public static String claimName(JsonNode volume) {
    return claimRef(volume).path("name").asText();
  }

  public static String claimUid(JsonNode volume) {
    return claimRef(volume).path("uid").asText("");
  }

  /** Whether the PV is or was bound to a PVC of this name, or is reserved for one. */
  public static boolean refersTo(JsonNode volume, String namespace, String claimName) {
    return claimNamespace(volume).equals(namespace) && claimName(volume).equals(claimName);
  }

  /** Whether the PV is reserved for the next PVC of a name: its {@code claimRef} has no UID. */
  public static boolean isReserved(JsonNode volume) {
    return !claimName(volume).isEmpty() && claimUid(volume).isEmpty();
  }

  private static JsonNode claimRef(JsonNode volume) {
    return volume.at("/spec/claimRef");
  }

  public static boolean hasStorageClass(JsonNode volume, String name) {
    // A PV names its StorageClass in the same field and annotation as a PVC.
    return ClaimFields.storageClass(volume).equals(Optional.of(name));
  }

  /**
   * Whether the PV only stands in for a volume of another cluster, so that its reclaim policy has
   * no effect. vcluster creates such PVs, and gives them both of these marks.
   */
  public static boolean isPlaceholder(JsonNode volume) {
    return ObjectFields.labels(volume).has("vcluster.loft.sh/fake-pv")
        || volume.at("/spec/flexVolume/driver").asText().equals("fake");
  }

  public static String reclaimPolicy(JsonNode volume) {
    return volume.at("/spec/persistentVolumeReclaimPolicy").asText();
  }

  /** The only node that the node affinity of this PV allows, if there is one. */
  public static Optional<String> pinnedNode(JsonNode volume) {
    JsonNode terms = volume.at("/spec/nodeAffinity/required/nodeSelectorTerms");
    if (terms.size() != 1) {
      return Optional.empty(); // The PV has no node affinity, or one with several alternatives.
    }
    JsonNode term = terms.at("/0");
    for (JsonNode requirement :
        Iterables.concat(term.path("matchExpressions"), term.path("matchFields"))) {
      if (selectsOneNode(requirement)) {
        return Optional.of(requirement.at("/values/0").asText());
      }
    }
    return Optional.empty();
  }

  private static boolean selectsOneNode(JsonNode requirement) {
    return NODE_KEY.matcher(requirement.path("key").asText()).matches()
        && requirement.path("operator").asText().equals("In")
        && requirement.path("values").size() == 1;
  }
}

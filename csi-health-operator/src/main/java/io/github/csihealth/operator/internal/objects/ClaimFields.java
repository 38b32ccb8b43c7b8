package io.github.csihealth.operator.internal.objects;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Reads and compares the fields of PVCs and their templates that matter to a replacement. */
public final class ClaimFields {
  private static final Set<String> WRITE_MODES =
      Set.of("ReadWriteOnce", "ReadWriteOncePod", "ReadWriteMany");
  private static final Set<String> MULTI_NODE_READ_MODES = Set.of("ReadOnlyMany", "ReadWriteMany");
  private static final Set<String> MULTI_NODE_WRITE_MODES = Set.of("ReadWriteMany");

  /** The annotation that Kubernetes sets if it has chosen the binding, instead of a user. */
  public static final String BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller";

  /** The fields of a PVC's spec that can name a data source. */
  public static final List<String> DATA_SOURCES = List.of("dataSource", "dataSourceRef");

  private ClaimFields() {}

  /** The snapshot, PVC or other object that fills the volume; not an object if there is none. */
  public static JsonNode dataSource(JsonNode claim) {
    JsonNode spec = claim.path("spec");
    return spec.path(spec.hasNonNull("dataSourceRef") ? "dataSourceRef" : "dataSource");
  }

  public static String describeSource(JsonNode source) {
    return sourceKind(source) + " " + sourceName(source);
  }

  public static String sourceKind(JsonNode source) {
    return source.path("kind").asText();
  }

  public static String sourceName(JsonNode source) {
    return source.path("name").asText();
  }

  /** The namespace of a data source, which defaults to that of its PVC. */
  public static String sourceNamespace(JsonNode source, String claimNamespace) {
    return source.path("namespace").asText(claimNamespace);
  }

  public static String volumeName(JsonNode claim) {
    return claim.at("/spec/volumeName").asText();
  }

  /**
   * Whether a bound PVC was created with a {@code volumeName}, so that Kubernetes did not choose
   * its PV.
   */
  public static boolean wasPreBound(JsonNode claim) {
    return !ObjectFields.annotations(claim).has(BOUND_BY_CONTROLLER);
  }

  public static List<String> finalizers(JsonNode claim) {
    return texts(claim.at("/metadata/finalizers"));
  }

  /**
   * Whether the PVC counts as a generic ephemeral volume, which is created and deleted with its
   * pod. That is any PVC whose owner is a pod, even if that pod does not use it.
   */
  public static boolean isEphemeral(JsonNode claim) {
    return LifecycleFields.controllerOrFirstOwner(claim).path("kind").asText().equals("Pod");
  }

  /**
   * The name of the PVC's StorageClass, which may be {@link StorageClassFields#NO_CLASS}. It is
   * absent if the PVC {@linkplain #leavesClassUnset leaves its class unset}.
   */
  public static Optional<String> storageClass(JsonNode claim) {
    JsonNode annotation =
        ObjectFields.annotations(claim).path("volume.beta.kubernetes.io/storage-class");
    JsonNode name = annotation.isTextual() ? annotation : claim.at("/spec/storageClassName");
    return Optional.ofNullable(name.textValue());
  }

  /** Whether the PVC leaves its StorageClass unset, and so gets the cluster's default, if any. */
  public static boolean leavesClassUnset(JsonNode claim) {
    return storageClass(claim).isEmpty();
  }

  /**
   * Describes why the application could not work on the next PVC, such as "1Gi instead of 500Gi";
   * empty if it can.
   */
  public static Optional<String> incompatibility(JsonNode old, JsonNode next) {
    if (Quantities.isLess(size(next), size(old))) {
      return Optional.of("%s instead of %s".formatted(size(next), size(old)));
    }
    if (!volumeMode(next).equals(volumeMode(old))) {
      return Optional.of(
          "the volumeMode %s instead of %s".formatted(volumeMode(next), volumeMode(old)));
    }
    if (losesAccess(accessModes(old), accessModes(next))) {
      return Optional.of(
          "the accessModes %s instead of %s".formatted(accessModes(next), accessModes(old)));
    }
    return Optional.empty();
  }

  /**
   * Whether the old access modes allow something that the next do not. Unset modes lose nothing.
   */
  private static boolean losesAccess(List<String> old, List<String> next) {
    if (next.isEmpty()) {
      return false;
    }
    return Stream.of(WRITE_MODES, MULTI_NODE_READ_MODES, MULTI_NODE_WRITE_MODES)
        .anyMatch(modes -> hasAnyOf(old, modes) && !hasAnyOf(next, modes));
  }

  private static boolean hasAnyOf(List<String> accessModes, Set<String> wanted) {
    return !Collections.disjoint(accessModes, wanted);
  }

  /**
   * Describes how the next PVC differs from the old one, given that it has no {@link
   * #incompatibility}. Returns a sentence to append to a message; empty if nothing differs.
   */
  public static String harmlessChanges(JsonNode old, JsonNode next) {
    var changes = new ArrayList<String>();
    String oldClass = storageClass(old).orElse(NO_CLASS);
    String nextClass = storageClass(next).orElse(oldClass);
    if (!nextClass.equals(oldClass)) {
      changes.add("the StorageClass \"%s\" instead of \"%s\"".formatted(nextClass, oldClass));
    }
    if (!attributesClass(next).equals(attributesClass(old))) {
      changes.add(
          "the volumeAttributesClassName \"%s\" instead of \"%s\""
              .formatted(attributesClass(next), attributesClass(old)));
    }
    if (!accessModes(next).isEmpty()
        && !Set.copyOf(accessModes(next)).equals(Set.copyOf(accessModes(old)))) {
      changes.add(
          "the accessModes %s instead of %s".formatted(accessModes(next), accessModes(old)));
    }
    if (Quantities.isLess(size(old), size(next))) {
      changes.add("%s instead of %s".formatted(size(next), size(old)));
    }
    return changes.isEmpty() ? "" : ". The new PVC has " + String.join(", and ", changes);
  }

  private static String attributesClass(JsonNode claim) {
    return claim.at("/spec/volumeAttributesClassName").asText("");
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

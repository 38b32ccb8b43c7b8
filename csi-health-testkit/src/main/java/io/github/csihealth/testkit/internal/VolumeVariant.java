package io.github.csihealth.testkit.internal;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * One of the forms that a bound PVC and its PV have in real clusters. Pods use volumes of every
 * variant, so a controller must store health for all variants.
 *
 * @param handlePattern the form of the volume handle, with {@code %s} for the part that is unique
 * @param isProvisioned whether a provisioner created the PV, as opposed to an administrator
 */
public record VolumeVariant(String handlePattern, boolean isProvisioned, State state) {

  /** A static PV with a simple handle. */
  public static final VolumeVariant PLAIN =
      new VolumeVariant("vol-%s-Ab", /* isProvisioned= */ false, State.ORDINARY);

  /**
   * The forms of real drivers' volume handles. Several forms have a fixed suffix, so a controller
   * that compares only the end of a handle mixes up volumes. {@link #varying} needs as many entries
   * as there are {@link State}s.
   */
  private static final List<String> HANDLE_PATTERNS =
      List.of(
          "projects/shop/zones/%s/disks/data", // Google Persistent Disk
          "nfs.example.com#export/k8s#%s##", // NFS
          "fs-0a1b2c3d4e5f67890::fsap-%s", // Amazon EFS
          "/subscriptions/6f1c2a9e-4b7d-4e0a-9c3f-58d2e7b1a640/resourceGroups/MC_Shop_Production_westeurope/providers/Microsoft.Compute/disks/%s", // Azure Disk, longer than 128 bytes
          "0001-0009-rook-ceph-0000000000000002-%s", // Ceph
          "[Datastore 1] kubevols/%s/data.vmdk", // vSphere
          "pvc-%s", // Longhorn and Trident use the name of the PV.
          "smb.example.com/Büro$#%s#data", // SMB
          "%s:data");

  /**
   * By how many places the static variants rotate {@link #HANDLE_PATTERNS}, so that each state is
   * combined with two forms of handle. Any shift that changes the order would do.
   */
  private static final int STATIC_PATTERN_SHIFT = 3;

  /** What is special about a PVC that is in use. */
  public enum State {
    ORDINARY("in no special state"),
    TERMINATING("Terminating, but its pod still runs"),
    VOLUME_TERMINATING("bound to a PV that is Terminating, but protected by its finalizer"),
    RESIZING("being expanded"),
    MODIFYING("changing its VolumeAttributesClass"),
    BLOCK("a raw block volume with the access mode ReadWriteOncePod"),
    SHARED("ReadWriteMany"),
    READ_ONLY("ReadOnlyMany"),
    EPHEMERAL("a generic ephemeral volume, which its pod owns");

    private final String text;

    State(String text) {
      this.text = text;
    }
  }

  /** A way in which variants can differ from {@link #PLAIN}. */
  public enum Aspect {
    HANDLE,
    /** The {@link State}, and whether the PV is provisioned. */
    STATE
  }

  /**
   * Returns two variants for each {@link State}, which differ from {@link #PLAIN} only in the given
   * aspects. If the handles vary, each form occurs once in each half of the list. If the states
   * vary, each state occurs once in each half; the first half then has provisioned PVs, and the
   * second static PVs. Otherwise the list contains duplicates.
   */
  public static List<VolumeVariant> varying(Set<Aspect> aspects) {
    return fullyVaried().stream().map(variant -> variant.keepingOnly(aspects)).toList();
  }

  /** Returns a provisioned variant for each state, followed by a static variant for each state. */
  private static List<VolumeVariant> fullyVaried() {
    var variants = new ArrayList<VolumeVariant>();
    for (boolean isProvisioned : List.of(true, false)) {
      int shift = isProvisioned ? 0 : STATIC_PATTERN_SHIFT;
      State[] states = State.values();
      for (int i = 0; i < states.length; i++) {
        String pattern = HANDLE_PATTERNS.get((i + shift) % HANDLE_PATTERNS.size());
        variants.add(new VolumeVariant(pattern, isProvisioned, states[i]));
      }
    }
    return variants;
  }

  /** Returns this variant with all other aspects reset to those of {@link #PLAIN}. */
  private VolumeVariant keepingOnly(Set<Aspect> aspects) {
    String pattern = aspects.contains(Aspect.HANDLE) ? handlePattern : PLAIN.handlePattern;
    if (aspects.contains(Aspect.STATE)) {
      return new VolumeVariant(pattern, isProvisioned, state);
    }
    return new VolumeVariant(pattern, PLAIN.isProvisioned, PLAIN.state);
  }

  public VolumeVariant withState(State other) {
    return new VolumeVariant(handlePattern, isProvisioned, other);
  }

  public String handle(String id) {
    return handlePattern.formatted(id);
  }

  public String volumeName(String id) {
    return (isProvisioned ? "pvc-" : "pv-") + id;
  }

  /** Changes a plain PVC into this variant. To make it Terminating, delete it after creating it. */
  public ObjectNode adaptClaim(ObjectNode claim, String driver) {
    adaptSpec(claim.withObject("/spec"));
    claim.withObject("/status").set("accessModes", claim.at("/spec/accessModes"));
    if (isProvisioned) {
      claim
          .withObject("/metadata/annotations")
          .put("pv.kubernetes.io/bound-by-controller", "yes")
          .put("volume.kubernetes.io/storage-provisioner", driver);
    }
    switch (state) {
      case TERMINATING ->
          claim.withArray("/metadata/finalizers").add("kubernetes.io/pvc-protection");
      case RESIZING -> {
        claim.withObject("/spec/resources/requests").put("storage", "100Gi");
        claim.withObject("/status/allocatedResourceStatuses").put("storage", "NodeResizePending");
        addCondition(claim, "Resizing");
        addCondition(claim, "FileSystemResizePending");
      }
      case MODIFYING -> {
        claim.withObject("/spec").put("volumeAttributesClassName", "gold");
        claim
            .withObject("/status/modifyVolumeStatus")
            .put("targetVolumeAttributesClassName", "gold")
            .put("status", "InProgress");
        addCondition(claim, "ModifyingVolume");
      }
      case EPHEMERAL ->
          claim
              .withArray("/metadata/ownerReferences")
              .addObject()
              .put("apiVersion", "v1")
              .put("kind", "Pod")
              .put("name", "job")
              .put("uid", "3f0e8a52-7c1d-4b69-a2e4-90d5c6b7f813")
              .put("controller", true);
      default -> {}
    }
    return claim;
  }

  /** Changes a plain PV into this variant. To make it Terminating, delete it after creating it. */
  public ObjectNode adaptVolume(ObjectNode volume, String driver) {
    ObjectNode spec = volume.withObject("/spec");
    adaptSpec(spec);
    spec.put("persistentVolumeReclaimPolicy", isProvisioned ? "Delete" : "Retain");
    if (isProvisioned) {
      volume.withObject("/metadata/annotations").put("pv.kubernetes.io/provisioned-by", driver);
    }
    if (state == State.VOLUME_TERMINATING) {
      volume.withArray("/metadata/finalizers").add("kubernetes.io/pv-protection");
    }
    return volume;
  }

  private void adaptSpec(ObjectNode spec) {
    if (isProvisioned) {
      spec.put("storageClassName", "fast");
    }
    switch (state) {
      case BLOCK -> spec.put("volumeMode", "Block").putArray("accessModes").add("ReadWriteOncePod");
      case SHARED -> spec.putArray("accessModes").add("ReadWriteMany");
      case READ_ONLY -> spec.putArray("accessModes").add("ReadOnlyMany");
      default -> {}
    }
  }

  private static void addCondition(ObjectNode claim, String type) {
    claim.withArray("/status/conditions").addObject().put("type", type).put("status", "True");
  }

  /** Adds the form of the volume handle to {@link #toString}, unless it is the plain one. */
  public String describeWithHandle() {
    if (handlePattern.equals(PLAIN.handlePattern)) {
      return toString();
    }
    return this + ". Its volume handle has the form " + handle("ID");
  }

  @Override
  public String toString() {
    return "The PVC is %s. Its PV is %s"
        .formatted(state.text, isProvisioned ? "provisioned" : "static, without a StorageClass");
  }
}

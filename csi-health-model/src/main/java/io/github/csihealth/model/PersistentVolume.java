package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import java.util.List;
import java.util.Set;

/**
 * What a PersistentVolume says about the claim and the driver behind it.
 *
 * @param driver the name of the CSI driver; empty if the volume is not a CSI volume
 * @param volumeHandle the driver's id of the volume
 * @param claimUid the uid of the claim that the volume is reserved for; empty if none
 * @param isBound whether the volume's phase is Bound. A Terminating PV stays Bound, and in use,
 *     until its PVC is deleted
 * @param problems what could not be read, with its path
 */
public record PersistentVolume(
    String name,
    String driver,
    String volumeHandle,
    String claimUid,
    boolean isBound,
    Set<AccessMode> accessModes,
    VolumeMode volumeMode,
    List<String> problems) {

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("PersistentVolume");

  public PersistentVolume {
    accessModes = ImmutableSet.copyOf(accessModes);
    problems = ImmutableList.copyOf(problems);
  }

  /** A volume that was read without problems. */
  public PersistentVolume(
      String name,
      String driver,
      String volumeHandle,
      String claimUid,
      boolean isBound,
      Set<AccessMode> accessModes,
      VolumeMode volumeMode) {
    this(name, driver, volumeHandle, claimUid, isBound, accessModes, volumeMode, List.of());
  }

  /**
   * Reads a volume as the API server sends it.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static PersistentVolume parse(String json) {
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a PV as {@link #parse} does, from a Jackson 2 tree, which is neither changed nor kept.
   */
  public static PersistentVolume fromTree(JsonNode json) {
    return read(OBJECTS.only(json));
  }

  /**
   * Reads the volumes in a list, as the API server or {@code kubectl get -o json} gives it. Objects
   * of other kinds in it are left out. What is no list is read as by {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<PersistentVolume> parseList(String json) {
    return OBJECTS.all(JsonText.read(json)).stream()
        .map(PersistentVolume::read)
        .collect(ImmutableList.toImmutableList());
  }

  private static PersistentVolume read(JsonPart volume) {
    JsonPart metadata = volume.object("metadata");
    JsonPart spec = volume.object("spec");
    JsonPart csi = spec.object("csi");
    VolumeMode mode = spec.constant("volumeMode", VolumeMode.values(), VolumeMode::value);
    return new PersistentVolume(
        metadata.text("name"),
        csi.text("driver"),
        csi.text("volumeHandle"),
        spec.object("claimRef").text("uid"),
        volume.object("status").text("phase").equals("Bound"),
        spec.constants("accessModes", AccessMode.values(), AccessMode::value),
        mode == null ? VolumeMode.FILESYSTEM : mode,
        volume.problems());
  }

  /** Whether volume and claim are bound to each other. Both must say so. */
  public boolean isBoundTo(Claim claim) {
    return isBound
        && claim.isBound()
        && !claim.uid().isEmpty()
        && claimUid.equals(claim.uid())
        && name.equals(claim.volumeName());
  }
}

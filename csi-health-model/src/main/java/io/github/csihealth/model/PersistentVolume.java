package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a PersistentVolume (PV) that link a CSI driver's volume to its
 * PersistentVolumeClaim (PVC). A PV stores no health itself. Create one with {@link #parse}.
 *
 * <pre>{@code
 * PersistentVolume volume = PersistentVolume.parse(volumeJson);
 * Claim claim = Claim.parse(claimJson);
 * if (volume.isBoundTo(claim)) {
 *   System.out.println(volume.volumeHandle() + ": " + claim.health().state());
 * }
 * }</pre>
 *
 * <p>A Jackson 2 or 3 mapper reads the Kubernetes object as {@link #parse} does, so you can also
 * convert a typed object of your client. The mapper writes this record in another form, without
 * {@code metadata}, and reads that form too. It throws for any other JSON.
 *
 * @param driver the name of the CSI driver; empty if the PV has no {@code spec.csi}. For in-tree
 *     PVs, see {@link #fromMigratedTree}
 * @param volumeHandle the driver's ID of the volume, from {@code spec.csi.volumeHandle}. Reports
 *     are keyed by it
 * @param claimUid the UID of the PVC that the PV is reserved for; empty if there is none
 * @param isBound whether the PV's phase is Bound. A Terminating PV stays Bound, and in use, until
 *     its PVC is deleted
 * @param volumeMode the volume mode, which is {@code FILESYSTEM} if the PV names none
 * @param problems the fields that could not be parsed, each with its JSON path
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

  /** The CSI driver that serves each migrated in-tree volume source, by its field in the spec. */
  private static final ImmutableMap<String, String> DRIVER_BY_SOURCE =
      ImmutableMap.of(
          "awsElasticBlockStore", "ebs.csi.aws.com",
          "azureDisk", "disk.csi.azure.com",
          "azureFile", "file.csi.azure.com",
          "cinder", "cinder.csi.openstack.org",
          "gcePersistentDisk", "pd.csi.storage.gke.io",
          "portworxVolume", "pxd.portworx.com",
          "vsphereVolume", "csi.vsphere.vmware.com");

  /** Creates a PV. A null mode becomes {@code FILESYSTEM}, as in Kubernetes. */
  public PersistentVolume(
      String name,
      String driver,
      String volumeHandle,
      String claimUid,
      boolean isBound,
      Set<AccessMode> accessModes,
      @Nullable VolumeMode volumeMode,
      List<String> problems) {
    this.name = requireNonNull(name, "name");
    this.driver = requireNonNull(driver, "driver");
    this.volumeHandle = requireNonNull(volumeHandle, "volumeHandle");
    this.claimUid = requireNonNull(claimUid, "claimUid");
    this.isBound = isBound;
    this.accessModes = ImmutableSet.copyOf(requireNonNull(accessModes, "accessModes"));
    this.volumeMode = requireNonNullElse(volumeMode, VolumeMode.FILESYSTEM);
    this.problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
  }

  /** Creates a PV with no {@link #problems}. */
  public PersistentVolume(
      String name,
      String driver,
      String volumeHandle,
      String claimUid,
      boolean isBound,
      Set<AccessMode> accessModes,
      @Nullable VolumeMode volumeMode) {
    this(name, driver, volumeHandle, claimUid, isBound, accessModes, volumeMode, List.of());
  }

  /**
   * Parses a PV from the JSON that the API server returns. Fields that cannot be read are listed in
   * {@link #problems}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static PersistentVolume parse(String json) {
    requireNonNull(json, "json");
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a PV from a Jackson 2 tree, by the rules of {@link #parse}. The tree is neither modified
   * nor retained.
   */
  public static PersistentVolume fromTree(JsonNode json) {
    requireNonNull(json, "json");
    return read(OBJECTS.single(json));
  }

  /**
   * Reads an in-tree PV that a CSI driver serves, such as one of EKS's {@code gp2} or a static
   * {@code azureFile} share. The driver is the one in its annotation {@code
   * pv.kubernetes.io/migrated-to}, which only provisioned PVs have, or else the one for its volume
   * source. Pass the result to {@link PodStorageHealth}, so that the conditions of that driver's
   * backends apply to it. Do not pass it to a controller or a freshness check: it has no volume
   * handle, so no health monitor polls it.
   *
   * @return empty for any other PV
   */
  public static Optional<PersistentVolume> fromMigratedTree(JsonNode json) {
    requireNonNull(json, "json");
    String driver = migratedDriver(json);
    if (driver.isEmpty() || json.path("spec").hasNonNull("csi")) {
      return Optional.empty();
    }
    PersistentVolume inTree = fromTree(json);
    return Optional.of(
        new PersistentVolume(
            inTree.name,
            driver,
            /* volumeHandle= */ "",
            inTree.claimUid,
            inTree.isBound,
            inTree.accessModes,
            inTree.volumeMode,
            inTree.problems));
  }

  /** Returns the CSI driver that serves an in-tree PV, or an empty string if there is none. */
  private static String migratedDriver(JsonNode json) {
    JsonNode annotations = json.path("metadata").path("annotations");
    String annotated = annotations.path("pv.kubernetes.io/migrated-to").asText("");
    if (!annotated.isEmpty()) {
      return annotated;
    }
    for (Map.Entry<String, String> source : DRIVER_BY_SOURCE.entrySet()) {
      if (json.path("spec").path(source.getKey()).isObject()) {
        return source.getValue();
      }
    }
    return "";
  }

  /**
   * Parses the PVs in a list from the API server or from {@code kubectl get -o json}. Objects of
   * other kinds are skipped. JSON that is not a list gives one element, as from {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<PersistentVolume> parseList(String json) {
    requireNonNull(json, "json");
    return OBJECTS.all(JsonText.read(json)).stream().map(PersistentVolume::read).toList();
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static PersistentVolume fromJackson(Map<String, Object> json) {
    return MappedObjects.persistentVolume(json);
  }

  private static PersistentVolume read(JsonPart volume) {
    JsonPart metadata = volume.object("metadata");
    JsonPart spec = volume.object("spec");
    JsonPart csi = spec.object("csi");
    VolumeMode volumeMode = VolumeMode.read(spec, "volumeMode");
    return new PersistentVolume(
        metadata.text("name"),
        csi.text("driver"),
        csi.text("volumeHandle"),
        spec.object("claimRef").text("uid"),
        volume.object("status").text("phase").equals("Bound"),
        AccessMode.readAll(spec, "accessModes"),
        volumeMode,
        volume.problems());
  }

  /**
   * Returns whether this PV and the PVC are bound to each other: both are Bound, the PV names the
   * PVC's UID, and the PVC names the PV. A recreated PVC therefore does not match its predecessor's
   * PV.
   */
  public boolean isBoundTo(Claim claim) {
    requireNonNull(claim, "claim");
    return isBound
        && claim.isBound()
        && !claim.uid().isEmpty()
        && claimUid.equals(claim.uid())
        && name.equals(claim.volumeName());
  }
}

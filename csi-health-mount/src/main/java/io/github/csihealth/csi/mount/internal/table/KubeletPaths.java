package io.github.csihealth.csi.mount.internal.table;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Where the kubelet keeps volumes. */
public final class KubeletPaths {

  /** Found in {@code KUBELET/pods/UID/volumes/...} and {@code .../volume-subpaths/...}. */
  private static final Pattern OF_A_POD = Pattern.compile("/pods/[^/]+/volume(s|-subpaths)/");

  /**
   * Matches the staging path of a raw block volume. Kubelet v1.37 sends {@code
   * .../volumeDevices/PV/dev} in health requests, and {@code .../volumeDevices/staging/PV} in
   * NodeStageVolume.
   */
  private static final Pattern BLOCK_STAGING =
      Pattern.compile(
          "(?<devices>.*/volumeDevices)/(?:(?<pvOfHealth>[^/]+)/dev|staging/(?<pvOfStage>[^/]+))");

  /**
   * Matches {@code KUBELET/plugins/kubernetes.io/csi/DRIVER/HASH/globalmount}, or a directory
   * directly in it.
   */
  private static final Pattern STAGED =
      Pattern.compile(".*/plugins/kubernetes\\.io/csi/(?<driver>[^/]+)/[^/]+/globalmount(/[^/]+)?");

  /** Matches {@code KUBELET/pods/UID/volumes/kubernetes.io~csi/PV/mount}. */
  private static final Pattern PUBLISHED =
      Pattern.compile("(?<volumeDir>.*/pods/[^/]+/volumes/kubernetes\\.io~csi/[^/]+)/mount");

  /** Matches {@code .../volumeDevices/publish/PV/UID}, where a pod gets a raw block volume. */
  private static final Pattern PUBLISHED_DEVICE =
      Pattern.compile("(?<devices>.*/volumeDevices)/publish/(?<pv>[^/]+)/[^/]+");

  /** Matches the staging directory of a file system or raw block volume, and any path in it. */
  private static final Pattern IN_STAGING =
      Pattern.compile(
          ".*/kubernetes\\.io/csi/([^/]+/[^/]+/globalmount|volumeDevices/staging/[^/]+)(/.*)?");

  private KubeletPaths() {}

  /**
   * Whether a mount shows the staging directory itself, which is on the node's disk, instead of a
   * volume that is mounted there. A mount within the staging directory does not count, because a
   * driver may bind that directory onto itself, and mount below it.
   */
  public static boolean showsStagingDirectory(Mount mount) {
    // The first test only saves the cost of the regular expression for other mounts.
    return mount.root().contains("/kubernetes.io/csi/")
        && IN_STAGING.matcher(mount.root()).matches()
        && !IN_STAGING.matcher(mount.point()).matches();
  }

  /** Whether the CSI driver with this name has staged or published the mount. */
  public static boolean belongsToDriver(Mount mount, String driverName) throws IOException {
    Matcher staged = STAGED.matcher(mount.point());
    if (staged.matches()) {
      return staged.group("driver").equals(driverName);
    }
    Matcher published = PUBLISHED.matcher(mount.point());
    if (published.matches()) {
      return hasVolumeDataOfDriver(Path.of(published.group("volumeDir")), driverName);
    }
    Matcher device = PUBLISHED_DEVICE.matcher(mount.point());
    if (device.matches()) {
      Path directory = Path.of(device.group("devices"), device.group("pv"), "data");
      return hasVolumeDataOfDriver(directory, driverName);
    }
    return false;
  }

  /** Loads Jackson only for callers that need it. */
  private static final class Json {
    static final JsonMapper MAPPER = new JsonMapper();
  }

  /** Whether the kubelet's {@code vol_data.json} in the directory names this driver. */
  private static boolean hasVolumeDataOfDriver(Path directory, String driverName)
      throws IOException {
    try {
      return Json.MAPPER
          .readTree(Files.readAllBytes(directory.resolve("vol_data.json")))
          .path("driverName")
          .asText()
          .equals(driverName);
    } catch (NoSuchFileException | JsonProcessingException e) {
      return false; // The kubelet is writing or removing the file.
    }
  }

  /** Whether a mount publishes a volume, or a subpath of a volume, to a pod. */
  static boolean isOfAPod(Mount mount) {
    return OF_A_POD.matcher(mount.point()).find();
  }

  /**
   * Returns the publish paths of the raw block volume with this staging path, because the kubelet
   * does not send them. They are derived from a file that the kubelet keeps for each pod, from
   * after NodePublishVolume until before NodeUnpublishVolume, so all of these paths must be
   * mounted.
   */
  public static List<Path> publishedDevices(Path stagingPath) {
    Matcher staging = BLOCK_STAGING.matcher(stagingPath.toString());
    if (!staging.matches()) {
      return List.of();
    }
    String devices = staging.group("devices");
    String pv = requireNonNullElse(staging.group("pvOfHealth"), staging.group("pvOfStage"));
    String[] pods = Path.of(devices, pv, "dev").toFile().list();
    if (pods == null) { // The directory does not exist, or cannot be listed.
      return List.of();
    }
    return Stream.of(pods).map(pod -> Path.of(devices, "publish", pv, pod)).toList();
  }
}

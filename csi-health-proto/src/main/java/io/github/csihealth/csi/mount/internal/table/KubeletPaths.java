package io.github.csihealth.csi.mount.internal.table;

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

  private static final Pattern OF_A_POD = Pattern.compile("/pods/[^/]+/volume(s|-subpaths)/");

  /**
   * Matches the staging path of a raw block volume. Kubelet v1.37 sends the first form in health
   * requests, and the second in NodeStageVolume.
   */
  private static final Pattern BLOCK_STAGING =
      Pattern.compile("(.*/volumeDevices)/(?:([^/]+)/dev|staging/([^/]+))");

  private static final Pattern STAGED =
      Pattern.compile(".*/plugins/kubernetes\\.io/csi/([^/]+)/[^/]+/globalmount(/[^/]+)?");

  private static final Pattern PUBLISHED =
      Pattern.compile("(.*/pods/[^/]+/volumes/kubernetes\\.io~csi/[^/]+)/mount");

  private static final Pattern PUBLISHED_DEVICE =
      Pattern.compile("(.*/volumeDevices)/publish/([^/]+)/[^/]+");

  private static final Pattern IN_STAGING =
      Pattern.compile(
          ".*/kubernetes\\.io/csi/([^/]+/[^/]+/globalmount|volumeDevices/staging/[^/]+)(/.*)?");

  private KubeletPaths() {}

  /**
   * Whether a mount shows the staging directory itself, which is on the node's disk, instead of a
   * volume that is mounted there. A driver may bind that directory onto itself, and mount below it.
   */
  public static boolean showsStagingDirectory(Mount mount) {
    return mount.root().contains("/kubernetes.io/csi/")
        && IN_STAGING.matcher(mount.root()).matches()
        && !IN_STAGING.matcher(mount.point()).matches();
  }

  /** The name of the driver that has staged or published a mount; empty for other mounts. */
  public static String driverOf(Mount mount) throws IOException {
    Matcher staged = STAGED.matcher(mount.point());
    if (staged.matches()) {
      return staged.group(1);
    }
    Matcher published = PUBLISHED.matcher(mount.point());
    if (published.matches()) {
      return driverIn(Path.of(published.group(1)));
    }
    Matcher device = PUBLISHED_DEVICE.matcher(mount.point());
    return device.matches() ? driverIn(Path.of(device.group(1), device.group(2), "data")) : "";
  }

  /** Loads Jackson only for callers that need it. */
  private static final class Json {
    static final JsonMapper MAPPER = new JsonMapper();
  }

  private static String driverIn(Path directory) throws IOException {
    try {
      return Json.MAPPER
          .readTree(Files.readAllBytes(directory.resolve("vol_data.json")))
          .path("driverName")
          .asText();
    } catch (NoSuchFileException | JsonProcessingException e) {
      return ""; // The kubelet is writing or removing the file.
    }
  }

  /** Whether a mount publishes a volume to a pod, which chooses {@code ro} for itself alone. */
  static boolean isOfAPod(Mount mount) {
    return OF_A_POD.matcher(mount.point()).find();
  }

  /**
   * Returns the publish paths of a raw block volume, which the kubelet does not send. The kubelet
   * keeps a file for each pod from after NodePublishVolume until before NodeUnpublishVolume, so all
   * of these paths must be mounted.
   */
  public static List<Path> publishedDevices(Path stagingPath) {
    Matcher staging = BLOCK_STAGING.matcher(stagingPath.toString());
    if (!staging.matches()) {
      return List.of();
    }
    String devices = staging.group(1);
    String volume = staging.group(staging.group(2) == null ? 3 : 2);
    String[] pods = Path.of(devices, volume, "dev").toFile().list();
    return pods == null
        ? List.of()
        : Stream.of(pods).map(pod -> Path.of(devices, "publish", volume, pod)).toList();
  }
}

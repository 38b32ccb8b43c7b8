package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.hash.Hashing;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.model.Pod;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The kubelet's own files about CSI volumes. Nothing here accesses a volume, which may hang. */
public final class KubeletDirectory {

  private static final JsonMapper JSON = new JsonMapper();
  private static final String FILE_SYSTEMS = "volumes/kubernetes.io~csi";
  private static final String DEVICES = "volumeDevices/kubernetes.io~csi";
  private static final String PLUGIN = "plugins/kubernetes.io/csi";

  /**
   * The location of a pod's volume on the node.
   *
   * @param subPaths has a directory for each container, with a mount for each of its subPaths
   */
  public record Location(String driver, NodeHealthPoller.Volume published, Path subPaths) {

    /** The name of the PV, or of an inline volume. */
    public String name() {
      return String.valueOf(subPaths.getFileName());
    }
  }

  private final Path root;

  /** The names of the volumes that were found, by pod UID. */
  private final SetMultimap<String, String> found = HashMultimap.create();

  public KubeletDirectory(Path root) {
    this.root = root;
  }

  /**
   * Fails without mount propagation: new volumes would look unmounted, and old ones would be held
   * open.
   */
  public void requirePropagation(MountHealth mounts) throws ExitException {
    for (Path directory : List.of(root.resolve("pods"), root.resolve(PLUGIN))) {
      try {
        if ((directory.endsWith("pods") || Files.exists(directory))
            && !mounts.receivesMounts(directory)) {
          throw new ExitException(
              Code.KUBELET_DIRECTORY,
              directory
                  + " has no mount propagation: set mountPropagation: HostToContainer on its volumeMount."
                  + " Outside a container, it must be on a shared mount (mount --make-rshared)");
        }
      } catch (IOException e) {
        throw wrong("cannot be read (" + Errors.describe(e) + ")");
      }
    }
  }

  void startRound(List<Pod> pods) throws ExitException {
    found.keySet().retainAll(pods.stream().map(Pod::uid).collect(Collectors.toSet()));
    // Static pods have other UIDs here, but they have no CSI volumes either.
    if (pods.stream().anyMatch(pod -> pod.isRunning() && !pod.volumes().isEmpty())
        && pods.stream().noneMatch(pod -> Files.isDirectory(podDirectory(pod)))) {
      throw wrong("has none of the pods of node " + pods.get(0).nodeName());
    }
  }

  private ExitException wrong(String problem) {
    return new ExitException(
        Code.KUBELET_DIRECTORY,
        "--kubelet-dir %s %s: pass the kubelet's --root-dir, and run as root"
            .formatted(root, problem));
  }

  boolean mayHaveCsiVolumes(Pod pod) {
    return found.containsKey(pod.uid())
        || !Files.notExists(podDirectory(pod).resolve(FILE_SYSTEMS))
        || !Files.notExists(podDirectory(pod).resolve(DEVICES));
  }

  /**
   * Locates a volume. Returns empty if it is not a CSI volume, or no container uses it.
   *
   * @param name the name of the PV, or of an inline volume
   */
  Optional<Location> find(Pod pod, Pod.Volume volume, String name) throws IOException {
    Path directory = podDirectory(pod).resolve(FILE_SYSTEMS).resolve(name);
    Path devices = root.resolve(PLUGIN).resolve("volumeDevices");
    boolean isDevice = Files.notExists(directory);
    if (isDevice
        && Files.notExists(
            podDirectory(pod).resolve(DEVICES).resolve(name), LinkOption.NOFOLLOW_LINKS)) {
      if (found.containsEntry(pod.uid(), name)) {
        throw new IOException("the kubelet's directory of the volume is gone");
      }
      return Optional.empty();
    }
    found.put(pod.uid(), name);
    Path file =
        (isDevice ? devices.resolve(name).resolve("data") : directory).resolve("vol_data.json");
    JsonNode data = JSON.readTree(Files.readAllBytes(file));
    String driver = data.path("driverName").asText();
    String handle = data.path("volumeHandle").asText();
    if (driver.isEmpty() || handle.isEmpty()) {
      throw new IOException(file + " lacks driverName or volumeHandle");
    }
    Path published = isDevice ? devicePath(pod, name) : mountPath(pod, name);
    Path staged =
        isDevice
            ? devices.resolve("staging/" + name)
            : root.resolve(PLUGIN)
                .resolve(
                    driver
                        + "/"
                        + Hashing.sha256().hashString(handle, StandardCharsets.UTF_8)
                        + "/globalmount");
    return Optional.of(
        new Location(
            driver,
            new NodeHealthPoller.Volume(
                handle,
                published.toString(),
                volume.claimName().isEmpty() ? "" : staged.toString()),
            podDirectory(pod).resolve("volume-subpaths").resolve(name)));
  }

  /** Returns where a volume would be published, as a file system or as a raw block device. */
  List<Path> publishPaths(Pod pod, String name) {
    return List.of(mountPath(pod, name), devicePath(pod, name));
  }

  private Path mountPath(Pod pod, String name) {
    return podDirectory(pod).resolve(FILE_SYSTEMS).resolve(name).resolve("mount");
  }

  private Path devicePath(Pod pod, String name) {
    return root.resolve(PLUGIN).resolve("volumeDevices/publish/" + name + "/" + pod.uid());
  }

  /** Returns the directory from which the kubelet mounts the termination log of a container. */
  public Path terminationLogs(Pod pod, String container) {
    return podDirectory(pod).resolve("containers/" + container);
  }

  private Path podDirectory(Pod pod) {
    return root.resolve("pods").resolve(pod.uid());
  }
}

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
   * @param published the volume's ID and paths, as the driver knows them
   * @param subPaths the directory that has a folder for each container, with a mount for each of
   *     its subPaths
   */
  public record Location(String driver, NodeHealthPoller.Volume published, Path subPaths) {

    /** The name of the PV, or of an inline volume. */
    public String name() {
      return String.valueOf(subPaths.getFileName());
    }
  }

  /** The content of the {@code vol_data.json} that the kubelet writes for each CSI volume. */
  private record VolumeData(String driver, String handle) {

    static VolumeData readFrom(Path directory) throws IOException {
      Path file = directory.resolve("vol_data.json");
      JsonNode data = JSON.readTree(Files.readAllBytes(file));
      String driver = data.path("driverName").asText();
      String handle = data.path("volumeHandle").asText();
      if (driver.isEmpty() || handle.isEmpty()) {
        throw new IOException(file + " lacks driverName or volumeHandle");
      }
      return new VolumeData(driver, handle);
    }
  }

  private final Path root;

  /**
   * The names of the volumes that {@link #locate} has found, by pod UID. They tell a volume whose
   * directory has disappeared from a volume that never had one.
   */
  private final SetMultimap<String, String> found = HashMultimap.create();

  public KubeletDirectory(Path root) {
    this.root = root;
  }

  /**
   * Fails without mount propagation: new volumes would look unmounted, and old ones would be held
   * open.
   */
  public void requirePropagation(MountHealth mounts) throws ExitException {
    requirePropagationOf(root.resolve("pods"), mounts);
    if (Files.exists(root.resolve(PLUGIN))) {
      requirePropagationOf(root.resolve(PLUGIN), mounts);
    }
  }

  private void requirePropagationOf(Path directory, MountHealth mounts) throws ExitException {
    try {
      if (!mounts.receivesMounts(directory)) {
        throw new ExitException(
            Code.KUBELET_DIRECTORY,
            directory
                + " has no mount propagation: set mountPropagation: HostToContainer on its volumeMount."
                + " Outside a container, it must be on a shared mount (mount --make-rshared)");
      }
    } catch (IOException e) {
      throw wrongDirectory("cannot be read (" + Errors.describe(e) + ")");
    }
  }

  /** Forgets the pods that are gone, and fails if the directory has none of the node's pods. */
  void startRound(List<Pod> pods) throws ExitException {
    found.keySet().retainAll(pods.stream().map(Pod::uid).collect(Collectors.toSet()));
    // Only a running pod with volumes must have a directory. A static pod has another UID here
    // than in the API, but it has no CSI volumes either.
    boolean expectsPodDirectory =
        pods.stream().anyMatch(pod -> pod.isRunning() && !pod.volumes().isEmpty());
    if (expectsPodDirectory
        && pods.stream().noneMatch(pod -> Files.isDirectory(podDirectory(pod)))) {
      throw wrongDirectory("has none of the pods of node " + pods.get(0).nodeName());
    }
  }

  private ExitException wrongDirectory(String problem) {
    return new ExitException(
        Code.KUBELET_DIRECTORY,
        "--kubelet-dir %s %s: pass the kubelet's --root-dir, and run as root"
            .formatted(root, problem));
  }

  /**
   * Returns false only if the pod has never had a CSI volume here, and certainly has no directory
   * for one.
   */
  boolean mayHaveCsiVolumes(Pod pod) {
    return found.containsKey(pod.uid())
        || !Files.notExists(podDirectory(pod).resolve(FILE_SYSTEMS))
        || !Files.notExists(podDirectory(pod).resolve(DEVICES));
  }

  /**
   * Locates a volume, and remembers that it was found. Returns empty if it is not a CSI volume, or
   * no container uses it.
   *
   * @param name the name of the PV, or of an inline volume
   * @throws IOException if the volume's files cannot be read, or have disappeared
   */
  Optional<Location> locate(Pod pod, Pod.Volume volume, String name) throws IOException {
    Path fileSystemDirectory = podDirectory(pod).resolve(FILE_SYSTEMS).resolve(name);
    if (!Files.notExists(fileSystemDirectory)) {
      found.put(pod.uid(), name);
      VolumeData data = VolumeData.readFrom(fileSystemDirectory);
      return Optional.of(
          locationOf(pod, volume, name, data, mountPath(pod, name), stagingPathOf(data)));
    }
    Path deviceLink = podDirectory(pod).resolve(DEVICES).resolve(name);
    if (!Files.notExists(deviceLink, LinkOption.NOFOLLOW_LINKS)) {
      found.put(pod.uid(), name);
      Path devices = root.resolve(PLUGIN).resolve("volumeDevices");
      VolumeData data = VolumeData.readFrom(devices.resolve(name).resolve("data"));
      Path stagingPath = devices.resolve("staging/" + name);
      return Optional.of(locationOf(pod, volume, name, data, devicePath(pod, name), stagingPath));
    }
    if (found.containsEntry(pod.uid(), name)) {
      throw new IOException("the kubelet's directory of the volume is gone");
    }
    return Optional.empty();
  }

  private Location locationOf(
      Pod pod,
      Pod.Volume volume,
      String name,
      VolumeData data,
      Path publishPath,
      Path stagingPath) {
    boolean isInline = volume.claimName().isEmpty(); // An inline volume is not staged.
    var published =
        new NodeHealthPoller.Volume(
            data.handle(), publishPath.toString(), isInline ? "" : stagingPath.toString());
    return new Location(
        data.driver(), published, podDirectory(pod).resolve("volume-subpaths").resolve(name));
  }

  /** Returns where the kubelet stages a volume with a file system. */
  private Path stagingPathOf(VolumeData data) {
    String hash = Hashing.sha256().hashString(data.handle(), StandardCharsets.UTF_8).toString();
    return root.resolve(PLUGIN).resolve(data.driver() + "/" + hash + "/globalmount");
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

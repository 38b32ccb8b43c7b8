package io.github.csihealth.examples.monitor.node.containers;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.node.NodeVolumes;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * {@link HeldMounts} on a node whose mount tables are files. One pod has a container "app", which
 * mounts one volume at /data, and an init container "sidecar".
 */
final class HeldMountsFixture {

  /** A directory of a file system, as in {@code /proc/PID/mountinfo}. */
  record Mount(String device, String directory, String type) {

    /** Returns the fields of its line in mountinfo that follow the two IDs. */
    String at(Object point, String options) {
      return "%s %s %s %s - %s none rw".formatted(device, directory, point, options, type);
    }
  }

  private final Path proc;
  private final Path kubelet;
  private final Path volumePath;
  private final Path subPaths;
  private final ObjectNode pod =
      (ObjectNode)
          Yaml.parse(
              """
              metadata: {uid: "1"}
              spec:
                volumes: [{name: data, persistentVolumeClaim: {claimName: orders}}]
                initContainers: [{name: sidecar}]
                containers: [{name: app, volumeMounts: [{name: data, mountPath: /data}]}]
              status:
                containerStatuses: [{name: app, containerID: "0", state: {running: {startedAt: "1970-01-01T00:00:00Z"}}}]
                initContainerStatuses: [{name: sidecar, restartCount: 1}]
              """);

  /** The lines of the host's mount table by their mount point, from the lowest mount up. */
  private final ListMultimap<Path, String> hostMounts =
      MultimapBuilder.linkedHashKeys().arrayListValues().build();

  /** The results of the mount checks. A path without one is healthy. */
  private final Map<Path, VolumeHealthReport> checks = new HashMap<>();

  private HeldMounts held;
  private boolean showsProcesses = true;
  private int containerStarts;
  private Instant containerStart = Instant.EPOCH;
  private VolumeHealthStatus stored = VolumeHealthStatus.ABSENT;

  HeldMountsFixture(Path proc, Path kubelet) throws IOException {
    this.proc = proc;
    this.kubelet = kubelet.toRealPath();
    volumePath = this.kubelet.resolve("pods/1/volumes/kubernetes.io~csi/pv/mount");
    subPaths = this.kubelet.resolve("pods/1/volume-subpaths/pv");
    hostMounts.put(Path.of("/"), onNodeDisk("/").at("/", "rw"));
    restartAgent();
  }

  // ---- The agent

  void restartAgent() {
    held = new HeldMounts(proc, kubelet);
  }

  /** Sets whether the agent can read the mount tables of containers that start from now on. */
  void showProcesses(boolean areShown) {
    showsProcesses = areShown;
  }

  /** Runs a round, stores its result, and returns the conditions of the first volume. */
  String runRound() throws IOException {
    VolumeHealthReport report = checkVolumes().get(0);
    // Containers start ten seconds apart, so this is after the last start and before the next.
    stored = new VolumeHealthStatus(report.faults(), containerStart.plusSeconds(5));
    return Stream.concat(report.faults().stream(), report.unknownConditions().stream())
        .map(condition -> condition.statusText() + "/" + condition.reason())
        .collect(joining(", "));
  }

  /** Returns a report for each volume of the pod. */
  List<VolumeHealthReport> checkVolumes() throws IOException {
    writeMountTable("self", List.copyOf(hostMounts.values()));
    List<NodeVolume> volumes = NodeVolumes.of(pod.toString(), "disk", volumePath, subPaths);
    var results = new HashMap<Path, VolumeHealthReport>();
    for (NodeVolume volume : volumes) {
      for (Path path : volume.paths().keySet()) {
        results.put(path, checks.getOrDefault(path, VolumeHealthReport.HEALTHY));
      }
    }
    if (!hostMounts.containsKey(volumePath)) {
      results.put(volumePath, MountFault.MISSING.report(""));
    }
    var reports = held.checkContainers(volumes, results, unused -> stored);
    return volumes.stream().map(reports::get).toList();
  }

  String storedHealth() {
    return stored.toString();
  }

  /** Makes the health that an earlier round stored look newer than the latest container. */
  void dateStoredHealthAfterContainerStart() {
    stored = stored.since(containerStart.plusSeconds(1));
  }

  // ---- The host

  /** Replaces the host's mounts on the volume's path. Each one is on top of the one before. */
  void mountOnHost(Mount... stack) {
    hostMounts.replaceValues(
        volumePath, Stream.of(stack).map(mount -> mount.at(volumePath, "rw")).toList());
  }

  /** Replaces the host's mount with one that has these options. */
  void mountOnHostWith(String options, Mount mount) {
    hostMounts.replaceValues(volumePath, List.of(mount.at(volumePath, options)));
  }

  void unmountOnHost() {
    hostMounts.removeAll(volumePath);
  }

  /** Mounts the subPath of the container's volume mount with this index. */
  void mountSubPathOnHost(int index, Mount mount) {
    hostMounts.put(subPath(index), mount.at(subPath(index), "rw"));
  }

  void setCheckOfVolume(VolumeHealthReport result) {
    checks.put(volumePath, result);
  }

  void setCheckOfSubPath(int index, VolumeHealthReport result) {
    checks.put(subPath(index), result);
  }

  private Path subPath(int index) {
    return subPaths.resolve("app/" + index);
  }

  // ---- The pod

  /** Sets a field of the object at a JSON pointer in the pod, to a value in YAML. */
  void setInPod(String parent, String field, String value) {
    pod.withObject(parent).set(field, Yaml.parse(value));
  }

  /** Replaces the container, ten seconds after its last start, with one that holds this mount. */
  void startContainer(Mount mount) throws IOException {
    Files.deleteIfExists(proc.resolve(processOfContainer() + "/mountinfo"));
    containerStarts++;
    containerStart = containerStart.plusSeconds(10);
    ObjectNode status = pod.withObject("/status/containerStatuses/0");
    status.put("containerID", String.valueOf(containerStarts));
    status.withObject("/state/running").put("startedAt", containerStart.toString());
    if (showsProcesses) {
      writeMountTable(
          processOfContainer(),
          List.of(terminationLog("pods/1/containers/app/log"), mount.at("/data", "rw")));
    }
  }

  /** Starts a container that holds the bare directory, as if the host had no mount on it. */
  void startContainerOnNodeDisk() throws IOException {
    startContainer(onNodeDisk(volumePath.toString()));
  }

  /** Starts a process whose termination log is at this path in the kubelet's directory. */
  void startOtherProcess(String log) throws IOException {
    writeMountTable("1", List.of(terminationLog(log)));
  }

  private String processOfContainer() {
    return String.valueOf(100 + containerStarts);
  }

  /** The agent recognizes a container by the path of this mount. */
  private String terminationLog(String path) {
    return onNodeDisk(kubelet + "/" + path).at("/dev/termination-log", "rw");
  }

  private static Mount onNodeDisk(String directory) {
    return new Mount("8:1", directory, "xfs");
  }

  private void writeMountTable(String process, List<String> mounts) throws IOException {
    var lines = new ArrayList<String>();
    for (String mount : mounts) {
      String id = process + lines.size();
      lines.add(id + " 1 " + mount); // 1 is the ID of the parent mount.
    }
    Files.write(Files.createDirectories(proc.resolve(process)).resolve("mountinfo"), lines);
  }
}

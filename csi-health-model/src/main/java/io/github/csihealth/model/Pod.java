package io.github.csihealth.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What a Pod says about the health of its volumes, as its node sees them.
 *
 * @param volumeHealth the health in the status, by the name of the volume in the pod
 * @param problems what could not be read, with its path
 * @param nodeName empty until the pod is scheduled
 * @param volumes the volumes that can have health: those of PVCs, and inline CSI volumes
 * @param annotatedHealth the health in {@link PodHealthAnnotation}, by the name of the volume.
 *     Anyone who may edit the pod can set it. If it is unreadable, each volume is unknown
 * @param isRunning whether it is Running, not terminating, and not waiting for a new sandbox, as
 *     after a reboot. See also {@link #hasMountedVolumes}
 */
public record Pod(
    String namespace,
    String name,
    String uid,
    Map<String, VolumeHealthStatus> volumeHealth,
    List<String> problems,
    String nodeName,
    List<Volume> volumes,
    Map<String, VolumeHealthStatus> annotatedHealth,
    Map<String, String> labels,
    boolean isRunning) {

  /**
   * A volume in the spec of a pod.
   *
   * @param claimName its PVC; empty for an inline CSI volume
   * @param isEphemeral whether it is a generic ephemeral volume, whose PVC the pod must own
   * @param inlineDriver the driver of an inline CSI volume; otherwise empty
   */
  public record Volume(String name, String claimName, boolean isEphemeral, String inlineDriver) {

    private static Volume read(JsonPart json, String pod) {
      String name = json.text("name");
      boolean isEphemeral = json.has("ephemeral");
      return new Volume(
          name,
          isEphemeral ? pod + "-" + name : json.object("persistentVolumeClaim").text("claimName"),
          isEphemeral,
          json.object("csi").text("driver"));
    }
  }

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("Pod");

  public Pod {
    volumeHealth = ImmutableMap.copyOf(volumeHealth);
    problems = ImmutableList.copyOf(problems);
    volumes = ImmutableList.copyOf(volumes);
    annotatedHealth = ImmutableMap.copyOf(annotatedHealth);
    labels = ImmutableMap.copyOf(labels);
  }

  /** A pod without annotations or labels that is not running. */
  public Pod(
      String namespace,
      String name,
      String uid,
      Map<String, VolumeHealthStatus> volumeHealth,
      List<String> problems,
      String nodeName,
      List<Volume> volumes) {
    this(
        namespace, name, uid, volumeHealth, problems, nodeName, volumes, Map.of(), Map.of(), false);
  }

  /** A pod without its spec. */
  public Pod(
      String namespace,
      String name,
      String uid,
      Map<String, VolumeHealthStatus> volumeHealth,
      List<String> problems) {
    this(namespace, name, uid, volumeHealth, problems, "", List.of());
  }

  /**
   * Reads a pod as the API server sends it, in the shape of Kubernetes v1.37 or v1.38.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static Pod parse(String json) {
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a pod as {@link #parse} does, from a Jackson 2 tree, which is neither changed nor kept.
   */
  public static Pod fromTree(JsonNode json) {
    return read(OBJECTS.only(json));
  }

  /**
   * Reads the pods in a list, as the API server or {@code kubectl get -o json} gives it. Objects of
   * other kinds in it are left out. What is no list is read as by {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<Pod> parseList(String json) {
    return OBJECTS.all(JsonText.read(json)).stream()
        .map(Pod::read)
        .collect(ImmutableList.toImmutableList());
  }

  private static Pod read(JsonPart pod) {
    JsonPart metadata = pod.object("metadata");
    JsonPart status = pod.object("status");
    var health = new LinkedHashMap<String, VolumeHealthStatus>();
    for (JsonPart volume : status.objects("volumeHealth")) {
      health.put(volume.text("name"), VolumeHealthStatus.read(volume));
    }
    for (JsonPart volume : status.objects("volumeStatuses")) {
      if (volume.has("healthStatus")) {
        health.put(volume.text("name"), VolumeHealthStatus.read(volume.object("healthStatus")));
      }
    }
    JsonPart spec = pod.object("spec");
    String name = metadata.text("name");
    String uid = metadata.text("uid");
    List<Volume> volumes =
        spec.objects("volumes").stream()
            .map(volume -> Volume.read(volume, name))
            .filter(volume -> !volume.claimName.isEmpty() || !volume.inlineDriver.isEmpty())
            .toList();
    var annotated =
        new LinkedHashMap<>(PodHealthAnnotation.read(metadata.object("annotations"), uid));
    // Health without a readable name may be that of any volume.
    VolumeHealthStatus nameless = annotated.remove("");
    if (nameless != null && !nameless.isHealthy()) {
      volumes.forEach(
          volume -> annotated.putIfAbsent(volume.name, VolumeHealthStatus.read(pod.unreadable())));
    }
    return new Pod(
        metadata.text("namespace"),
        name,
        uid,
        health,
        pod.problems(),
        spec.text("nodeName"),
        volumes,
        annotated,
        metadata.object("labels").texts(),
        status.text("phase").equals("Running") && hasMountedVolumes(pod));
  }

  /**
   * Whether the kubelet has mounted a pod's volumes and must keep them mounted. Beyond {@link
   * #isRunning}, that holds while a Pending pod pulls images or runs its init containers.
   */
  public static boolean hasMountedVolumes(JsonNode json) {
    return hasMountedVolumes(OBJECTS.only(json));
  }

  /** The kubelet creates the sandbox once all volumes are mounted. */
  private static boolean hasMountedVolumes(JsonPart pod) {
    JsonPart status = pod.object("status");
    String sandbox =
        status.objects("conditions").stream()
            .filter(condition -> condition.text("type").equals("PodReadyToStartContainers"))
            .map(JsonPart::statusText)
            .findFirst()
            .orElse("");
    if (pod.object("metadata").has("deletionTimestamp") || sandbox.equals("False")) {
      return false;
    }
    return switch (status.text("phase")) {
      case "Running" -> true;
      case "Pending" ->
          sandbox.equals("True")
              || status.objects("initContainerStatuses").stream()
                  .anyMatch(container -> !container.text("containerID").isEmpty());
      default -> false;
    };
  }
}

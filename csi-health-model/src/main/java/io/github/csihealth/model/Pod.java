package io.github.csihealth.model;

import static io.github.csihealth.model.UnreadableNames.UNREADABLE_NAME;
import static io.github.csihealth.model.UnreadableNames.markUnknownIfHealthy;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The volumes of a pod, and their health as the pod's node reports it. Create one with {@link
 * #parse}. To include the health on its PersistentVolumeClaims (PVCs) and its node's CSINode, pass
 * it to {@link PodStorageHealth#of}.
 *
 * <pre>{@code
 * Pod pod = Pod.parse(podJson); // As from kubectl get pod web -o json.
 * for (Pod.Volume volume : pod.volumes()) {
 *   System.out.println(volume.name() + ": " + pod.volumeHealthOf(volume.name()).state());
 * }
 * }</pre>
 *
 * <p>A Jackson 2 or 3 mapper reads the Kubernetes object as {@link #parse} does, so you can also
 * convert a typed object of your client. The mapper writes this record in another form, without
 * {@code metadata}, and reads that form too. It throws for any other JSON.
 *
 * @param volumeHealth the health in the pod's status, by the volume's name in the pod. A healthy
 *     volume may have no entry, so look one up with {@link #volumeHealthOf}
 * @param problems the fields that could not be parsed, each with its JSON path
 * @param nodeName the pod's node; empty until the pod is scheduled
 * @param volumes the volumes that can have health: those with a PVC, and inline CSI volumes
 * @param annotatedHealth the health in the {@link PodHealthAnnotation}, by the volume's name in the
 *     pod. Anyone who may edit the pod can set it. If the annotation cannot be parsed, each volume
 *     is unknown
 * @param isRunning whether the pod is Running, is not terminating, and is not waiting for a new
 *     sandbox, as after a reboot. See also {@link #hasMountedVolumes(JsonNode)}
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
   * A volume in a pod's {@code spec.volumes}.
   *
   * @param name the volume's name in the pod
   * @param claimName the name of its PVC; empty for an inline CSI volume
   * @param isEphemeral whether it is a generic ephemeral volume, whose PVC the pod must own
   * @param inlineDriver the driver of an inline CSI volume; otherwise empty
   */
  public record Volume(
      @EmptyIfMissing String name,
      @EmptyIfMissing String claimName,
      @EmptyIfMissing boolean isEphemeral,
      @EmptyIfMissing String inlineDriver) {

    public Volume {
      requireNonNull(name, "name");
      requireNonNull(claimName, "claimName");
      requireNonNull(inlineDriver, "inlineDriver");
    }

    private static Volume read(JsonPart json, String podName) {
      String name = json.text("name");
      boolean isEphemeral = json.has("ephemeral");
      // Kubernetes names the PVC of a generic ephemeral volume after the pod and the volume.
      String claimName =
          isEphemeral
              ? podName + "-" + name
              : json.object("persistentVolumeClaim").text("claimName");
      return new Volume(name, claimName, isEphemeral, json.object("csi").text("driver"));
    }

    private boolean canHaveHealth() {
      return !claimName.isEmpty() || !inlineDriver.isEmpty();
    }
  }

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("Pod");

  /** Creates a pod. To read a pod from JSON, use {@link #parse}. */
  public Pod {
    requireNonNull(namespace, "namespace");
    requireNonNull(name, "name");
    requireNonNull(uid, "uid");
    requireNonNull(nodeName, "nodeName");
    volumeHealth = ImmutableMap.copyOf(requireNonNull(volumeHealth, "volumeHealth"));
    problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
    volumes = ImmutableList.copyOf(requireNonNull(volumes, "volumes"));
    annotatedHealth = ImmutableMap.copyOf(requireNonNull(annotatedHealth, "annotatedHealth"));
    labels = ImmutableMap.copyOf(requireNonNull(labels, "labels"));
  }

  /**
   * Parses a pod from the JSON that the API server of Kubernetes v1.37 or v1.38 returns. Health
   * that cannot be read is unknown, and {@link #problems} names the field.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static Pod parse(String json) {
    requireNonNull(json, "json");
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a pod from a Jackson 2 tree, by the rules of {@link #parse}. The tree is neither modified
   * nor retained.
   */
  public static Pod fromTree(JsonNode json) {
    requireNonNull(json, "json");
    return read(OBJECTS.single(json));
  }

  /**
   * Parses the pods in a list from the API server or from {@code kubectl get -o json}. Objects of
   * other kinds are skipped. JSON that is not a list gives one element, as from {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<Pod> parseList(String json) {
    requireNonNull(json, "json");
    return OBJECTS.all(JsonText.read(json)).stream().map(Pod::read).toList();
  }

  /**
   * Returns the health that the pod's status has for a volume, or {@link VolumeHealthStatus#ABSENT}
   * if it has none, as for a healthy volume on Kubernetes v1.37. To include the PVC's health and
   * the {@link #annotatedHealth}, use {@link PodStorageHealth#of}.
   *
   * @param volumeName the volume's name in the pod, not that of its PVC
   * @return never null. The health is unknown if the name is in neither the status nor {@link
   *     #volumes}, or if an unreadable entry may be about this volume
   */
  public VolumeHealthStatus volumeHealthOf(String volumeName) {
    requireNonNull(volumeName, "volumeName");
    VolumeHealthStatus stored = volumeHealth.get(volumeName);
    if (stored != null && !stored.isHealthy()) {
      return stored;
    }
    // An entry whose name is unreadable may be about this volume, so it overrides a healthy entry.
    VolumeHealthStatus ofAnyVolume =
        volumeHealth.getOrDefault(UNREADABLE_NAME, VolumeHealthStatus.ABSENT);
    if (!ofAnyVolume.isHealthy()) {
      return unknown("UnreadableEntry", "the pod's status cannot be read: " + problems);
    }
    if (stored != null) {
      return stored;
    }
    if (volumes.stream().noneMatch(volume -> volume.name().equals(volumeName))) {
      return unknown(
          "NoSuchVolume",
          "the volumes that can have health are " + volumes.stream().map(Volume::name).toList());
    }
    return VolumeHealthStatus.ABSENT;
  }

  private static VolumeHealthStatus unknown(String reason, String message) {
    return VolumeHealthStatus.ABSENT.with(
        new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message));
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static Pod fromJackson(Map<String, Object> json) {
    return MappedObjects.pod(json);
  }

  private static Pod read(JsonPart pod) {
    JsonPart metadata = pod.object("metadata");
    JsonPart status = pod.object("status");
    Map<String, VolumeHealthStatus> volumeHealth = readStatusHealth(status);
    JsonPart spec = pod.object("spec");
    String name = metadata.text("name");
    String uid = metadata.text("uid");
    List<Volume> volumes =
        spec.objects("volumes").stream()
            .map(volume -> Volume.read(volume, name))
            .filter(Volume::canHaveHealth)
            .toList();
    Map<String, VolumeHealthStatus> annotatedHealth = readAnnotatedHealth(metadata, volumes);
    String namespace = metadata.text("namespace");
    String nodeName = spec.text("nodeName");
    Map<String, String> labels = metadata.object("labels").textsByField();
    boolean isRunning = status.text("phase").equals("Running") && hasMountedVolumes(pod);
    return new Pod(
        namespace,
        name,
        uid,
        volumeHealth,
        pod.problems(),
        nodeName,
        volumes,
        annotatedHealth,
        labels,
        isRunning);
  }

  /** Reads both {@code volumeHealth} (Kubernetes v1.37) and {@code volumeStatuses} (v1.38). */
  private static Map<String, VolumeHealthStatus> readStatusHealth(JsonPart status) {
    Map<String, VolumeHealthStatus> health =
        VolumeHealthStatus.readByName(status.namedEntries("volumeHealth"));
    for (JsonPart volume : status.namedEntries("volumeStatuses")) {
      JsonPart stored = volume.object("healthStatus");
      if (stored.isPresent()) {
        health.merge(
            volume.text("name"), VolumeHealthStatus.read(stored), VolumeHealthStatus::union);
      }
    }
    return health;
  }

  private static Map<String, VolumeHealthStatus> readAnnotatedHealth(
      JsonPart metadata, List<Volume> volumes) {
    var health = new LinkedHashMap<>(PodHealthAnnotation.read(metadata));
    // If the name of an entry is unreadable, its conditions may be about any volume.
    VolumeHealthStatus ofAnyVolume = health.remove(UNREADABLE_NAME);
    if (ofAnyVolume != null && !ofAnyVolume.isHealthy()) {
      for (Volume volume : volumes) {
        markUnknownIfHealthy(health, volume.name(), VolumeHealthStatus.UNREADABLE);
      }
    }
    return health;
  }

  /**
   * Returns whether the kubelet has mounted a pod's volumes and must keep them mounted. That is
   * true for a pod that {@link #isRunning}, and also for a Pending pod that is pulling images or
   * running its init containers. It is false for a terminating pod.
   *
   * @param json the pod as the API server returned it
   */
  public static boolean hasMountedVolumes(JsonNode json) {
    requireNonNull(json, "json");
    return hasMountedVolumes(OBJECTS.single(json));
  }

  private static boolean hasMountedVolumes(JsonPart pod) {
    JsonPart status = pod.object("status");
    // The kubelet creates the pod's sandbox, and then its containers, once all volumes are mounted.
    String sandboxReady = conditionStatus(status, "PodReadyToStartContainers");
    if (pod.object("metadata").has("deletionTimestamp") || sandboxReady.equals("False")) {
      return false;
    }
    return switch (status.text("phase")) {
      case "Running" -> true;
      case "Pending" -> sandboxReady.equals("True") || hasCreatedInitContainer(status);
      default -> false;
    };
  }

  /** Returns the status of a pod condition, such as True, or an empty string if it is missing. */
  private static String conditionStatus(JsonPart podStatus, String type) {
    for (JsonPart condition : podStatus.objects("conditions")) {
      if (condition.text("type").equals(type)) {
        return condition.peekText("status");
      }
    }
    return "";
  }

  private static boolean hasCreatedInitContainer(JsonPart podStatus) {
    return podStatus.objects("initContainerStatuses").stream()
        .anyMatch(container -> !container.text("containerID").isEmpty());
  }
}

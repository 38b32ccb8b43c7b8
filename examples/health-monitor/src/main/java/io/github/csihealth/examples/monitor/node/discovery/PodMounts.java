package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.examples.monitor.base.PodSandbox;
import io.github.csihealth.model.Pod;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How the containers of a pod use its volumes.
 *
 * @param uses the mounts of the containers that are running or will run
 * @param completedUses the mounts of completed containers, such as init containers
 * @param firstStarts when each container first started, by its name, except ephemeral containers;
 *     may be {@link #NEVER_STARTED} or {@link #UNKNOWN_PAST}
 * @param gracePeriodEnd present if the pod is terminating
 * @param waitingSince present while the kubelet has yet to mount the volumes or create the pod's
 *     sandbox
 * @param readOnlySources the volumes whose source in the pod sets {@code readOnly}
 * @param runtimeClass the name of the pod's RuntimeClass; empty if it has none
 */
public record PodMounts(
    List<Use> uses,
    List<Use> completedUses,
    Map<String, Instant> firstStarts,
    Optional<Instant> gracePeriodEnd,
    Optional<Instant> waitingSince,
    Set<String> readOnlySources,
    String runtimeClass) {

  /** The first start of a container that has not started yet. It is after any other time. */
  private static final Instant NEVER_STARTED = Instant.MAX;

  /** A past time that the pod's JSON does not give. It counts as earlier than any known time. */
  private static final Instant UNKNOWN_PAST = Instant.EPOCH;

  /**
   * Matches the RuntimeClass names that are known to run containers on the host: those with runc,
   * crun or nvidia, but without kata. Any other class may run them in a guest, such as a VM.
   */
  private static final Pattern HOST_RUNTIME_CLASS =
      Pattern.compile("(?!.*kata).*(runc|crun|nvidia).*");

  /** The lists of containers in a pod, with the JSON pointers to their specs and statuses. */
  private enum ContainerKind {
    REGULAR("/spec/containers", "/status/containerStatuses"),
    INIT("/spec/initContainers", "/status/initContainerStatuses"),
    EPHEMERAL("/spec/ephemeralContainers", "/status/ephemeralContainerStatuses");

    final String specs;
    final String statuses;

    ContainerKind(String specs, String statuses) {
      this.specs = specs;
      this.statuses = statuses;
    }
  }

  /**
   * A container of a pod.
   *
   * @param id the ID of its running instance; empty if there is none
   * @param startedAt when that instance started; {@link #UNKNOWN_PAST} if there is none
   * @param terminationLog where the kubelet mounts a file that identifies the container
   */
  public record Container(
      String podUid, String name, String id, Instant startedAt, String terminationLog) {

    public boolean isRunning() {
      return !id.isEmpty();
    }
  }

  /**
   * An entry of {@code volumeMounts} or {@code volumeDevices}.
   *
   * @param index its position in {@code volumeMounts}; devices are numbered after the mounts. The
   *     kubelet names the mount of a subPath after this number
   * @param mountPath where the container has the volume; empty for a raw block device
   * @param isPropagated whether the container sees what the host mounts on top of it later
   */
  public record Use(
      Container container,
      String volume,
      int index,
      String mountPath,
      boolean isSubPath,
      boolean isReadOnly,
      boolean isPropagated) {

    public boolean isBlockDevice() {
      return mountPath.isEmpty();
    }
  }

  public static PodMounts of(JsonNode pod) {
    var uses = new ArrayList<Use>();
    var completedUses = new ArrayList<Use>();
    var firstStarts = new LinkedHashMap<String, Instant>();
    for (ContainerKind kind : ContainerKind.values()) {
      for (JsonNode spec : pod.at(kind.specs)) {
        JsonNode status = statusOf(spec, pod.at(kind.statuses));
        List<Use> target = hasCompleted(status) ? completedUses : uses;
        addUses(spec, containerOf(pod, spec, status), target);
        if (kind != ContainerKind.EPHEMERAL) {
          firstStarts.put(spec.path("name").asText(), firstStartOf(status));
        }
      }
    }
    return new PodMounts(
        List.copyOf(uses),
        List.copyOf(completedUses),
        ImmutableMap.copyOf(firstStarts),
        gracePeriodEndOf(pod),
        waitingSinceOf(pod),
        readOnlySourcesOf(pod),
        pod.at("/spec/runtimeClassName").asText());
  }

  /** Whether the container has exited with 0. */
  private static boolean hasCompleted(JsonNode status) {
    return status.at("/state/terminated/exitCode").asInt(/* defaultValue= */ 1) == 0;
  }

  /** The {@code deletionTimestamp} of a terminating pod is the end of its grace period. */
  private static Optional<Instant> gracePeriodEndOf(JsonNode pod) {
    JsonNode deletion = pod.at("/metadata/deletionTimestamp");
    return deletion.isTextual() ? Optional.of(timeOf(deletion)) : Optional.empty();
  }

  private static Set<String> readOnlySourcesOf(JsonNode pod) {
    return Streams.stream(pod.at("/spec/volumes"))
        .filter(volume ->
            volume.at("/csi/readOnly").asBoolean()
                || volume.at("/persistentVolumeClaim/readOnly").asBoolean())
        .map(volume -> volume.path("name").asText())
        .collect(ImmutableSet.toImmutableSet());
  }

  private static Optional<Instant> waitingSinceOf(JsonNode pod) {
    boolean isActive = Set.of("Pending", "Running").contains(pod.at("/status/phase").asText());
    boolean isTerminating = pod.path("metadata").hasNonNull("deletionTimestamp");
    if (!isActive || isTerminating || Pod.hasMountedVolumes(pod)) {
      return Optional.empty();
    }
    return PodSandbox.lastChange(pod);
  }

  private static JsonNode statusOf(JsonNode spec, JsonNode statuses) {
    return Streams.stream(statuses)
        .filter(status -> status.path("name").equals(spec.path("name")))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  private static Container containerOf(JsonNode pod, JsonNode spec, JsonNode status) {
    JsonNode running = status.at("/state/running");
    return new Container(
        pod.at("/metadata/uid").asText(),
        spec.path("name").asText(),
        running.isObject() ? status.path("containerID").asText() : "",
        timeOf(running.path("startedAt")),
        spec.path("terminationMessagePath").asText("/dev/termination-log"));
  }

  private static Instant firstStartOf(JsonNode status) {
    JsonNode state = status.path("state");
    boolean hasEverTerminated =
        status.path("restartCount").asInt() > 0
            || status.path("lastState").has("terminated")
            || state.has("terminated");
    if (hasEverTerminated) {
      return UNKNOWN_PAST; // It has started, but the status may no longer say when it first did.
    }
    return state.has("running") ? timeOf(state.at("/running/startedAt")) : NEVER_STARTED;
  }

  private static Instant timeOf(JsonNode text) {
    return JsonFields.parseTime(text.asText()).orElse(UNKNOWN_PAST);
  }

  private static void addUses(JsonNode spec, Container container, List<Use> uses) {
    int index = 0;
    for (String field : List.of("volumeMounts", "volumeDevices")) {
      for (JsonNode mount : spec.path(field)) {
        boolean isSubPath =
            !mount.path("subPath").asText().isEmpty()
                || !mount.path("subPathExpr").asText().isEmpty();
        boolean isReadOnly = mount.path("readOnly").asBoolean();
        boolean isPropagated = !mount.path("mountPropagation").asText("None").equals("None");
        String volume = mount.path("name").asText();
        String mountPath = mount.path("mountPath").asText();
        uses.add(
            new Use(container, volume, index++, mountPath, isSubPath, isReadOnly, isPropagated));
      }
    }
  }

  /** Whether any container, even a completed one, uses the volume. The kubelet mounts no others. */
  boolean needs(String volume) {
    return Stream.concat(uses.stream(), completedUses.stream())
        .anyMatch(use -> use.volume.equals(volume));
  }

  /** Returns the volume's mounts in the containers that are running or will run. */
  Stream<Use> usesOf(String volume) {
    return uses.stream().filter(use -> use.volume.equals(volume));
  }

  /**
   * Returns the access that the pod needs to a volume, given the access that its PVC and PV
   * specify.
   */
  VolumeAccess accessTo(String volume, VolumeAccess claimAccess) {
    if (readOnlySources.contains(volume)) {
      return VolumeAccess.READ_ONLY;
    }
    if (usesOf(volume).findAny().isEmpty()) {
      // No current container uses the volume, so the result is never READ_WRITE.
      List<Use> earlier = completedUses.stream().filter(use -> use.volume.equals(volume)).toList();
      boolean wasOnlyRead = !earlier.isEmpty() && earlier.stream().allMatch(Use::isReadOnly);
      return wasOnlyRead || claimAccess == VolumeAccess.READ_ONLY
          ? VolumeAccess.READ_ONLY
          : VolumeAccess.AS_MOUNTED;
    }
    return usesOf(volume).allMatch(Use::isReadOnly) ? VolumeAccess.READ_ONLY : claimAccess;
  }

  /** Returns the containers that have not started, or that first started after this time. */
  public Set<String> startingAfter(Instant time) {
    return Maps.filterValues(firstStarts, start -> start.isAfter(time)).keySet();
  }

  public boolean isTerminating() {
    return gracePeriodEnd.isPresent();
  }

  /**
   * Whether the pod may run in a guest, such as a Kata VM. A guest can mount a volume that is not
   * mounted on the host.
   *
   * @param hasHiddenProcesses whether the host shows the processes of other pods, but not those of
   *     this running pod. If so, any RuntimeClass counts as a guest. If not, the class's name
   *     decides
   */
  public boolean mayRunInAGuest(boolean hasHiddenProcesses) {
    if (runtimeClass.isEmpty()) {
      return false;
    }
    return hasHiddenProcesses || !HOST_RUNTIME_CLASS.matcher(runtimeClass).matches();
  }
}

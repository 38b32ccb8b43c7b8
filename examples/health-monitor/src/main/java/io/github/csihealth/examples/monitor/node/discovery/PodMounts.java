package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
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
 * @param firstStarts when each container first started; {@link Instant#MAX} for one that has never
 *     started
 * @param gracePeriodEnd present if the pod is terminating
 * @param waitingSince present while the kubelet has yet to mount the volumes or create the sandbox
 * @param readOnlySources the volumes whose source in the pod sets {@code readOnly}
 */
public record PodMounts(
    List<Use> uses,
    List<Use> completedUses,
    Map<String, Instant> firstStarts,
    Optional<Instant> gracePeriodEnd,
    Optional<Instant> waitingSince,
    Set<String> readOnlySources,
    String runtimeClass) {

  /**
   * RuntimeClass names that are known not to be sandboxes. A class can have any name, so any other
   * may be one.
   */
  private static final Pattern ON_HOST = Pattern.compile("(?!.*kata).*(runc|crun|nvidia).*");

  /**
   * A container of a pod.
   *
   * @param id the ID of its running instance; empty if there is none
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
   * @param index its position, after which the kubelet names the mount of a subPath
   * @param isPropagated whether the container sees what the host mounts on top of it later
   */
  public record Use(
      Container container,
      String volume,
      int index,
      String mountPath,
      boolean isSubPath,
      boolean isReadOnly,
      boolean isPropagated) {}

  public static PodMounts of(JsonNode pod) {
    var uses = new ArrayList<Use>();
    var completedUses = new ArrayList<Use>();
    var firstStarts = new LinkedHashMap<String, Instant>();
    for (String kind : List.of("container", "initContainer", "ephemeralContainer")) {
      for (JsonNode spec : pod.at("/spec/" + kind + "s")) {
        JsonNode status = statusOf(spec, pod.at("/status/" + kind + "Statuses"));
        boolean hasCompleted = status.at("/state/terminated/exitCode").asInt(1) == 0;
        addUses(spec, containerOf(pod, spec, status), hasCompleted ? completedUses : uses);
        if (!kind.equals("ephemeralContainer")) {
          firstStarts.put(spec.path("name").asText(), firstStartOf(status));
        }
      }
    }
    return new PodMounts(
        List.copyOf(uses),
        List.copyOf(completedUses),
        ImmutableMap.copyOf(firstStarts),
        Optional.of(pod.at("/metadata/deletionTimestamp"))
            .filter(JsonNode::isTextual)
            .map(PodMounts::timeOf),
        waitingSince(pod),
        Streams.stream(pod.at("/spec/volumes"))
            .filter(
                volume ->
                    volume.at("/csi/readOnly").asBoolean()
                        || volume.at("/persistentVolumeClaim/readOnly").asBoolean())
            .map(volume -> volume.path("name").asText())
            .collect(ImmutableSet.toImmutableSet()),
        pod.at("/spec/runtimeClassName").asText());
  }

  private static Optional<Instant> waitingSince(JsonNode pod) {
    if (!Set.of("Pending", "Running").contains(pod.at("/status/phase").asText())
        || pod.path("metadata").hasNonNull("deletionTimestamp")
        || Pod.hasMountedVolumes(pod)) {
      return Optional.empty();
    }
    return PodSandbox.lastChange(pod);
  }

  private static JsonNode statusOf(JsonNode spec, JsonNode statuses) {
    return Streams.stream(statuses)
        .filter(status -> status.path("name").equals(spec.path("name")))
        .findFirst()
        .orElse(statuses.path(-1));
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

  /** Returns when a container first started, or the epoch if that was before its current state. */
  private static Instant firstStartOf(JsonNode status) {
    JsonNode state = status.path("state");
    if (status.path("restartCount").asInt() > 0
        || status.path("lastState").has("terminated")
        || state.has("terminated")) {
      return Instant.EPOCH;
    }
    return state.has("running") ? timeOf(state.at("/running/startedAt")) : Instant.MAX;
  }

  private static Instant timeOf(JsonNode text) {
    return JsonFields.parseTime(text.asText()).orElse(Instant.EPOCH);
  }

  private static void addUses(JsonNode spec, Container container, List<Use> uses) {
    int index = 0;
    for (String field : List.of("volumeMounts", "volumeDevices")) {
      for (JsonNode mount : spec.path(field)) {
        uses.add(
            new Use(
                container,
                mount.path("name").asText(),
                index++,
                mount.path("mountPath").asText(),
                !(mount.path("subPath").asText() + mount.path("subPathExpr").asText()).isEmpty(),
                mount.path("readOnly").asBoolean(),
                !mount.path("mountPropagation").asText("None").equals("None")));
      }
    }
  }

  /** Whether a container mounts the volume. The kubelet mounts no other. */
  boolean needs(String volume) {
    return Stream.concat(uses.stream(), completedUses.stream())
        .anyMatch(use -> use.volume.equals(volume));
  }

  Stream<Use> usesOf(String volume) {
    return uses.stream().filter(use -> use.volume.equals(volume));
  }

  /**
   * Returns the access that the pod needs to a volume, given the access that its PVC and PV
   * specify.
   */
  VolumeAccess accessTo(String volume, VolumeAccess ofClaim) {
    if (readOnlySources.contains(volume)) {
      return VolumeAccess.READ_ONLY;
    }
    if (usesOf(volume).findAny().isEmpty()) {
      List<Use> earlier = completedUses.stream().filter(use -> use.volume.equals(volume)).toList();
      boolean wasOnlyRead = !earlier.isEmpty() && earlier.stream().allMatch(Use::isReadOnly);
      return wasOnlyRead || ofClaim == VolumeAccess.READ_ONLY
          ? VolumeAccess.READ_ONLY
          : VolumeAccess.AS_MOUNTED;
    }
    return usesOf(volume).allMatch(Use::isReadOnly) ? VolumeAccess.READ_ONLY : ofClaim;
  }

  /** Returns the containers that have not started, or that first started after this time. */
  public Set<String> startingAfter(Instant time) {
    return Maps.filterValues(firstStarts, time::isBefore).keySet();
  }

  public boolean isTerminating() {
    return gracePeriodEnd.isPresent();
  }

  /**
   * Whether a pod whose volume is not mounted on the host may have it mounted in a sandbox guest.
   *
   * @param isHidden whether the pod is running, but only the processes of other containers are
   *     visible on the host. Otherwise only the name of its RuntimeClass decides
   */
  public boolean mayRunInAGuest(boolean isHidden) {
    return !runtimeClass.isEmpty() && (isHidden || !ON_HOST.matcher(runtimeClass).matches());
  }
}

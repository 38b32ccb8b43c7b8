package io.github.csihealth.examples.monitor.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.VolumeAccess;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How the containers of a pod use its volumes.
 *
 * @param readOnlySources the volumes whose source in the pod says {@code readOnly}
 */
record PodMounts(List<Use> uses, Set<String> readOnlySources, String runtimeClass) {

  /** A class can have any name, so only these are known not to be sandboxes. */
  private static final Pattern ON_HOST = Pattern.compile("|.*(runc|crun|nvidia).*");

  /**
   * @param id of its running instance; empty if there is none
   * @param terminationLog where the kubelet mounts a file that names the container
   */
  record Container(
      String podUid, String name, String id, Instant startedAt, String terminationLog) {

    boolean isRunning() {
      return !id.isEmpty();
    }
  }

  /**
   * An entry of {@code volumeMounts} or {@code volumeDevices}.
   *
   * @param index its position, after which the kubelet names the mount of a subPath
   * @param isPropagated whether the container sees what the host mounts on top of it later
   */
  record Use(
      Container container,
      String volume,
      int index,
      String mountPath,
      boolean isSubPath,
      boolean isReadOnly,
      boolean isPropagated) {}

  /** Containers that have completed, as init containers do, use nothing. */
  static PodMounts of(JsonNode pod) {
    var uses = new ArrayList<Use>();
    for (String kind : List.of("container", "initContainer", "ephemeralContainer")) {
      for (JsonNode spec : pod.at("/spec/" + kind + "s")) {
        JsonNode status = statusOf(spec, pod.at("/status/" + kind + "Statuses"));
        if (status.at("/state/terminated/exitCode").asInt(1) != 0) {
          addUses(spec, containerOf(pod, spec, status), uses);
        }
      }
    }
    return new PodMounts(
        List.copyOf(uses),
        Streams.stream(pod.at("/spec/volumes"))
            .filter(
                volume ->
                    volume.at("/csi/readOnly").asBoolean()
                        || volume.at("/persistentVolumeClaim/readOnly").asBoolean())
            .map(volume -> volume.path("name").asText())
            .collect(ImmutableSet.toImmutableSet()),
        pod.at("/spec/runtimeClassName").asText());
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

  private static Instant timeOf(JsonNode text) {
    try {
      return text.isTextual() ? Instant.parse(text.asText()) : Instant.EPOCH;
    } catch (DateTimeException e) {
      return Instant.EPOCH;
    }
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

  Stream<Use> usesOf(String volume) {
    return uses.stream().filter(use -> use.volume.equals(volume));
  }

  /** What the pod needs of a volume whose PVC and PV ask for this. */
  VolumeAccess accessTo(String volume, VolumeAccess ofClaim) {
    if (readOnlySources.contains(volume)) {
      return VolumeAccess.READ_ONLY;
    }
    if (usesOf(volume).findAny().isEmpty()) {
      return ofClaim == VolumeAccess.READ_ONLY ? ofClaim : VolumeAccess.AS_MOUNTED;
    }
    return usesOf(volume).allMatch(Use::isReadOnly) ? VolumeAccess.READ_ONLY : ofClaim;
  }

  boolean mayRunInAGuest() {
    return !ON_HOST.matcher(runtimeClass).matches();
  }
}

package io.github.csihealth.reconcile.internal.node;

import static com.google.common.base.Preconditions.checkArgument;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.events.EventSubject;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import io.github.csihealth.reconcile.internal.write.ObjectId;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Tracks the reported health, the stored health and the Events of the volumes of one pod UID. */
public final class TrackedPod extends NodeObject<TrackedPod.Copy> {
  /**
   * One version of the pod. Its JSON is kept only for status patches, which repeat the entries of
   * the other volumes.
   */
  record Copy(Pod pod, boolean hasMounts, String json) {}

  private final Map<String, TrackedVolume> volumes = new HashMap<>();
  private final Set<String> ignored = new HashSet<>();
  private boolean isForgotten;

  public TrackedPod(String uid, NodeContext node) {
    super(uid, new Copy(new Pod("", "", uid, Map.of(), List.of()), false, ""), node);
  }

  @Override
  public void observe(JsonNode json) {
    super.observe(json);
    if (node.place() != HealthPlace.ANNOTATION && !pod().annotatedHealth().isEmpty()) {
      log.warnThrottled(
          "annotation",
          "the annotation %s of %s is not maintained; remove it, or enable annotations"
              .formatted(PodHealthAnnotation.NAME, this));
    }
  }

  @Override
  void refresh() {
    if (isForgotten || !hasMounts()) {
      pod().volumes().forEach(volume -> drop(volume.name()));
    }
    super.refresh();
  }

  public void report(String name, Map<String, VolumeHealthReport> checks, Instant now) {
    String start = describe(name) + " has";
    if (!hasMounts()) {
      return;
    }
    ignored.remove(name);
    TrackedVolume volume =
        volumes.computeIfAbsent(name, key -> new TrackedVolume(stored(name), node.checkByReason()));
    boolean isFirst = !volume.hasResult();
    VolumeHealthStatus before = volume.health();
    volume.report(checks, node.version(), now);
    if (isFirst || !volume.health().equals(before)) {
      HealthEvent earlier = HealthEvent.of(start, AdverseHealth.of(before));
      HealthEvent event = HealthEvent.of(start, AdverseHealth.of(volume.health()));
      // Without a result, this would announce a recovery from a Warning before a restart.
      if (volume.hasResult()) {
        node.events().announce(subject(name), event, () -> earlier);
      }
      if (!event.isSameState(earlier)) {
        log.info(this + ": " + event.message());
      }
      if (change(before, volume.health()) != HealthChange.MESSAGES) {
        transitioned();
      }
      refresh();
    }
  }

  private String describe(String name) {
    var volume = pod().volumes().stream().filter(each -> each.name().equals(name)).findFirst();
    checkArgument(
        volume.isPresent(),
        "%s has no PVC or CSI volume \"%s\"; pass a name from spec.volumes",
        this,
        name);
    String claim = volume.get().claimName();
    return "Volume " + name + (claim.isEmpty() ? "" : " (PVC " + claim + ")");
  }

  public void ignore(String volume) {
    if (ignored.add(volume)) {
      drop(volume);
      transitioned();
      refresh();
    }
  }

  public void forget() {
    isForgotten = true;
    refresh();
  }

  private void drop(String volume) {
    volumes.remove(volume);
    node.events().forget(subject(volume));
  }

  public VolumeHealthStatus health(String volume) {
    if (!hasMounts() || ignored.contains(volume)) {
      return VolumeHealthStatus.ABSENT;
    }
    TrackedVolume tracked = volumes.get(volume);
    return tracked == null ? stored(volume) : tracked.health();
  }

  public VolumeHealthStatus earlierWarning(String volume) {
    return node.events().history.lastAnnounced(subject(volume));
  }

  private VolumeHealthStatus stored(String volume) {
    return switch (node.place()) {
      case STATUS -> pod().volumeHealth().getOrDefault(volume, VolumeHealthStatus.ABSENT);
      case ANNOTATION -> pod().annotatedHealth().getOrDefault(volume, VolumeHealthStatus.ABSENT);
      default -> VolumeHealthStatus.ABSENT;
    };
  }

  @Override
  protected List<NodePatch> missingWrites() {
    if (isForgotten || node.place() == HealthPlace.NONE) {
      return List.of();
    }
    // The status of other volumes may belong to another writer.
    return node.place() == HealthPlace.STATUS
        ? NodePatch.inOrder(volumes.keySet().stream().map(this::toStatus))
        : toAnnotation();
  }

  private NodePatch toStatus(String volume) {
    VolumeHealthStatus health = health(volume);
    return new NodePatch(
        volume,
        health.conditions(),
        change(stored(volume), health),
        Priority.of(health),
        () -> HealthPatch.ofPod(newest().json, volume, health, node.version()),
        hasConflict());
  }

  /**
   * Returns the patch that the annotation needs, if any. An unreadable annotation stays unknown
   * until a check has a result.
   */
  private List<NodePatch> toAnnotation() {
    Map<String, VolumeHealthStatus> wanted =
        PodHealthAnnotation.storable(
            Maps.toMap(
                Lists.transform(pod().volumes(), Pod.Volume::name),
                name -> AdverseHealth.of(health(name))));
    Stream<NodePatch> patches =
        Sets.union(wanted.keySet(), pod().annotatedHealth().keySet()).stream()
            .filter(name -> health(name).state() != HealthState.UNKNOWN)
            .map(
                name -> {
                  VolumeHealthStatus health = wanted.getOrDefault(name, VolumeHealthStatus.ABSENT);
                  return new NodePatch(
                      PodHealthAnnotation.NAME,
                      wanted,
                      change(stored(name), health),
                      Priority.of(health),
                      () -> PodHealthAnnotation.patch(pod(), wanted),
                      false);
                });
    return NodePatch.inOrder(patches).stream().limit(1).toList();
  }

  /**
   * Classifies a change of health. A different transition time counts as a change of conditions,
   * because the volume has recovered and failed again.
   */
  private static HealthChange change(VolumeHealthStatus from, VolumeHealthStatus to) {
    return from.isReportedHealthy() == to.isReportedHealthy()
            && (to.isHealthy()
                || Objects.equals(from.lastTransitionTime(), to.lastTransitionTime()))
        ? HealthChange.between(from, to)
        : HealthChange.CONDITIONS;
  }

  private EventSubject subject(String volume) {
    Pod pod = pod();
    return new EventSubject(
        "Pod", pod.namespace(), pod.name(), pod.uid(), "spec.volumes{" + volume + "}");
  }

  public boolean hasMounts() {
    return newest().hasMounts;
  }

  public Pod pod() {
    return newest().pod;
  }

  @Override
  protected Copy read(JsonNode json) {
    return new Copy(
        Pod.fromTree(json),
        Pod.hasMountedVolumes(json)
            || (node.keepsTerminatingPods() && ObjectFields.isTerminating(json)),
        node.place() == HealthPlace.STATUS ? json.toString() : "");
  }

  @Override
  protected ObjectId id() {
    return new ObjectId("Pod", "pods", pod().namespace(), pod().name());
  }
}

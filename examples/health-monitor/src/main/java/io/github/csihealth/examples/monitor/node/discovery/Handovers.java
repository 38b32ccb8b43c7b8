package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.examples.monitor.base.MountFailure;
import io.github.csihealth.model.Pod;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Excuses a pod's wait for a volume that another pod holds, as in a rolling update.
 *
 * <p>A wait is excused while another pod holds the volume and is not past its grace period, and for
 * the mount timeout after that. A pod on a lost node stays Terminating, so the grace period is what
 * ends its excuse. An Event that names another cause ends the excuse at once.
 */
public final class Handovers {
  private static final int PAGE_SIZE = 50;

  /** The agent cannot find a holder in another namespace, and so assumes this grace period. */
  private static final Duration OTHER_NAMESPACE_GRACE = Duration.ofMinutes(15);

  /** What is known about the wait of one pod for one volume. */
  private static final class Wait {
    /** The pods that had the volume at the last lookup that succeeded. */
    List<Holder> holders = List.of();

    Instant lastHeld = Instant.MIN;

    /**
     * Once this is set, nothing is looked up, so an outage adds no lasting load on the API server.
     */
    boolean hasOtherCause;
  }

  /**
   * Another pod that has the volume.
   *
   * @param name empty if the pod is in another namespace
   * @param allowedUntil the end of its grace period; {@link Instant#MAX} if it is not terminating
   */
  private record Holder(String name, Instant allowedUntil) {}

  private final ApiReads api;
  private final Duration mountTimeout;
  private final Map<String, Wait> waits = new HashMap<>();

  public Handovers(KubernetesApi api, Duration mountTimeout) {
    this.api = new ApiReads(api);
    this.mountTimeout = mountTimeout;
  }

  public void startRound(List<AwaitedVolume> volumes) {
    waits.keySet().retainAll(volumes.stream().map(Handovers::keyOf).collect(Collectors.toSet()));
    api.startRound();
  }

  private static String keyOf(AwaitedVolume volume) {
    return volume.pod().uid() + "/" + volume.name();
  }

  /** Whether the wait is excused. While the API server fails, the last known holders decide. */
  public boolean isInProgress(AwaitedVolume volume, Instant now) throws InterruptedException {
    Wait wait = waits.computeIfAbsent(keyOf(volume), key -> new Wait());
    if (!volume.isForOneNode() || wait.hasOtherCause) {
      return false;
    }
    try {
      MountFailure event = latestFailure(volume).orElse(null);
      if (event != null && !event.isUsedByAnotherPod() && !event.isAwaitingDetach()) {
        wait.hasOtherCause = true;
        return false;
      }
      wait.holders = findHolders(volume, event, nameOfActiveHolder(wait, now));
    } catch (IOException e) {
      return isExcused(wait, now);
    }
    wait.hasOtherCause = !isExcused(wait, now);
    return !wait.hasOtherCause;
  }

  private boolean isExcused(Wait wait, Instant now) {
    for (Holder holder : wait.holders) {
      wait.lastHeld = Comparators.max(wait.lastHeld, Comparators.min(now, holder.allowedUntil()));
    }
    return wait.lastHeld.plus(mountTimeout).isAfter(now);
  }

  /** Returns a known holder that is not past its grace period; empty if there is none. */
  private static String nameOfActiveHolder(Wait wait, Instant now) {
    return wait.holders.stream()
        .filter(holder -> holder.allowedUntil().isAfter(now))
        .map(Holder::name)
        .findFirst()
        .orElse("");
  }

  /** Reads only the known holder if there is one, and otherwise all pods of the namespace. */
  private List<Holder> findHolders(AwaitedVolume volume, @Nullable MountFailure event, String known)
      throws IOException, InterruptedException {
    String selector = known.isEmpty() ? "" : "metadata.name=" + known;
    var holders =
        new ArrayList<>(list("pods", volume.pod(), selector, pod -> asHolder(pod, volume, event)));
    if (event != null && event.isUsedInAnotherNamespace()) {
      Instant waitingSince = volume.mounts().waitingSince().orElseThrow();
      holders.add(new Holder("", waitingSince.plus(OTHER_NAMESPACE_GRACE)));
    }
    return holders;
  }

  private Optional<MountFailure> latestFailure(AwaitedVolume volume)
      throws IOException, InterruptedException {
    try {
      String selector = "involvedObject.uid=" + volume.pod().uid();
      return MountFailure.latestOf(
          volume.name(), list("events", volume.pod(), selector, MountFailure::fromEvent));
    } catch (ApiReads.RejectedException e) {
      if (e.response.status() == 403) {
        return Optional.empty(); // This permission is optional.
      }
      throw e;
    }
  }

  /** Returns empty unless the pod has the volume mounted or attached, or is still releasing it. */
  private static Optional<Holder> asHolder(
      JsonNode json, AwaitedVolume volume, @Nullable MountFailure event) {
    Pod pod = Pod.fromTree(json);
    boolean hasClaim =
        pod.volumes().stream()
            .map(Pod.Volume::claimName)
            .anyMatch(volume.spec().claimName()::equals);
    if (!hasClaim || pod.nodeName().isEmpty()) {
      return Optional.empty();
    }
    // Pods of one node share a volume, unless an Event reports a conflict, as for ReadWriteOncePod.
    boolean hasConflict = event != null && event.isUsedByAnotherPod();
    if (pod.nodeName().equals(volume.pod().nodeName()) && !hasConflict) {
      return Optional.empty();
    }
    PodMounts mounts = PodMounts.of(json);
    // A pod that has not started counts only if the Event names it, or two would excuse each other.
    boolean isAttached =
        mounts.waitingSince().isPresent() && event != null && event.isUsedBy(pod.name());
    if (!isAttached && !mounts.isTerminating() && !Pod.hasMountedVolumes(json)) {
      return Optional.empty();
    }
    return Optional.of(new Holder(pod.name(), mounts.gracePeriodEnd().orElse(Instant.MAX)));
  }

  /** Lists a resource in the namespace of a pod, and keeps only what the reader returns. */
  private <T> List<T> list(
      String resource, Pod pod, String selector, Function<JsonNode, Optional<T>> reader)
      throws IOException, InterruptedException {
    var escaper = UrlEscapers.urlFormParameterEscaper();
    String path =
        "namespaces/%s/%s?limit=%s&fieldSelector=%s&continue="
            .formatted(pod.namespace(), resource, PAGE_SIZE, escaper.escape(selector));
    var found = new ArrayList<T>();
    String token = "";
    do {
      JsonNode page = api.list(resource, path + escaper.escape(token));
      page.path("items").forEach(item -> reader.apply(item).ifPresent(found::add));
      token = page.at("/metadata/continue").asText();
    } while (!token.isEmpty());
    return found;
  }
}

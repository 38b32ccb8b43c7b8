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

/**
 * Excuses a pod's wait for a volume that another pod holds, as in a rolling update.
 *
 * <p>A wait is excused while another pod holds the volume and is not past its grace period, and for
 * the mount timeout after that. A pod on a lost node stays Terminating, so the grace period is what
 * ends its excuse. An Event that names another cause ends the excuse at once.
 */
public final class Handovers {
  private static final int PAGE_SIZE = 50;

  /** What is known about the wait of one pod for one volume. */
  private static final class Wait {
    /** The pod that excused the wait at the last lookup; empty if there was none. */
    String holder = "";

    Instant lastHeld = Instant.MIN;

    /**
     * Once this is set, nothing is looked up, so an outage adds no lasting load on the API server.
     */
    boolean hasOtherCause;
  }

  /** Another pod that has the volume, and the end of its grace period if it is terminating. */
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

  /** Whether the wait for this volume is excused. */
  public boolean isInProgress(AwaitedVolume volume, Instant now) throws InterruptedException {
    Wait wait = waits.computeIfAbsent(keyOf(volume), key -> new Wait());
    if (!volume.isForOneNode() || wait.hasOtherCause) {
      return false;
    }
    try {
      lookUp(wait, volume, now);
      return !wait.hasOtherCause;
    } catch (IOException e) {
      return wasHeldRecently(wait, now); // The next round tries again.
    }
  }

  private boolean wasHeldRecently(Wait wait, Instant now) {
    return wait.lastHeld.plus(mountTimeout).isAfter(now);
  }

  private void lookUp(Wait wait, AwaitedVolume volume, Instant now)
      throws IOException, InterruptedException {
    MountFailure event = latestFailure(volume).orElse(null);
    if (event != null && !event.isUsedByAnotherPod() && !event.isAwaitingDetach()) {
      wait.hasOtherCause = true;
      return;
    }
    // Pods of one node share a volume, unless Kubernetes reports a conflict, as for
    // ReadWriteOncePod.
    boolean includesOwnNode = event != null && event.isUsedByAnotherPod();
    String selector = wait.holder.isEmpty() ? "" : "metadata.name=" + wait.holder;
    List<Holder> holders =
        list("pods", volume.pod(), selector, pod -> asHolder(pod, volume, includesOwnNode));
    wait.holder = "";
    for (Holder holder : holders) {
      wait.lastHeld = Comparators.max(wait.lastHeld, Comparators.min(now, holder.allowedUntil()));
      if (holder.allowedUntil().isAfter(now)) {
        wait.holder = holder.name();
      }
    }
    wait.hasOtherCause = !wasHeldRecently(wait, now);
  }

  private Optional<MountFailure> latestFailure(AwaitedVolume volume)
      throws IOException, InterruptedException {
    try {
      String selector = "involvedObject.uid=" + volume.pod().uid();
      return MountFailure.latestOf(
          volume.name(), list("events", volume.pod(), selector, MountFailure::fromEvent));
    } catch (ApiReads.RejectedException e) {
      if (e.status == 403) {
        return Optional.empty(); // This permission is optional.
      }
      throw e;
    }
  }

  /** Returns empty unless the pod has the volume mounted, or may still be unmounting it. */
  private static Optional<Holder> asHolder(
      JsonNode json, AwaitedVolume volume, boolean includesOwnNode) {
    Pod pod = Pod.fromTree(json);
    boolean hasClaim =
        pod.volumes().stream()
            .map(Pod.Volume::claimName)
            .anyMatch(volume.spec().claimName()::equals);
    if (!hasClaim || pod.nodeName().isEmpty()) {
      return Optional.empty();
    }
    if (pod.nodeName().equals(volume.pod().nodeName()) && !includesOwnNode) {
      return Optional.empty();
    }
    Optional<Instant> gracePeriodEnd = PodMounts.of(json).gracePeriodEnd();
    if (gracePeriodEnd.isEmpty() && !Pod.hasMountedVolumes(json)) {
      return Optional.empty();
    }
    return Optional.of(new Holder(pod.name(), gracePeriodEnd.orElse(Instant.MAX)));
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
      JsonNode page = api.get(resource, path + escaper.escape(token));
      page.path("items").forEach(item -> reader.apply(item).ifPresent(found::add));
      token = page.at("/metadata/continue").asText();
    } while (!token.isEmpty());
    return found;
  }
}

package io.github.csihealth.examples.monitor.node.discovery;

import com.fasterxml.jackson.databind.JsonNode;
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
 * Recognizes a volume that a pod waits for only because its previous user has not released it, as
 * in a rolling update. Kubernetes says so in an Event, but only once: that Event can expire during
 * the wait, or outlast it. So the previous pod is looked up too.
 */
public final class Handovers {
  /** Longer than the six minutes after which Kubernetes detaches a volume from a lost node. */
  private static final Duration DETACH_TIMEOUT = Duration.ofMinutes(15);

  private static final int PAGE_SIZE = 50;

  /** What is known about the wait of one pod for one volume. */
  private static final class Wait {
    /** The pod that had the volume at the last lookup; empty if there was none. */
    String holder = "";

    Instant lastHeld = Instant.MIN;

    /**
     * Once this is set, nothing is looked up, so an outage adds no lasting load on the API server.
     */
    boolean hasOtherCause;
  }

  private final ApiReads api;
  private final Duration mountTimeout;
  private final Map<String, Wait> waits = new HashMap<>();

  /**
   * A handover lasts for {@code mountTimeout} after the release, unless an attach or mount fails.
   */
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

  /**
   * Whether the volume is being handed over. While the API server fails, the last result stands.
   */
  public boolean isInProgress(AwaitedVolume volume, Instant now) throws InterruptedException {
    Wait wait = waits.computeIfAbsent(keyOf(volume), key -> new Wait());
    if (!volume.isForOneNode() || wait.hasOtherCause) {
      return false;
    }
    try {
      lookUp(wait, volume, now);
      return !wait.hasOtherCause;
    } catch (IOException e) {
      return wait.lastHeld.isAfter(Instant.MIN);
    }
  }

  private void lookUp(Wait wait, AwaitedVolume volume, Instant now)
      throws IOException, InterruptedException {
    MountFailure event = latestFailure(volume).orElse(null);
    if (event != null && !event.isUsedByAnotherPod() && !event.isAwaitingDetach()) {
      wait.hasOtherCause = true;
      return;
    }
    wait.holder = findHolder(volume, wait.holder, /* isStated= */ event != null);
    boolean isDetaching =
        event != null && event.isAwaitingDetach() && !volume.hasWaited(DETACH_TIMEOUT, now);
    if (!wait.holder.isEmpty() || isDetaching) {
      wait.lastHeld = now;
    }
    wait.hasOtherCause = wait.lastHeld.plus(mountTimeout).isBefore(now);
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

  /** Returns the name of another pod that has the volume; empty if there is none. */
  private String findHolder(AwaitedVolume volume, String lastHolder, boolean isStated)
      throws IOException, InterruptedException {
    String selector = lastHolder.isEmpty() ? "" : "metadata.name=" + lastHolder;
    List<String> holders =
        list("pods", volume.pod(), selector, pod -> nameIfHolder(pod, volume, isStated));
    return holders.isEmpty() ? "" : holders.get(0);
  }

  /**
   * Returns the name of a pod that has the volume mounted on another node or, if an Event states a
   * conflict, of any that may have it.
   */
  private static Optional<String> nameIfHolder(
      JsonNode json, AwaitedVolume volume, boolean isStated) {
    Pod pod = Pod.fromTree(json);
    boolean hasClaim =
        pod.volumes().stream()
            .map(Pod.Volume::claimName)
            .anyMatch(volume.spec().claimName()::equals);
    if (!hasClaim || pod.nodeName().isEmpty()) {
      return Optional.empty();
    }
    PodMounts mounts = PodMounts.of(json);
    boolean hasMounts = Pod.hasMountedVolumes(json) || mounts.isTerminating();
    boolean isElsewhere = !pod.nodeName().equals(volume.pod().nodeName());
    boolean mayHaveIt = hasMounts || (isElsewhere && mounts.waitingSince().isPresent());
    boolean isHolder = (hasMounts && isElsewhere) || (isStated && mayHaveIt);
    return isHolder ? Optional.of(pod.name()) : Optional.empty();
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

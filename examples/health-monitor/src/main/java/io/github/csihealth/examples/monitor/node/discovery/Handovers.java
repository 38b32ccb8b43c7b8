package io.github.csihealth.examples.monitor.node.discovery;

import static java.net.HttpURLConnection.HTTP_FORBIDDEN;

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
 * Recognizes a handover: a pod waits for a volume that another pod, the holder, has yet to release,
 * as in a rolling update. Such a wait is not a failed mount.
 *
 * <p>A handover lasts while the holder is not past its grace period, and for the mount timeout
 * after that. The grace period counts, and not the holder's deletion, because a pod on a lost node
 * stays Terminating. An Event that names another cause for the wait ends the handover at once.
 */
public final class Handovers {
  private static final int PAGE_SIZE = 50;

  /** The grace period assumed for a holder in another namespace, which the agent cannot look up. */
  private static final Duration OTHER_NAMESPACE_GRACE = Duration.ofMinutes(15);

  /** What is known about the wait of one pod for one volume. */
  private static final class Wait {
    /** The pods that had the volume at the last lookup that succeeded. */
    private List<Holder> holders = List.of();

    /**
     * The latest time at which a holder was within its grace period; {@link Instant#MIN} if never.
     */
    private Instant lastHeld = Instant.MIN;

    /**
     * Whether the wait is known not to be a handover. Nothing is looked up for it any more, so an
     * outage adds no lasting load on the API server.
     */
    private boolean hasOtherCause;

    void setHolders(List<Holder> current) {
      holders = current;
    }

    /** Advances {@link #lastHeld} for each holder: to now, or to the end of its grace period. */
    void updateLastHeld(Instant now) {
      for (Holder holder : holders) {
        lastHeld = Comparators.max(lastHeld, Comparators.min(now, holder.allowedUntil()));
      }
    }

    boolean wasHeldWithin(Duration time, Instant now) {
      return lastHeld.plus(time).isAfter(now);
    }

    /** Returns the name of the first holder that is not past its grace period, if that is known. */
    Optional<String> activeHolderName(Instant now) {
      return holders.stream()
          .filter(holder -> holder.allowedUntil().isAfter(now))
          .findFirst()
          .flatMap(Holder::name);
    }

    void markOtherCause() {
      hasOtherCause = true;
    }

    boolean hasOtherCause() {
      return hasOtherCause;
    }
  }

  /**
   * Another pod that has the volume.
   *
   * @param name empty if the pod is in another namespace
   * @param allowedUntil the end of its grace period; {@link Instant#MAX} if it is not terminating
   */
  private record Holder(Optional<String> name, Instant allowedUntil) {}

  private final ApiReads api;
  private final Duration mountTimeout;
  private final Map<String, Wait> waits = new HashMap<>();

  public Handovers(KubernetesApi api, Duration mountTimeout) {
    this.api = new ApiReads(api);
    this.mountTimeout = mountTimeout;
  }

  /** Forgets the waits for volumes other than these, and renews the time for reads. */
  public void startRound(List<AwaitedVolume> volumes) {
    waits.keySet().retainAll(volumes.stream().map(Handovers::keyOf).collect(Collectors.toSet()));
    api.startRound();
  }

  private static String keyOf(AwaitedVolume volume) {
    return volume.pod().uid() + "/" + volume.name();
  }

  /**
   * Looks up the waiting pod's Events and the holders of the volume, and returns whether a handover
   * is in progress. While the API server fails, the last known holders decide.
   */
  public boolean checkInProgress(AwaitedVolume volume, Instant now) throws InterruptedException {
    Wait wait = waits.computeIfAbsent(keyOf(volume), key -> new Wait());
    if (!volume.isForOneNode() || wait.hasOtherCause()) {
      return false;
    }
    try {
      Optional<MountFailure> event = readLatestFailure(volume);
      if (event.filter(Handovers::namesOtherCause).isPresent()) {
        wait.markOtherCause();
        return false;
      }
      wait.setHolders(findHolders(volume, event, wait.activeHolderName(now)));
    } catch (IOException e) {
      // A failed lookup proves no other cause, so the next round tries again.
      wait.updateLastHeld(now);
      return wait.wasHeldWithin(mountTimeout, now);
    }
    wait.updateLastHeld(now);
    boolean isInProgress = wait.wasHeldWithin(mountTimeout, now);
    if (!isInProgress) {
      wait.markOtherCause();
    }
    return isInProgress;
  }

  private static boolean namesOtherCause(MountFailure event) {
    return !event.isUsedByAnotherPod() && !event.isAwaitingDetach();
  }

  /** Reads only the known holder if there is one, and otherwise all pods of the namespace. */
  private List<Holder> findHolders(
      AwaitedVolume volume, Optional<MountFailure> event, Optional<String> knownHolder)
      throws IOException, InterruptedException {
    String selector = knownHolder.map(name -> "metadata.name=" + name).orElse("");
    var holders =
        new ArrayList<>(list("pods", volume.pod(), selector, pod -> asHolder(pod, volume, event)));
    if (event.filter(MountFailure::isUsedInAnotherNamespace).isPresent()) {
      Instant waitingSince = volume.mounts().waitingSince().orElseThrow();
      holders.add(
          new Holder(/* name= */ Optional.empty(), waitingSince.plus(OTHER_NAMESPACE_GRACE)));
    }
    return holders;
  }

  private Optional<MountFailure> readLatestFailure(AwaitedVolume volume)
      throws IOException, InterruptedException {
    try {
      String selector = "involvedObject.uid=" + volume.pod().uid();
      return MountFailure.latestOf(
          volume.name(), list("events", volume.pod(), selector, MountFailure::fromEvent));
    } catch (ApiReads.RejectedException e) {
      if (e.response().status() == HTTP_FORBIDDEN) {
        return Optional.empty(); // The permission to list Events is optional.
      }
      throw e;
    }
  }

  /** Returns empty unless the pod has the volume mounted or attached, or is still releasing it. */
  private static Optional<Holder> asHolder(
      JsonNode json, AwaitedVolume volume, Optional<MountFailure> event) {
    Pod pod = Pod.fromTree(json);
    boolean hasClaim =
        pod.volumes().stream()
            .map(Pod.Volume::claimName)
            .anyMatch(volume.spec().claimName()::equals);
    if (!hasClaim || pod.nodeName().isEmpty()) {
      return Optional.empty();
    }
    // Pods of one node share a volume, unless an Event reports a conflict, as for ReadWriteOncePod.
    boolean hasConflict = event.isPresent() && event.get().isUsedByAnotherPod();
    if (pod.nodeName().equals(volume.pod().nodeName()) && !hasConflict) {
      return Optional.empty();
    }
    PodMounts mounts = PodMounts.of(json);
    // A pod that has not started counts only if the Event names it. Otherwise two waiting pods
    // would each count as the holder for the other.
    boolean isWaitingButNamedInEvent =
        mounts.waitingSince().isPresent() && event.isPresent() && event.get().isUsedBy(pod.name());
    boolean holdsVolume =
        isWaitingButNamedInEvent || mounts.isTerminating() || Pod.hasMountedVolumes(json);
    if (!holdsVolume) {
      return Optional.empty();
    }
    return Optional.of(
        new Holder(Optional.of(pod.name()), mounts.gracePeriodEnd().orElse(Instant.MAX)));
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

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.base.Ascii;
import io.github.csihealth.examples.monitor.base.MountFailure;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the pods that cannot start or terminate because of a volume. */
final class WaitingPods {

  /**
   * Without an Event, a pod that has waited less than this is considered to be starting normally.
   */
  private static final Duration STARTUP_GRACE = Duration.ofMinutes(5);

  /** How long after its grace period a pod is overdue to terminate. */
  private static final Duration TERMINATION_GRACE = Duration.ofMinutes(5);

  private static final int MAX_MESSAGE_LENGTH = 400;
  private static final String IN_USE =
      "Another pod or node has not released the volume, which is no storage fault. If a rolling update is stuck, use the strategy Recreate. ";

  private WaitingPods() {}

  static List<Gap> findGaps(
      Selection selection, Snapshot snapshot, MountFailures failures, NodeAgents agents) {
    List<PodEntry> pods =
        selection.unfinishedPods().filter(entry -> !entry.pod().volumes().isEmpty()).toList();
    Instant now = snapshot.time();
    List<Subject> starting = waitingToStart(pods, failures, agents, now);

    // The first few pods get a gap each, which shows their message. The others share one gap.
    var gaps = new ArrayList<Gap>();
    starting.stream().limit(Gap.MAX_NAMES).map(WaitingPods::gapWithMessage).forEach(gaps::add);
    Gap.about(
            Cause.WAITING_FOR_VOLUME,
            starting.stream().skip(Gap.MAX_NAMES),
            "More pods wait for a volume: {subjects}. -o json has their messages.")
        .ifPresent(gaps::add);
    Gap.about(Cause.WAITING_FOR_UNMOUNT, waitingToTerminate(pods, now)).ifPresent(gaps::add);
    return gaps;
  }

  /** Returns the pods that wait for a volume to be mounted, each with the reason. */
  private static List<Subject> waitingToStart(
      List<PodEntry> pods, MountFailures failures, NodeAgents agents, Instant now) {
    Instant overdue = now.minus(STARTUP_GRACE);
    var waiting = new ArrayList<Subject>();
    for (PodEntry entry : pods) {
      if (entry.isWaiting()) {
        whyWaiting(entry, failures, agents, overdue)
            .ifPresent(text -> waiting.add(Subject.of(entry.pod()).withMessage(text)));
      }
    }
    return waiting;
  }

  /**
   * Returns why a pod has not started; empty if it seems to be starting normally.
   *
   * @param overdue a wait that began before this time is reported even without an Event
   */
  private static Optional<String> whyWaiting(
      PodEntry entry, MountFailures failures, NodeAgents agents, Instant overdue) {
    Optional<String> eventMessage = failureMessage(failures.of(entry.pod()));
    if (waitsOnlyForRelease(entry.pod(), agents)) {
      return Optional.of((IN_USE + eventMessage.orElse("")).strip());
    }
    if (eventMessage.isPresent()) {
      return eventMessage;
    }
    return overdueMessage(entry, overdue);
  }

  private static boolean waitsOnlyForRelease(Pod pod, NodeAgents agents) {
    List<VolumeHealthCondition> found =
        pod.volumes().stream()
            .flatMap(volume -> agents.conditionsOf(pod, volume.name()).stream())
            .toList();
    return !found.isEmpty() && found.stream().allMatch(AgentReason.IN_USE::matches);
  }

  /** Returns the message of the latest Event, and prefers one that names the cause. */
  private static Optional<String> failureMessage(List<MountFailure> failures) {
    Comparator<MountFailure> relevance =
        Comparator.comparing((MountFailure failure) -> !failure.isSummary())
            .thenComparingLong(MountFailure::version);
    return failures.stream().max(relevance).map(MountFailure::message);
  }

  private static Optional<String> overdueMessage(PodEntry entry, Instant overdue) {
    String text = "It has had no sandbox since %s, and no Event says that a volume is the cause.";
    return entry.waitingSince().filter(overdue::isAfter).map(text::formatted);
  }

  private static Gap gapWithMessage(Subject pod) {
    String text =
        "Pod %s waits for a volume to attach or mount. Run kubectl describe on it. %s"
            .formatted(pod.fullName(), Ascii.truncate(pod.message(), MAX_MESSAGE_LENGTH, "..."));
    return new Gap(Cause.WAITING_FOR_VOLUME, text, List.of(pod));
  }

  /**
   * Returns the pods that are overdue to terminate. Only the time shows that, because the kubelet
   * emits no Event for a failed unmount.
   */
  private static Stream<Subject> waitingToTerminate(List<PodEntry> pods, Instant now) {
    Instant overdue = now.minus(TERMINATION_GRACE);
    return pods.stream()
        .filter(entry -> entry.gracePeriodEnd().filter(overdue::isAfter).isPresent())
        .map(PodEntry::pod)
        .map(pod -> Subject.of(pod).withMessage("on node " + pod.nodeName()));
  }
}

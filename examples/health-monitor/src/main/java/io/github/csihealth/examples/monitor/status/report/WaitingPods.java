package io.github.csihealth.examples.monitor.status.report;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry.MountFailure;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Pod;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the pods that cannot start or terminate because of a volume. */
final class WaitingPods {

  /**
   * Without an Event, a pod that has waited less than this is considered to be starting normally.
   */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final int MAX_MESSAGE = 400;

  private WaitingPods() {}

  static Stream<Gap> in(Selection selection, Snapshot snapshot) {
    return Stream.concat(starting(selection, snapshot), terminating(selection, snapshot));
  }

  /**
   * Returns a gap for the pods that are overdue to terminate. The kubelet emits no Event for a
   * failed unmount.
   */
  private static Stream<Gap> terminating(Selection selection, Snapshot snapshot) {
    Instant overdue = snapshot.time().minus(PATIENCE);
    return Gap.about(
        Cause.WAITING_FOR_UNMOUNT,
        selection
            .unfinishedPods()
            .filter(entry -> entry.gracePeriodEnd().filter(overdue::isAfter).isPresent())
            .map(PodEntry::pod)
            .filter(pod -> !pod.volumes().isEmpty())
            .map(
                pod ->
                    new Gap.Subject(
                        Kind.POD, pod.namespace(), pod.name(), "on node " + pod.nodeName())));
  }

  /** A gap for each of the first few pods, and one for the rest. */
  private static Stream<Gap> starting(Selection selection, Snapshot snapshot) {
    ImmutableListMultimap<String, MountFailure> failures =
        Multimaps.index(
            snapshot.objects().events(MountFailure.class).iterator(),
            failure -> failure.namespace() + "/" + failure.pod());
    List<Gap.Subject> pods =
        selection
            .unfinishedPods()
            .filter(entry -> entry.waitingSince().isPresent() && !entry.pod().volumes().isEmpty())
            .flatMap(
                entry ->
                    messageOf(
                        entry,
                        failures.get(entry.pod().namespace() + "/" + entry.pod().name()),
                        snapshot)
                        .map(
                            message ->
                                new Gap.Subject(
                                    Kind.POD, entry.pod().namespace(), entry.pod().name(), message))
                        .stream())
            .toList();
    return Stream.concat(
        pods.stream()
            .limit(Gap.MAX_NAMES)
            .map(
                pod ->
                    new Gap(
                        Cause.WAITING_FOR_VOLUME,
                        "Pod %s waits for a volume to attach or mount. Run kubectl describe on it. %s"
                            .formatted(
                                pod.fullName(), Ascii.truncate(pod.message(), MAX_MESSAGE, "...")),
                        List.of(pod))),
        Gap.about(
            Cause.WAITING_FOR_VOLUME,
            pods.stream().skip(Gap.MAX_NAMES),
            "More pods wait for a volume: %s. -o json has their messages."));
  }

  private static Optional<String> messageOf(
      PodEntry entry, List<MountFailure> failures, Snapshot snapshot) {
    Pod pod = entry.pod();
    return failures.stream()
        .filter(
            failure ->
                failure.uid().isEmpty() || pod.uid().isEmpty() || failure.uid().equals(pod.uid()))
        .max(
            Comparator.comparing((MountFailure failure) -> !failure.isSummary())
                .thenComparingLong(MountFailure::version))
        .map(MountFailure::message)
        .or(
            () ->
                entry
                    .waitingSince()
                    .filter(since -> since.isBefore(snapshot.time().minus(PATIENCE)))
                    .map(
                        since ->
                            "It has had no sandbox since "
                                + since
                                + ", and no Event says that a volume is the cause."));
  }
}

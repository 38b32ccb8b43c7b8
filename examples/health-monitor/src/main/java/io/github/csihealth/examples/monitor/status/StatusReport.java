package io.github.csihealth.examples.monitor.status;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.status.Gap.Subject;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of {@code status}.
 *
 * @param items the oldest first
 * @param gaps what could not be known, each with the next step
 * @param counts the selected objects by kind
 */
record StatusReport(
    List<Condition> items,
    List<AffectedPod> affectedPods,
    List<DriverCoverage> drivers,
    List<Gap> gaps,
    Map<String, Integer> counts) {

  static StatusReport of(Snapshot snapshot, Scope scope) {
    var selection = new Selection(snapshot, scope);
    List<Condition> items = selection.conditions();
    List<AffectedPod> affected = AffectedPod.in(selection, snapshot.objects());
    var coverage = new Coverage(snapshot, scope, selection);
    List<DriverCoverage> drivers = coverage.byDriver();
    var counts = new LinkedHashMap<String, Integer>();
    ImmutableMap.of(
            Kind.CLAIM, selection.claims, Kind.POD, selection.pods, Kind.NODE, selection.nodes)
        .forEach(
            (kind, objects) -> {
              if (scope.shows(kind) && (!snapshot.isLive() || snapshot.kinds().contains(kind))) {
                counts.put(kind.text, objects.size());
              }
            });
    Stream<Gap> gaps =
        Streams.concat(
            snapshot.errors().stream().map(Gap::of),
            snapshot.gaps().stream().map(Gap::of),
            WaitingPods.in(selection, snapshot),
            drivers.stream()
                .flatMap(
                    driver ->
                        driver.gaps().stream()
                            .map(
                                gap ->
                                    new Gap(
                                        gap.cause(),
                                        driver.driver() + ": " + gap.text(),
                                        gap.subjects()))),
            coverage.ofInlineVolumes().stream(),
            gapsOfEvents(items, selection),
            Gap.about(
                "backend-not-listed",
                affected.stream()
                    .filter(pod -> !scope.shows(pod.worst().kind()))
                    .map(pod -> new Subject(Kind.NODE, "", pod.node())),
                "The storage backend is unhealthy on node %s. Omit --namespace and --selector to list its conditions."),
            scope.heartbeatNamespaces().stream()
                .filter(
                    namespace ->
                        snapshot
                            .objects()
                            .leases
                            .all()
                            .filter(lease -> lease.namespace().equals(namespace))
                            .allMatch(
                                lease -> lease.heartbeats().isEmpty() && lease.report().isEmpty()))
                .map(
                    namespace ->
                        Gap.of(
                            "No heartbeat was found in namespace "
                                + namespace
                                + ". Check --heartbeat-namespace, and the sidecar or node agent.")),
            gapsIn(selection, snapshot.objects()));
    return new StatusReport(items, affected, drivers, gaps.toList(), counts);
  }

  private static Stream<Gap> gapsOfEvents(List<Condition> items, Selection selection) {
    String start = "Only Events, which expire and can miss a recovery, record conditions of ";
    return Streams.concat(
        Gap.about(
            "events-only",
            items.stream()
                .filter(
                    item -> item.isEvent() && item.kind() == Kind.CLAIM && item.value().isKnown())
                .map(Subject::of),
            start
                + "PVC %s. Enable the CSIVolumeHealth feature gate, or set --annotate-claims on the sidecar."),
        Gap.about(
            "events-only",
            selection
                .unfinishedPods()
                .map(PodEntry::pod)
                .filter(selection::hasOnlyEvents)
                .map(pod -> new Subject(Kind.POD, pod.namespace(), pod.name())),
            start + "pod %s. Set --annotate-pods on the node agent."),
        Gap.about(
            "events-only",
            items.stream()
                .filter(item -> item.isEvent() && item.kind() == Kind.NODE)
                .map(Subject::of),
            start
                + "the storage backends of node %s. Check that its node agent runs and has a Lease."));
  }

  private static Stream<Gap> gapsIn(Selection selection, Inventory objects) {
    return Streams.concat(
        selection.claims.isEmpty()
            ? Stream.of(
                Gap.of("No PVC was found. Check the input, context, namespace and selector."))
            : Stream.empty(),
        Gap.about(
            "not-read",
            selection.ofUnreadObjects().stream().map(Subject::of),
            "Events name objects that were not read: %s. Check whether they still exist."),
        Gap.about(
            "not-read",
            selection
                .unfinishedPods()
                .filter(entry -> entry.hasMounts() && !selection.claims.isEmpty())
                .map(PodEntry::pod)
                .flatMap(
                    pod ->
                        pod.volumes().stream()
                            .filter(
                                volume ->
                                    !volume.claimName().isEmpty()
                                        && objects.claimsOf(pod, volume).findAny().isEmpty())
                            .map(
                                volume ->
                                    new Subject(Kind.CLAIM, pod.namespace(), volume.claimName()))),
            "Running pods use PVCs that were not read: %s. Include them."),
        Gap.about(
            "lost",
            selection.claims.stream().filter(ClaimEntry::isLost).map(Subject::of),
            "Lost PVCs are not monitored: %s. Restore their PVs."),
        invalidFields(selection));
  }

  private static Stream<Gap> invalidFields(Selection selection) {
    List<Subject> invalid =
        Streams.concat(
                selection.claims.stream()
                    .flatMap(entry -> withFirst(entry.claim().problems(), Subject.of(entry))),
                selection
                    .unfinishedPods()
                    .map(PodEntry::pod)
                    .flatMap(
                        pod ->
                            withFirst(
                                pod.problems(),
                                new Subject(Kind.POD, pod.namespace(), pod.name()))),
                selection.nodes.stream()
                    .flatMap(
                        node ->
                            withFirst(node.problems(), new Subject(Kind.NODE, "", node.name()))))
            .toList();
    List<String> names =
        Lists.transform(
            invalid,
            each ->
                (each.kind() == Kind.CLAIM
                        ? "PVC"
                        : each.kind() == Kind.POD ? "pod" : each.kind().text)
                    + " "
                    + each.fullName()
                    + " ("
                    + each.message()
                    + ")");
    return invalid.isEmpty()
        ? Stream.empty()
        : Stream.of(
            new Gap(
                "invalid",
                "Fields are invalid or too new in "
                    + Gap.firstOf(names)
                    + ". Inspect them with kubectl.",
                invalid));
  }

  private static Stream<Subject> withFirst(List<String> problems, Subject subject) {
    return problems.stream().limit(1).map(subject::with);
  }

  Set<VolumeHealthStatusType> severities() {
    return Stream.concat(items.stream(), affectedPods.stream().map(AffectedPod::worst))
        .map(Condition::severity)
        .collect(Collectors.toSet());
  }

  /** Counts do not matter, because pods come and go all the time. */
  boolean differsFrom(StatusReport other) {
    return !items.equals(other.items)
        || !affectedPods.equals(other.affectedPods)
        || !gaps.equals(other.gaps);
  }
}

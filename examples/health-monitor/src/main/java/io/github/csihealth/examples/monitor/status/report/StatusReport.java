package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.examples.monitor.status.inventory.VolumeEntry;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of {@code status}.
 *
 * @param items the conditions, oldest first
 * @param gaps what could not be determined, each with the next step
 * @param acceptedGaps the gaps whose causes the user has accepted
 * @param counts the selected objects by kind
 */
public record StatusReport(
    List<Condition> items,
    List<AffectedPod> affectedPods,
    List<DriverCoverage> drivers,
    List<Gap> gaps,
    List<Gap> acceptedGaps,
    List<VolumeEntry.Kept> keptVolumes,
    Map<String, Integer> counts) {

  public static StatusReport of(Snapshot snapshot, Scope scope) {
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
    List<Gap> gaps =
        Streams.concat(
                snapshot.errors().stream().map(error -> Gap.of(Cause.ERROR, error)),
                withConsequences(snapshot.gaps(), coverage.ofClaims()),
                WaitingPods.in(selection, snapshot),
                coverage.ofInlineVolumes().stream(),
                gapsOfEvents(items, selection),
                unlistedBackends(affected, scope),
                namespacesWithoutLease(snapshot.objects(), scope),
                gapsIn(selection, snapshot.objects()))
            .toList();
    return new StatusReport(
        items,
        affected,
        drivers,
        gaps.stream().filter(gap -> !scope.accepts(gap)).toList(),
        gaps.stream().filter(scope::accepts).toList(),
        keptVolumes(selection, snapshot.objects(), scope),
        counts);
  }

  /**
   * Merges the PVCs that are unverified because of missing input into the gap that names that
   * input.
   */
  private static Stream<Gap> withConsequences(List<Gap> ofInput, List<Gap> ofClaims) {
    var all = new ArrayList<>(ofInput);
    int root = Iterables.indexOf(all, gap -> gap.cause() == Cause.INCOMPLETE_INPUT);
    for (Gap gap : ofClaims) {
      if (root >= 0 && gap.cause() == Cause.INCOMPLETE_INPUT) {
        all.set(root, new Gap(gap.cause(), all.get(root).text(), gap.subjects()));
      } else {
        all.add(gap);
      }
    }
    return all.stream();
  }

  private static Stream<Gap> unlistedBackends(List<AffectedPod> affected, Scope scope) {
    return Gap.about(
        Cause.BACKEND_NOT_LISTED,
        affected.stream()
            .filter(pod -> !scope.shows(pod.worst().kind()))
            .map(pod -> new Subject(Kind.NODE, "", pod.node())));
  }

  private static Stream<Gap> namespacesWithoutLease(Inventory objects, Scope scope) {
    var missing = new LinkedHashSet<>(scope.heartbeatNamespaces());
    objects
        .leases
        .all()
        .filter(lease -> !lease.heartbeats().isEmpty() || lease.report().isPresent())
        .forEach(lease -> missing.remove(lease.namespace()));
    if (missing.isEmpty()) {
      return Stream.empty();
    }
    return Stream.of(
        Gap.of(
            Cause.NO_LEASE_IN_NAMESPACE,
            "No heartbeat was found in namespace %s. Check --heartbeat-namespace, your permission to list Leases there, and the sidecar or node agent."
                .formatted(String.join(", ", missing))));
  }

  /**
   * Returns the PVs that replacements have kept. With a selector, only those whose new PVC is
   * selected.
   */
  private static List<VolumeEntry.Kept> keptVolumes(
      Selection selection, Inventory objects, Scope scope) {
    return objects
        .volumes
        .all()
        .flatMap(entry -> entry.kept().stream())
        .filter(kept -> scope.includes(kept.namespace()))
        .filter(
            kept ->
                scope.selector() == null
                    || objects
                        .claims
                        .named(kept.namespace(), kept.pvc())
                        .anyMatch(selection.claims::contains))
        .toList();
  }

  private static Stream<Gap> gapsOfEvents(List<Condition> items, Selection selection) {
    String start = "Only Events, which expire and can miss a recovery, record conditions of ";
    return Streams.concat(
        Gap.about(
            Cause.EVENTS_ONLY,
            items.stream()
                .filter(
                    item -> item.isEvent() && item.kind() == Kind.CLAIM && item.value().isKnown())
                .map(Subject::of),
            start
                + "PVC %s. Enable the CSIVolumeHealth feature gate, or set --annotate-claims on the sidecar."),
        Gap.about(
            Cause.EVENTS_ONLY,
            selection
                .unfinishedPods()
                .map(PodEntry::pod)
                .filter(selection::hasOnlyEvents)
                .map(pod -> new Subject(Kind.POD, pod.namespace(), pod.name())),
            start + "pod %s. Set --annotate-pods on the node agent."),
        Gap.about(
            Cause.EVENTS_ONLY,
            items.stream()
                .filter(item -> item.isEvent() && item.kind() == Kind.NODE)
                .map(Subject::of),
            start
                + "the storage backends of node %s. Check that its node agent runs and has a Lease."));
  }

  private static Stream<Gap> gapsIn(Selection selection, Inventory objects) {
    return Streams.concat(
        selection.claims.isEmpty()
            ? Stream.of(Gap.of(Cause.NO_PVCS, Cause.NO_PVCS.text))
            : Stream.empty(),
        Gap.about(
            Cause.NOT_READ,
            selection.ofUnreadObjects().stream().map(Subject::of),
            "Events name objects that were not read: %s. Check whether they still exist."),
        Gap.about(
            Cause.NOT_READ,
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
            Cause.LOST, selection.claims.stream().filter(ClaimEntry::isLost).map(Subject::of)),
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
                Cause.INVALID,
                "Fields are invalid or too new in "
                    + Gap.firstOf(names)
                    + ". Inspect them with kubectl.",
                invalid));
  }

  private static Stream<Subject> withFirst(List<String> problems, Subject subject) {
    return problems.stream().limit(1).map(subject::with);
  }

  public Set<VolumeHealthStatusType> severities() {
    return Stream.concat(items.stream(), affectedPods.stream().map(AffectedPod::worst))
        .map(Condition::severity)
        .collect(Collectors.toSet());
  }

  /**
   * Whether the reports differ. Object counts are ignored, because pods are created and deleted all
   * the time.
   */
  public boolean differsFrom(StatusReport other) {
    return !items.equals(other.items)
        || !affectedPods.equals(other.affectedPods)
        || !gaps.equals(other.gaps)
        || !acceptedGaps.equals(other.acceptedGaps)
        || !keptVolumes.equals(other.keptVolumes);
  }
}

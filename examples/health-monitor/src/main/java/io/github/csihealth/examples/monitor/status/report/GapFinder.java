package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.github.csihealth.examples.monitor.status.inventory.Cause;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Gap;
import io.github.csihealth.examples.monitor.status.inventory.Gap.Subject;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.LeaseEntry;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the gaps of one report, in the order in which they are printed. */
final class GapFinder {

  private static final String ONLY_EVENTS =
      "Only Events, which expire and can miss a recovery, record conditions of ";

  private final Snapshot snapshot;
  private final Scope scope;
  private final Selection selection;
  private final ConditionIndex conditions;
  private final List<Gap> gaps = new ArrayList<>();

  GapFinder(Snapshot snapshot, Scope scope, Selection selection, ConditionIndex conditions) {
    this.snapshot = snapshot;
    this.scope = scope;
    this.selection = selection;
    this.conditions = conditions;
  }

  /**
   * Returns all gaps, including the accepted ones. Call this only once, because the gaps accumulate
   * in this finder.
   */
  List<Gap> findAll(
      Coverage coverage, NodeAgents agents, List<Condition> items, List<AffectedPod> affected) {
    snapshot.errors().forEach(error -> gaps.add(Gap.of(Cause.ERROR, error)));
    gaps.addAll(snapshot.gaps());
    coverage.gapsOfClaims().forEach(this::addUnverifiedClaims);
    gaps.addAll(WaitingPods.findGaps(selection, snapshot, conditions.mountFailures(), agents));
    gaps.addAll(coverage.gapsOfInlineVolumes());
    addConditionsOnlyInEvents(items);
    addUnlistedBackends(affected);
    addNamespacesWithoutLease();
    if (selection.claims().isEmpty()) {
      gaps.add(Gap.of(Cause.NO_PVCS, Cause.NO_PVCS.text()));
    }
    addUnreadObjectsOfEvents();
    addUnreadClaimsOfPods();
    addLostClaims();
    addInvalidFields();
    return gaps;
  }

  /**
   * Adds a gap of PVCs. If they are unverified because of missing input, they become the subjects
   * of the gap that names that input.
   */
  private void addUnverifiedClaims(Gap gap) {
    int inputIndex = Iterables.indexOf(gaps, each -> each.cause() == Cause.INCOMPLETE_INPUT);
    boolean hasInputGap = inputIndex >= 0;
    if (gap.cause() == Cause.INCOMPLETE_INPUT && hasInputGap) {
      gaps.set(inputIndex, new Gap(gap.cause(), gaps.get(inputIndex).text(), gap.subjects()));
    } else {
      gaps.add(gap);
    }
  }

  private void addConditionsOnlyInEvents(List<Condition> items) {
    List<Condition> announced = items.stream().filter(Condition::isEvent).toList();
    Stream<Condition> ofClaims =
        announced.stream().filter(item -> item.kind() == Kind.CLAIM && item.value().isKnown());
    addEventsOnly(
        ofClaims.map(Subject::of),
        "PVC {subjects}. Check that the sidecar runs, and look in its log for failed patches, another writer that removes the health, or disabled annotations.");
    addEventsOnly(
        unfinishedPods().filter(conditions::hasEventOnlyCondition).map(Subject::of),
        "pod {subjects}. Set --annotate-pods on the node agent.");
    addEventsOnly(
        announced.stream().filter(item -> item.kind() == Kind.NODE).map(Subject::of),
        "the storage backends of node {subjects}. Check that its node agent runs and has a Lease.");
  }

  private void addEventsOnly(Stream<Subject> subjects, String text) {
    Gap.about(Cause.EVENTS_ONLY, subjects, ONLY_EVENTS + text).ifPresent(gaps::add);
  }

  /**
   * Adds a gap for the backends that affect a pod, but whose conditions the scope does not show.
   */
  private void addUnlistedBackends(List<AffectedPod> affected) {
    Stream<Subject> nodes =
        affected.stream()
            .filter(pod -> !scope.shows(pod.worst().kind()))
            .map(pod -> Subject.ofNode(pod.node()));
    Gap.about(Cause.BACKEND_NOT_LISTED, nodes).ifPresent(gaps::add);
  }

  private void addNamespacesWithoutLease() {
    var missing = new LinkedHashSet<>(scope.heartbeatNamespaces());
    for (LeaseEntry lease : snapshot.objects().leases().all().toList()) {
      if (!lease.heartbeats().isEmpty() || lease.report().isPresent()) {
        missing.remove(lease.namespace());
      }
    }
    if (!missing.isEmpty()) {
      String text =
          "No heartbeat was found in namespace %s. Check --heartbeat-namespace, your permission to list Leases there, and the sidecar or node agent."
              .formatted(String.join(", ", missing));
      gaps.add(Gap.of(Cause.NO_LEASE_IN_NAMESPACE, text));
    }
  }

  private void addUnreadObjectsOfEvents() {
    Stream<Subject> unread = conditions.ofUnreadObjects().stream().map(Subject::of);
    String text =
        "Events name objects that were not read: {subjects}. Check whether they still exist.";
    Gap.about(Cause.NOT_READ, unread, text).ifPresent(gaps::add);
  }

  private void addUnreadClaimsOfPods() {
    if (selection.claims().isEmpty()) {
      return; // The gap NO_PVCS covers this.
    }
    Stream<PodEntry> running = selection.unfinishedPods().filter(PodEntry::hasMounts);
    Stream<Subject> unread = running.map(PodEntry::pod).flatMap(this::unreadClaimsOf);
    String text = "Running pods use PVCs that were not read: {subjects}. Include them.";
    Gap.about(Cause.NOT_READ, unread, text).ifPresent(gaps::add);
  }

  private Stream<Subject> unreadClaimsOf(Pod pod) {
    return pod.volumes().stream()
        .filter(volume -> !volume.claimName().isEmpty())
        .filter(volume -> snapshot.objects().claimsOf(pod, volume).findAny().isEmpty())
        .map(volume -> Subject.ofClaim(pod.namespace(), volume.claimName()));
  }

  private void addLostClaims() {
    Stream<Subject> lost = selection.claims().stream().filter(ClaimEntry::isLost).map(Subject::of);
    Gap.about(Cause.LOST, lost).ifPresent(gaps::add);
  }

  private void addInvalidFields() {
    var invalid = new ArrayList<Subject>();
    for (ClaimEntry entry : selection.claims()) {
      withFirstProblem(Subject.of(entry), entry.claim().problems()).ifPresent(invalid::add);
    }
    for (Pod pod : unfinishedPods().toList()) {
      withFirstProblem(Subject.of(pod), pod.problems()).ifPresent(invalid::add);
    }
    for (CsiNode node : selection.nodes()) {
      withFirstProblem(Subject.ofNode(node.name()), node.problems()).ifPresent(invalid::add);
    }
    if (!invalid.isEmpty()) {
      String names = Gap.abbreviate(Lists.transform(invalid, GapFinder::describe));
      String text = "Fields are invalid or too new in " + names + ". Inspect them with kubectl.";
      gaps.add(new Gap(Cause.INVALID, text, invalid));
    }
  }

  private static Optional<Subject> withFirstProblem(Subject subject, List<String> problems) {
    return problems.stream().findFirst().map(subject::withMessage);
  }

  /** Formats a subject like "PVC shop/orders (its message)". */
  private static String describe(Subject subject) {
    String kind =
        switch (subject.kind()) {
          case CLAIM -> "PVC";
          case POD -> "pod";
          default -> subject.kind().text();
        };
    return "%s %s (%s)".formatted(kind, subject.fullName(), subject.message());
  }

  private Stream<Pod> unfinishedPods() {
    return selection.unfinishedPods().map(PodEntry::pod);
  }
}

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Streams;
import io.github.csihealth.examples.monitor.status.inventory.ClaimEntry;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The objects in a scope, and their conditions. A pod and its PVCs rarely have the same labels, so
 * a selector that matches one of them selects the other too.
 */
final class Selection {

  private record ObjectName(String kind, String namespace, String name) {}

  final List<ClaimEntry> claims;
  final List<PodEntry> pods;
  final List<CsiNode> nodes;
  final NodeAgents agents;
  final Backends backends;
  private final boolean showsBackends;

  /** The conditions in Events about objects that were not read, and so may still exist. */
  private final ImmutableListMultimap<ObjectName, Condition> unread;

  private final ImmutableListMultimap<ObjectName, AnnouncedHealth> events;

  Selection(Snapshot snapshot, Scope scope) {
    Inventory objects = snapshot.objects();
    Set<ClaimEntry> ofMatchingPods =
        objects
            .pods
            .all()
            .map(PodEntry::pod)
            .filter(pod -> scope.selector() != null && scope.matches(pod.labels()))
            .flatMap(objects::claimsOf)
            .collect(Collectors.toSet());
    claims =
        objects
            .claims
            .all()
            .filter(entry -> scope.includes(entry.claim().namespace()))
            .filter(entry -> scope.matches(entry.labels()) || ofMatchingPods.contains(entry))
            .toList();
    pods =
        objects
            .pods
            .all()
            .filter(entry -> scope.includes(entry.pod().namespace()))
            .filter(
                entry ->
                    scope.matches(entry.pod().labels())
                        || objects
                            .claimsOf(entry.pod())
                            .map(ClaimEntry::labels)
                            .anyMatch(scope::matches))
            .toList();
    nodes = scope.shows(Kind.NODE) ? objects.nodes.all().toList() : List.of();
    List<AnnouncedHealth> latest =
        AnnouncedHealth.latest(
            objects.events(EventEntry.OfHealth.class).map(EventEntry.OfHealth::health).toList());
    agents = new NodeAgents(snapshot, scope);
    backends = new Backends(objects, agents, latest);
    showsBackends = scope.shows(Kind.NODE);
    events =
        Multimaps.index(
            latest,
            event ->
                new ObjectName(
                    event.subject().kind(), event.subject().namespace(), event.subject().name()));
    unread =
        events.values().stream()
            .filter(
                event ->
                    scope.includes(event.subject().namespace())
                        && isUnread(event.subject(), snapshot))
            .flatMap(event -> Condition.announcedBy(event, event.subject().volume()))
            .collect(
                ImmutableListMultimap.toImmutableListMultimap(
                    condition ->
                        new ObjectName(
                            condition.kind().text, condition.namespace(), condition.name()),
                    condition -> condition));
  }

  private static boolean isUnread(AnnouncedHealth.Subject subject, Snapshot snapshot) {
    return Stream.of(Kind.CLAIM, Kind.POD)
        .filter(kind -> kind.text.equals(subject.kind()))
        .filter(kind -> !snapshot.isLive() || !snapshot.kinds().contains(kind))
        .anyMatch(
            kind ->
                snapshot
                    .objects()
                    .of(kind)
                    .named(subject.namespace(), subject.name())
                    .findAny()
                    .isEmpty());
  }

  List<Condition> ofUnreadObjects() {
    return unread.values().asList();
  }

  Stream<Condition> ofUnreadClaim(String namespace, String name) {
    return unread.get(new ObjectName(Kind.CLAIM.text, namespace, name)).stream();
  }

  Stream<PodEntry> unfinishedPods() {
    return pods.stream().filter(entry -> !entry.isFinished());
  }

  /** All conditions, the oldest first. */
  List<Condition> conditions() {
    return Streams.concat(
            claims.stream().map(entry -> conditionsOf(entry.claim())),
            unfinishedPods().map(entry -> conditionsOf(entry.pod())),
            Stream.of(showsBackends ? backends.all() : List.<Condition>of()),
            Stream.of(ofUnreadObjects()))
        .flatMap(List::stream)
        .sorted(
            Comparator.comparing(Condition::time, Comparator.nullsLast(Comparator.naturalOrder())))
        .toList();
  }

  List<Condition> conditionsOf(Claim claim) {
    return Condition.distinct(
        Stream.concat(
            Condition.storedIn(claim).stream(),
            eventsOf(Kind.CLAIM, claim.namespace(), claim.name(), claim.uid())
                .flatMap(event -> Condition.announcedBy(event, claim.volumeName()))));
  }

  List<Condition> conditionsOf(Pod pod) {
    return Condition.distinct(
        Streams.concat(
            Condition.storedIn(pod).stream(),
            eventsOf(Kind.POD, pod.namespace(), pod.name(), pod.uid())
                .flatMap(event -> Condition.announcedBy(event, event.subject().volume())),
            reportedByAgent(pod)));
  }

  /** Returns the pod's faults from the Lease of the agent on its node. */
  private Stream<Condition> reportedByAgent(Pod pod) {
    return pod.volumes().stream()
        .flatMap(
            volume ->
                agents
                    .conditionsOf(pod, volume.name())
                    .filter(VolumeHealthCondition::isKnown)
                    .map(
                        value ->
                            new Condition(
                                Kind.POD,
                                pod.namespace(),
                                pod.name(),
                                volume.name(),
                                value,
                                Condition.AGENT,
                                "",
                                null)));
  }

  /** Whether only Events, which can miss a recovery, record a condition of the pod. */
  boolean hasOnlyEvents(Pod pod) {
    return Condition.distinct(Stream.concat(reportedByAgent(pod), conditionsOf(pod).stream()))
        .stream()
        .anyMatch(Condition::isEvent);
  }

  private Stream<AnnouncedHealth> eventsOf(Kind kind, String namespace, String name, String uid) {
    return events.get(new ObjectName(kind.text, namespace, name)).stream()
        .filter(
            event ->
                uid.isEmpty()
                    || event.subject().uid().isEmpty()
                    || event.subject().uid().equals(uid));
  }
}

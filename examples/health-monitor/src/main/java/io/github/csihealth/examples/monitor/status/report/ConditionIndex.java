package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multimaps;
import io.github.csihealth.examples.monitor.base.MountFailure;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Conditions;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry.OfHealth;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Kind;
import io.github.csihealth.examples.monitor.status.inventory.PodEntry;
import io.github.csihealth.examples.monitor.status.inventory.Scope;
import io.github.csihealth.examples.monitor.status.inventory.Snapshot;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;

/**
 * Looks up the conditions of an object in all places that record them: the object itself, Events,
 * and the Leases of node agents. An object is <em>unread</em> if an Event names it, and the
 * snapshot lacks it although it may exist.
 */
final class ConditionIndex {

  private record ObjectName(String kind, String namespace, String name) {

    static ObjectName of(OfHealth event) {
      AnnouncedHealth.Subject subject = event.health().subject();
      return new ObjectName(subject.kind(), subject.namespace(), subject.name());
    }
  }

  private static final Comparator<Condition> OLDEST_FIRST =
      Comparator.comparing(Condition::since, Comparator.nullsLast(Comparator.naturalOrder()));

  private final Scope scope;
  private final NodeAgents agents;
  private final Backends backends;
  private final Inventory objects;
  private final MountFailures mountFailures;
  private final ImmutableListMultimap<ObjectName, OfHealth> events;

  /** The conditions in Events about objects that were not read, and so may still exist. */
  private final ImmutableListMultimap<ObjectName, Condition> unread;

  /** Caches the conditions of each pod, which a report needs several times. */
  private final IdentityHashMap<Pod, List<Condition>> byPod = new IdentityHashMap<>();

  ConditionIndex(Snapshot snapshot, Scope scope, NodeAgents agents) {
    this.scope = scope;
    this.agents = agents;
    objects = snapshot.objects();
    mountFailures = new MountFailures(objects);
    List<OfHealth> latest = LatestEvents.findAll(snapshot.objects());
    backends = new Backends(snapshot.objects(), agents, latest);
    events = Multimaps.index(latest, ObjectName::of);
    unread = indexUnread(events.values(), snapshot, scope);
  }

  private static ImmutableListMultimap<ObjectName, Condition> indexUnread(
      Collection<OfHealth> events, Snapshot snapshot, Scope scope) {
    var unread = ImmutableListMultimap.<ObjectName, Condition>builder();
    for (OfHealth event : events) {
      ObjectName object = ObjectName.of(event);
      if (scope.includes(object.namespace) && isUnread(object, snapshot)) {
        unread.putAll(object, Conditions.announcedBy(event, event.health().subject().volume()));
      }
    }
    return unread.build();
  }

  /** Whether this is a PVC or a pod that the snapshot lacks, although it may exist. */
  private static boolean isUnread(ObjectName object, Snapshot snapshot) {
    Kind kind = Kind.named(object.kind).orElse(null);
    if (kind != Kind.CLAIM && kind != Kind.POD) {
      return false;
    }
    boolean hasAllOfKind = snapshot.isLive() && snapshot.kinds().contains(kind);
    return !hasAllOfKind
        && snapshot.objects().of(kind).named(object.namespace, object.name).findAny().isEmpty();
  }

  /** Returns all conditions that a report lists, the oldest first. */
  List<Condition> allOf(Selection selection) {
    var all = new ArrayList<Condition>();
    selection.claims().forEach(entry -> all.addAll(ofClaim(entry.claim())));
    selection.unfinishedPods().forEach(entry -> all.addAll(ofPod(entry.pod())));
    if (scope.shows(Kind.NODE)) {
      all.addAll(backends.all());
    }
    all.addAll(ofUnreadObjects());
    all.sort(OLDEST_FIRST);
    return Collections.unmodifiableList(all);
  }

  List<Condition> ofClaim(Claim claim) {
    var all = new ArrayList<>(Conditions.storedIn(claim));
    for (OfHealth event : eventsOf(Kind.CLAIM, claim.namespace(), claim.name(), claim.uid())) {
      all.addAll(Conditions.announcedBy(event, claim.volumeName()));
    }
    return DistinctConditions.of(all);
  }

  /** Returns the conditions of one volume of a pod, without those of its PVC and its backend. */
  List<Condition> ofMount(Pod pod, Pod.Volume volume) {
    return ofPod(pod).stream()
        .filter(condition -> condition.volumeOrDriver().equals(volume.name()))
        .toList();
  }

  MountFailures mountFailures() {
    return mountFailures;
  }

  List<Condition> ofBackends(String node) {
    return backends.of(node);
  }

  List<Condition> ofUnreadObjects() {
    return unread.values().asList();
  }

  List<Condition> ofUnreadClaim(String namespace, String name) {
    return unread.get(new ObjectName(Kind.CLAIM.text(), namespace, name));
  }

  /** Whether the pod has a condition that only an Event records. Events can miss a recovery. */
  boolean hasEventOnlyCondition(Pod pod) {
    // The first copy of each fault is kept. The agent's copies go first here, so an Event remains
    // only if neither the agent's Lease nor the pod has its fault.
    List<Condition> agentFirst =
        DistinctConditions.of(Iterables.concat(reportedByAgent(pod), ofPod(pod)));
    return agentFirst.stream().anyMatch(Condition::isEvent);
  }

  private List<Condition> ofPod(Pod pod) {
    return byPod.computeIfAbsent(pod, this::findConditions);
  }

  private List<Condition> findConditions(Pod pod) {
    var all = new ArrayList<>(Conditions.storedIn(pod));
    for (OfHealth event : eventsOf(Kind.POD, pod.namespace(), pod.name(), pod.uid())) {
      all.addAll(Conditions.announcedBy(event, event.health().subject().volume()));
    }
    all.addAll(reportedByAgent(pod));
    return DistinctConditions.of(all);
  }

  /** Returns the pod's faults from the Lease of the agent on its node. */
  private List<Condition> reportedByAgent(Pod pod) {
    var faults = new ArrayList<Condition>();
    for (Pod.Volume volume : pod.volumes()) {
      for (VolumeHealthCondition value : agents.conditionsOf(pod, volume.name())) {
        if (value.isKnown()) {
          faults.add(withDetailsOfWait(pod, volume, value));
        }
      }
    }
    return faults;
  }

  /**
   * Returns a fault from a Lease, which has neither its age nor its message. If the pod waits to
   * start, these come from that wait and from the kubelet's Event.
   */
  private Condition withDetailsOfWait(Pod pod, Pod.Volume volume, VolumeHealthCondition value) {
    Optional<PodEntry> waiting =
        objects
            .pods()
            .named(pod.namespace(), pod.name())
            .filter(entry -> entry.pod().uid().equals(pod.uid()) && entry.isWaiting())
            .findFirst();
    if (waiting.isEmpty()) {
      return Conditions.reportedByAgent(pod, volume.name(), value);
    }
    // Skip an Event that says that another pod holds the volume. The agent reports a fault, so it
    // no longer regards the other pod as the cause.
    String message =
        mountFailures
            .latestOf(pod, volume)
            .filter(failure -> !failure.isUsedByAnotherPod())
            .map(MountFailure::message)
            .orElse("the pod waits to start; see its Events and the agent's log");
    return Conditions.reportedByAgent(pod, volume.name(), value.with(value.reason(), message))
        .withSince(waiting.get().sandboxChangeTime());
  }

  private List<OfHealth> eventsOf(Kind kind, String namespace, String name, String uid) {
    return events.get(new ObjectName(kind.text(), namespace, name)).stream()
        .filter(event -> EventEntry.matchesUid(event.health().subject().uid(), uid))
        .toList();
  }
}

package io.github.csihealth.examples.monitor.status.inventory;

import com.google.common.collect.Lists;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Creates the {@link Condition}s for the health that objects, Events and Leases record. */
public final class Conditions {

  /** A CSINode is cluster-scoped. */
  private static final String NO_NAMESPACE = "";

  /** Only the conditions of csi-addons name the node that reported them. */
  private static final String NO_REPORTING_NODE = "";

  private Conditions() {}

  public static List<Condition> storedIn(Claim claim) {
    var all = new ArrayList<Condition>();
    claim
        .healthByPlace()
        .forEach((place, health) ->
            all.addAll(ofClaim(claim, health, Place.of(place), NO_REPORTING_NODE)));
    claim
        .nodeHealth()
        .forEach((node, health) -> all.addAll(ofClaim(claim, health, Place.CSI_ADDONS, node)));
    return all;
  }

  public static List<Condition> storedIn(Pod pod) {
    var all = new ArrayList<Condition>();
    pod.volumeHealth()
        .forEach((volume, health) -> all.addAll(ofPod(pod, volume, health, Place.STATUS)));
    pod.annotatedHealth()
        .forEach((volume, health) -> all.addAll(ofPod(pod, volume, health, Place.ANNOTATION)));
    return all;
  }

  /**
   * Returns the conditions in a CSINode, except those of drivers that are no longer registered,
   * which nothing updates.
   */
  public static List<Condition> storedIn(CsiNode node) {
    var all = new ArrayList<Condition>();
    for (Map.Entry<String, StorageHealthStatus> backend : node.storageHealth().entrySet()) {
      String driver = backend.getKey();
      if (node.drivers().contains(driver)) {
        for (StorageHealthCondition value : backend.getValue().conditions()) {
          all.add(ofBackend(node.name(), driver, value, Place.STATUS));
        }
      }
    }
    return all;
  }

  /** Returns the condition of a driver's storage backend on a node. */
  public static Condition ofBackend(
      String node, String driver, StorageHealthCondition value, Place place) {
    Instant time = value.lastTransitionTime();
    return new Condition(
        Kind.NODE,
        NO_NAMESPACE,
        node,
        driver,
        value,
        place,
        NO_REPORTING_NODE,
        time,
        /* since= */ time,
        /* sharesTime= */ false);
  }

  /** Returns a fault of a pod's volume that is in the Lease of a node agent, which has no times. */
  public static Condition reportedByAgent(Pod pod, String volume, VolumeHealthCondition value) {
    return new Condition(
        Kind.POD,
        pod.namespace(),
        pod.name(),
        volume,
        value,
        Place.AGENT,
        NO_REPORTING_NODE,
        /* time= */ null,
        /* since= */ null,
        /* sharesTime= */ false);
  }

  /**
   * Returns the conditions in an Event about a PVC or a pod.
   *
   * @param volume the PV of the PVC, or the volume of the pod
   */
  public static List<Condition> announcedBy(EventEntry.OfHealth entry, String volume) {
    AnnouncedHealth event = entry.health();
    AnnouncedHealth.Subject subject = event.subject();
    Kind kind = Kind.named(subject.kind()).orElseThrow();
    return Lists.transform(
        event.conditions(),
        value ->
            new Condition(
                kind,
                subject.namespace(),
                subject.name(),
                volume,
                value,
                Place.EVENT,
                NO_REPORTING_NODE,
                event.lastSeen(),
                entry.firstSeen(),
                /* sharesTime= */ false));
  }

  private static List<Condition> ofClaim(
      Claim claim, VolumeHealthStatus health, Place place, String reportingNode) {
    Instant time = health.lastTransitionTime();
    return Lists.transform(
        health.conditions(),
        value ->
            new Condition(
                Kind.CLAIM,
                claim.namespace(),
                claim.name(),
                claim.volumeName(),
                value,
                place,
                reportingNode,
                time,
                /* since= */ time,
                /* sharesTime= */ health.conditions().size() > 1));
  }

  private static List<Condition> ofPod(
      Pod pod, String volume, VolumeHealthStatus health, Place place) {
    Instant time = health.lastTransitionTime();
    return Lists.transform(
        health.conditions(),
        value ->
            new Condition(
                Kind.POD,
                pod.namespace(),
                pod.name(),
                volume,
                value,
                place,
                NO_REPORTING_NODE,
                time,
                /* since= */ time,
                /* sharesTime= */ health.conditions().size() > 1));
  }
}

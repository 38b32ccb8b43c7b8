package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Conditions;
import io.github.csihealth.examples.monitor.status.inventory.EventEntry.OfHealth;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.examples.monitor.status.inventory.Place;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.util.List;
import java.util.Map;

/**
 * The conditions of storage backends, by node. They come from CSINodes and the Leases of node
 * agents, and from Events for the nodes that have no unexpired Lease.
 */
final class Backends {

  private final ListMultimap<String, Condition> byNode =
      MultimapBuilder.treeKeys().arrayListValues().build();

  Backends(Inventory objects, NodeAgents agents, List<OfHealth> events) {
    objects.nodes().all().forEach(node -> byNode.putAll(node.name(), Conditions.storedIn(node)));
    for (String node : agents.nodes()) {
      agents.reportsOf(node).forEach(report -> addReported(node, report));
    }
    for (OfHealth event : events) {
      AnnouncedHealth.Subject subject = event.health().subject();
      if (subject.kind().equals("Node") && agents.reportsOf(subject.name()).isEmpty()) {
        addAnnounced(event);
      }
    }
    for (String node : List.copyOf(byNode.keySet())) {
      byNode.replaceValues(node, DistinctConditions.of(byNode.get(node)));
    }
  }

  private void addReported(String node, NodeReport report) {
    for (Map.Entry<String, List<StorageHealthCondition>> backend : report.backends().entrySet()) {
      for (StorageHealthCondition value : backend.getValue()) {
        byNode.put(node, Conditions.ofBackend(node, backend.getKey(), value, Place.AGENT));
      }
    }
  }

  private void addAnnounced(OfHealth entry) {
    AnnouncedHealth event = entry.health();
    String node = event.subject().name();
    String driver = event.subject().volume(); // In an Event about a node, this names the driver.
    for (VolumeHealthCondition announced : event.conditions()) {
      StorageHealthStatusType status = statusWithSeverity(announced.status());
      StorageHealthCondition value =
          new StorageHealthCondition(status, announced.reason(), announced.message())
              .since(event.lastSeen());
      byNode.put(
          node,
          Conditions.ofBackend(node, driver, value, Place.EVENT).withSince(entry.firstSeen()));
    }
  }

  /** Restores the status of a backend, of which {@link AnnouncedHealth} keeps only the severity. */
  private static StorageHealthStatusType statusWithSeverity(VolumeHealthStatusType severity) {
    for (StorageHealthStatusType status : StorageHealthStatusType.values()) {
      if (status.severity() == severity) {
        return status;
      }
    }
    return StorageHealthStatusType.UNKNOWN;
  }

  List<Condition> of(String node) {
    return byNode.get(node);
  }

  List<Condition> all() {
    return List.copyOf(byNode.values());
  }
}

package io.github.csihealth.examples.monitor.status.report;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.examples.monitor.status.inventory.Inventory;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.util.List;
import java.util.stream.Stream;

/** The conditions of storage backends: from CSINodes, the agents' Leases, or else their Events. */
final class Backends {

  private final ListMultimap<String, Condition> byNode =
      MultimapBuilder.treeKeys().arrayListValues().build();

  Backends(Inventory objects, NodeAgents agents, List<AnnouncedHealth> events) {
    objects.nodes.all().forEach(node -> byNode.putAll(node.name(), Condition.storedIn(node)));
    for (String node : agents.nodes()) {
      agents
          .reportsOf(node)
          .flatMap(report -> report.backends().entrySet().stream())
          .forEach(
              driver ->
                  driver
                      .getValue()
                      .forEach(
                          value ->
                              byNode.put(
                                  node,
                                  Condition.ofBackend(
                                      node, driver.getKey(), value, Condition.AGENT))));
    }
    for (AnnouncedHealth event : events) {
      AnnouncedHealth.Subject node = event.subject();
      if (node.kind().equals("Node") && agents.reportsOf(node.name()).findAny().isEmpty()) {
        event.conditions().stream()
            .map(value -> toStorage(value).since(event.lastSeen()))
            .forEach(
                value ->
                    byNode.put(
                        node.name(),
                        Condition.ofBackend(node.name(), node.volume(), value, Condition.EVENT)));
      }
    }
    for (String node : List.copyOf(byNode.keySet())) {
      byNode.replaceValues(node, Condition.distinct(byNode.get(node).stream()));
    }
  }

  private static StorageHealthCondition toStorage(VolumeHealthCondition announced) {
    return new StorageHealthCondition(
        Stream.of(StorageHealthStatusType.values())
            .filter(status -> status.severity() == announced.status())
            .findFirst()
            .orElse(StorageHealthStatusType.UNKNOWN),
        announced.reason(),
        announced.message());
  }

  List<Condition> of(String node) {
    return byNode.get(node);
  }

  List<Condition> all() {
    return List.copyOf(byNode.values());
  }
}

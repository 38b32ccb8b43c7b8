package io.github.csihealth.examples.monitor.status.report;

import io.github.csihealth.examples.monitor.status.inventory.Condition;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeMode;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Deduplicates the conditions of one object, since several places can record the same fault. */
final class DistinctConditions {

  /** What identifies a fault of one object. Only a storage condition has modes. */
  private record Fault(
      String volumeOrDriver,
      String status,
      String reason,
      String reportingNode,
      @Nullable AccessMode accessMode,
      @Nullable VolumeMode volumeMode) {

    static Fault of(Condition condition) {
      AccessMode accessMode = null;
      VolumeMode volumeMode = null;
      if (condition.value() instanceof StorageHealthCondition storage) {
        accessMode = storage.accessMode();
        volumeMode = storage.volumeMode();
      }
      return new Fault(
          condition.volumeOrDriver(),
          condition.status(),
          condition.value().reason(),
          condition.reportingNode(),
          accessMode,
          volumeMode);
    }
  }

  private DistinctConditions() {}

  /** Returns the first condition of each fault, in the given order. */
  static List<Condition> of(Iterable<Condition> conditions) {
    var firstByFault = new LinkedHashMap<Fault, Condition>();
    conditions.forEach(condition -> firstByFault.putIfAbsent(Fault.of(condition), condition));
    // The Event for a deleted volume duplicates its condition, but has another status and reason.
    if (firstByFault.keySet().stream()
        .anyMatch(fault -> fault.reason().equals(Condition.NOT_FOUND))) {
      firstByFault.values().removeIf(DistinctConditions::isNotFoundEvent);
    }
    return List.copyOf(firstByFault.values());
  }

  private static boolean isNotFoundEvent(Condition condition) {
    return condition.isEvent() && condition.value().reason().equals(Condition.NOT_FOUND_EVENT);
  }
}

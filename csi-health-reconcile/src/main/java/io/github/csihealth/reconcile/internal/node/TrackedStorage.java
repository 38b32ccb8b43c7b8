package io.github.csihealth.reconcile.internal.node;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.write.ObjectId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** What the drivers of a node report about their storage backends, and what its CSINode stores. */
public final class TrackedStorage extends NodeObject<TrackedStorage.Copy> {
  record Copy(CsiNode csiNode, String json) {}

  private final Map<String, StorageHealthStatus> byDriver = new TreeMap<>();

  public TrackedStorage(NodeContext node) {
    super("", new Copy(new CsiNode("", Set.of(), Map.of(), List.of()), ""), node);
  }

  public boolean isObserved() {
    return !newest().json.isEmpty();
  }

  public void report(String driver, StorageHealthReport report, Instant now) {
    StorageHealthStatus before = byDriver.getOrDefault(driver, stored(driver));
    StorageHealthStatus next = HealthReconciler.reconcile(before, report, now, node.version());
    if (report.isUnknown() && next.equals(before)) {
      return;
    }
    byDriver.put(driver, next);
    HealthChange change = change(before, next);
    if (change != HealthChange.NONE && change != HealthChange.MESSAGES) {
      log.info("the storage health of driver " + driver + " is " + report);
      transitioned();
    }
    refresh();
  }

  public Map<String, StorageHealthStatus> health() {
    return ImmutableMap.copyOf(byDriver);
  }

  private StorageHealthStatus stored(String driver) {
    return newest().csiNode.storageHealth().getOrDefault(driver, StorageHealthStatus.ABSENT);
  }

  @Override
  protected List<NodePatch> missingWrites() {
    return NodePatch.inOrder(byDriver.keySet().stream().map(this::patchFor));
  }

  private NodePatch patchFor(String driver) {
    boolean isRegistered = newest().csiNode.drivers().contains(driver);
    StorageHealthStatus wanted =
        isRegistered ? requireNonNull(byDriver.get(driver)) : StorageHealthStatus.ABSENT;
    // A backend serves many volumes, so its patch has the highest priority.
    return new NodePatch(
        driver,
        wanted.conditions(),
        change(stored(driver), wanted),
        Priority.DATA_LOSS,
        () -> HealthPatch.ofCsiNode(newest().json, driver, wanted, node.version()),
        hasConflict());
  }

  private static HealthChange change(StorageHealthStatus from, StorageHealthStatus to) {
    return from.isReportedHealthy() == to.isReportedHealthy()
        ? HealthChange.between(from, to)
        : HealthChange.CONDITIONS;
  }

  @Override
  protected Copy read(JsonNode json) {
    String text = json.toString();
    return new Copy(CsiNode.parse(text), text);
  }

  @Override
  protected ObjectId id() {
    return new ObjectId("CSINode", "csinodes", "", newest().csiNode.name());
  }
}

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
  /** One version of the CSINode. Patches need its JSON, to repeat the entries of other drivers. */
  record Copy(CsiNode csiNode, String json) {
    static Copy unobserved() {
      return new Copy(new CsiNode(/* name= */ "", Set.of(), Map.of(), List.of()), /* json= */ "");
    }
  }

  /** The health according to the reports so far, by driver name. */
  private final Map<String, StorageHealthStatus> byDriver = new TreeMap<>();

  public TrackedStorage(NodeContext context) {
    // The UID is not known until the CSINode is observed.
    super(/* uid= */ "", Copy.unobserved(), context);
  }

  public boolean isObserved() {
    return !newest().json().isEmpty();
  }

  public void report(String driver, StorageHealthReport report, Instant now) {
    StorageHealthStatus before = byDriver.getOrDefault(driver, stored(driver));
    StorageHealthStatus next = HealthReconciler.reconcile(before, report, now, context.version());
    if (report.isUnknown() && next.equals(before)) {
      return; // Nothing was learned, so the stored health must not count as reported.
    }
    byDriver.put(driver, next);
    HealthChange change = change(before, next);
    if (change == HealthChange.CONDITIONS || change == HealthChange.RECOVERED) {
      log.info("the storage health of driver " + driver + " is " + report);
      recordTransition();
    }
    refresh();
  }

  public Map<String, StorageHealthStatus> health() {
    return ImmutableMap.copyOf(byDriver);
  }

  private StorageHealthStatus stored(String driver) {
    return newest().csiNode().storageHealth().getOrDefault(driver, StorageHealthStatus.ABSENT);
  }

  @Override
  List<NodePatch> planWrites() {
    return NodePatch.neededByUrgency(byDriver.keySet().stream().map(this::patchFor));
  }

  /**
   * Returns the patch that stores a driver's health, or removes it if the driver is not registered.
   */
  private NodePatch patchFor(String driver) {
    boolean isRegistered = newest().csiNode().drivers().contains(driver);
    StorageHealthStatus wanted =
        isRegistered ? requireNonNull(byDriver.get(driver)) : StorageHealthStatus.ABSENT;
    // A backend serves many volumes, so its patch has the highest priority.
    return new NodePatch(
        driver,
        wanted.conditions(),
        change(stored(driver), wanted),
        Priority.DATA_LOSS,
        () ->
            NodePatch.overwriting(
                newest().json(),
                wanted,
                StorageHealthStatus.ABSENT,
                (node, next) -> HealthPatch.ofCsiNode(node, driver, next, context.version())),
        /* readsFirst= */ hasConflict());
  }

  /** Classifies a change of health. Adding or removing Healthy counts as a change of conditions. */
  private static HealthChange change(StorageHealthStatus from, StorageHealthStatus to) {
    if (from.isReportedHealthy() != to.isReportedHealthy()) {
      return HealthChange.CONDITIONS;
    }
    return HealthChange.between(from, to);
  }

  @Override
  protected Copy read(JsonNode json) {
    String text = json.toString();
    return new Copy(CsiNode.parse(text), text);
  }

  @Override
  protected ObjectId id() {
    return new ObjectId("CSINode", "csinodes", /* namespace= */ "", newest().csiNode().name());
  }
}

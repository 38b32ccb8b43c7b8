package io.github.csihealth.testkit.internal.apiserver.store;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.HealthSchema;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.base.WriteTarget;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Writes the health that a test sets to the status of a PVC, pod or CSINode, as the health monitor
 * or the kubelet would. Without conditions, it removes the stored health, except that a v1.38 pod
 * or CSINode gets an explicit healthy status.
 */
public final class HealthSetter {
  private final Writes writes;
  private final InstantSource clock;
  private final KubernetesVersion version;
  private final DriverRegistrar registrar;

  public HealthSetter(ObjectStore store, Writes writes, InstantSource clock) {
    this.registrar = new DriverRegistrar(store, writes);
    this.writes = writes;
    this.clock = clock;
    this.version = writes.version();
  }

  public void setOnClaim(ObjectKey claim, Instant since, List<VolumeHealthCondition> conditions) {
    var health = new VolumeHealthStatus(conditions, since);
    write(
        claim,
        status -> {
          status.remove("healthStatus");
          if (!health.conditions().isEmpty()) {
            status.set("healthStatus", withDuplicates(health.toJson(), conditions));
          }
        });
  }

  public void setOnPod(
      ObjectKey pod, String volume, Instant since, List<VolumeHealthCondition> conditions) {
    var health = new VolumeHealthStatus(conditions, since, HealthSchema.storesHealthy(version));
    Optional<ObjectNode> entry =
        health.state() == HealthState.NOT_REPORTED
            ? Optional.empty()
            : Optional.of(withDuplicates(health.toJson(volume, version), conditions));
    write(pod, status -> replaceEntry(status, HealthSchema.podField(version), volume, entry));
  }

  public void setOnNode(ObjectKey csiNode, String driver, List<StorageHealthCondition> given) {
    var conditions = given.stream().map(this::withDefaultTime).toList();
    var health =
        new StorageHealthStatus(conditions, HealthSchema.storesHealthy(version), clock.instant());
    Optional<ObjectNode> entry =
        health.state() == HealthState.NOT_REPORTED
            ? Optional.empty()
            : Optional.of(withDuplicates(health.toJson(driver), conditions));
    requireFeatureGate(); // Check this first, so that a disabled gate leaves no new CSINode behind.
    registrar.register(csiNode, driver);
    checkState(
        given.isEmpty() || registrar.isRegistered(csiNode, driver),
        "CSINode %s does not have the driver %s in spec.drivers, so readers would ignore its faults. Add the driver there. To test a deregistered driver, remove it after this call",
        csiNode.name(),
        driver);
    write(csiNode, status -> replaceEntry(status, "storageHealth", driver, entry));
  }

  /** On v1.38, gives a condition without a transition time the current time. */
  private StorageHealthCondition withDefaultTime(StorageHealthCondition condition) {
    return version == V1_37 || condition.lastTransitionTime() != null
        ? condition
        : condition.since(clock.instant());
  }

  /**
   * Parses the JSON of a health status, and replaces its conditions with all given conditions. The
   * model drops duplicate conditions, but the server's validation has to see them.
   */
  private static ObjectNode withDuplicates(
      String status, List<? extends HealthCondition<?>> conditions) {
    var json = (ObjectNode) Json.parse(status);
    if (!conditions.isEmpty()) {
      json.findParent("healthConditions")
          .set("healthConditions", Json.tree(conditions.stream().sorted().toList()));
    }
    return json;
  }

  /**
   * Replaces the entry of a volume or driver in a list of the status. The new entry inherits the
   * old entry's {@code hostPhase}, which belongs to another Kubernetes feature.
   *
   * @param entry the new entry, or empty to remove the old entry
   */
  private static void replaceEntry(
      ObjectNode status, String field, String name, Optional<ObjectNode> entry) {
    JsonNode old = status.path(field);
    ArrayNode entries = status.putArray(field);
    for (JsonNode other : old) {
      if (!other.path("name").asText().equals(name)) {
        entries.add(other);
      } else if (entry.isPresent() && other.has("hostPhase")) {
        entry.get().set("hostPhase", other.path("hostPhase"));
      }
    }
    entry.ifPresent(entries::add);
  }

  private void requireFeatureGate() {
    if (!writes.isHealthEnabled()) {
      throw new IllegalStateException(
          "the API server stores no health while its feature gate is disabled: set the health first");
    }
  }

  private void write(ObjectKey key, Consumer<ObjectNode> change) {
    requireFeatureGate();
    writes.patch(
        WriteTarget.ofTest(key, WriteTarget.STATUS),
        old -> {
          ObjectNode changed = old.deepCopy();
          change.accept(changed.withObject("/status"));
          return changed;
        });
  }
}

package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The stored health of one driver's storage backend: an entry of a CSINode's {@code
 * status.storageHealth}.
 *
 * @param conditions what is wrong, the worst first; of several with one status, reason and modes,
 *     the first stays
 * @param isReportedHealthy whether it explicitly says healthy, as Kubernetes v1.38 does; false with
 *     conditions
 * @param healthySince since when it says so, in whole seconds; otherwise null
 */
@Alpha("Kubernetes v1.37 stores it only behind the alpha feature gate CSIVolumeHealth")
public record StorageHealthStatus(
    List<StorageHealthCondition> conditions,
    boolean isReportedHealthy,
    @Nullable Instant healthySince)
    implements Health<StorageHealthCondition> {

  /** No health is stored. */
  public static final StorageHealthStatus ABSENT = new StorageHealthStatus(List.of());

  public StorageHealthStatus {
    conditions = MapList.of(conditions);
    isReportedHealthy &= conditions.isEmpty();
    healthySince =
        isReportedHealthy && healthySince != null
            ? healthySince.truncatedTo(ChronoUnit.SECONDS)
            : null;
  }

  /** A status with these conditions. Without any, it is {@link HealthState#NOT_REPORTED}. */
  public StorageHealthStatus(List<StorageHealthCondition> conditions) {
    this(conditions, false, null);
  }

  /** A status that explicitly says healthy. Kubernetes stores it from v1.38 on. */
  public static StorageHealthStatus reportedHealthy(@Nullable Instant since) {
    return new StorageHealthStatus(List.of(), true, since);
  }

  static StorageHealthStatus read(JsonPart json) {
    var conditions = json.conditions().stream().map(StorageHealthCondition::read).toList();
    return conditions.isEmpty()
        ? json.healthyCondition()
            .map(healthy -> reportedHealthy(healthy.time("lastTransitionTime")))
            .orElse(ABSENT)
        : new StorageHealthStatus(conditions);
  }

  @Override
  public HealthState state() {
    return MapList.state(conditions, isReportedHealthy);
  }

  /** Whether a condition has this status. */
  public boolean has(StorageHealthStatusType status) {
    return conditions.stream().anyMatch(condition -> condition.status() == status);
  }

  /** The conditions with this status and reason: one for each combination of modes. */
  public List<StorageHealthCondition> get(StorageHealthStatusType status, String reason) {
    return conditions.stream()
        .filter(condition -> condition.status() == status && condition.reason().equals(reason))
        .toList();
  }

  /** A copy with this condition, which replaces one with the same status, reason and modes. */
  public StorageHealthStatus with(StorageHealthCondition condition) {
    return new StorageHealthStatus(MapList.with(conditions, condition));
  }

  /** A copy without the conditions that {@link #get} finds. */
  public StorageHealthStatus without(StorageHealthStatusType status, String reason) {
    var rest = new ArrayList<>(conditions);
    return rest.removeAll(get(status, reason)) ? new StorageHealthStatus(rest) : this;
  }

  /** The JSON of an entry in a CSINode's {@code status.storageHealth}. */
  public String toJson(String driverName) {
    return toTree(driverName).toString();
  }

  ObjectNode toTree(String driverName) {
    ObjectNode json = JsonNodeFactory.instance.objectNode().put("name", driverName);
    shape()
        .healthConditions()
        .forEach(condition -> condition.write(json.withArray("healthConditions")));
    return json;
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static StorageHealthStatus fromJackson(Map<String, Object> json) {
    return read(MappedJson.storage(json));
  }

  @JsonValue
  JsonShapes.StorageStatus shape() {
    return new JsonShapes.StorageStatus(
        isReportedHealthy
            ? List.of(JsonShapes.StorageCondition.healthy(healthySince))
            : conditions.stream().map(StorageHealthCondition::shape).toList());
  }
}

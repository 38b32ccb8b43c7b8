package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Comparators;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The health of a volume as Kubernetes stores it: the {@code status.healthStatus} of a
 * PersistentVolumeClaim (PVC), or the entry for one volume in the status of a pod. Read it from
 * {@link Claim#health} or {@link Pod#volumeHealth}.
 *
 * <pre>{@code
 * VolumeHealthStatus health = Claim.parse(claimJson).health();
 * if (health.hasAtLeast(VolumeHealthStatusType.INACCESSIBLE)) {
 *   System.out.println(health.conditions() + ", last transition: " + health.lastTransitionTime());
 * }
 * }</pre>
 *
 * <p>To compute the next status after a {@link VolumeHealthReport}, use {@code
 * HealthReconciler.reconcile} in {@code csi-health-reconcile}. The methods here that return a
 * modified copy neither validate conditions nor update the transition time.
 *
 * @param conditions the adverse and unknown conditions, most severe first. Of several with the same
 *     status and reason, the first is kept
 * @param lastTransitionTime when a condition was last added or removed, truncated to seconds; null
 *     if no time is stored. All conditions share it, so a condition may be older
 * @param isReportedHealthy whether the volume is explicitly healthy, as Kubernetes v1.38 can store;
 *     always false if there are conditions
 */
@Alpha("Kubernetes v1.37 stores it only behind the alpha feature gate CSIVolumeHealth")
public record VolumeHealthStatus(
    List<VolumeHealthCondition> conditions,
    @Nullable Instant lastTransitionTime,
    boolean isReportedHealthy)
    implements Health<VolumeHealthCondition> {

  /**
   * The status of a volume for which no health is stored. Its state is {@link
   * HealthState#NOT_REPORTED}.
   */
  public static final VolumeHealthStatus ABSENT =
      new VolumeHealthStatus(List.of(), /* lastTransitionTime= */ null);

  /** The status for health that cannot be read: one unknown condition, without a reason. */
  static final VolumeHealthStatus UNREADABLE =
      ABSENT.with(
          new VolumeHealthCondition(
              VolumeHealthStatusType.UNKNOWN, /* reason= */ "", /* message= */ ""));

  public VolumeHealthStatus {
    requireNonNull(conditions, "conditions");
    conditions = SortedConditions.of(conditions);
    isReportedHealthy &= conditions.isEmpty();
    lastTransitionTime =
        lastTransitionTime == null ? null : lastTransitionTime.truncatedTo(ChronoUnit.SECONDS);
  }

  /**
   * Creates a status with these conditions. Without any, its state is {@link
   * HealthState#NOT_REPORTED}.
   */
  public VolumeHealthStatus(
      List<VolumeHealthCondition> conditions, @Nullable Instant lastTransitionTime) {
    this(conditions, lastTransitionTime, /* isReportedHealthy= */ false);
  }

  /**
   * Returns a status that is explicitly healthy. Kubernetes can store it from v1.38 on.
   *
   * @param since when the volume became healthy; null if that is not known
   */
  public static VolumeHealthStatus reportedHealthy(@Nullable Instant since) {
    return new VolumeHealthStatus(List.of(), since, /* isReportedHealthy= */ true);
  }

  static VolumeHealthStatus read(JsonPart json) {
    var conditions =
        HealthJson.conditionsExceptHealthy(json).stream().map(VolumeHealthCondition::read).toList();
    Instant time = json.time("lastTransitionTime");
    boolean isReportedHealthy =
        conditions.isEmpty() && HealthJson.healthyCondition(json).isPresent();
    var status = new VolumeHealthStatus(conditions, time, isReportedHealthy);
    boolean hadDuplicates = status.conditions.size() < conditions.size();
    if (hadDuplicates) {
      json.addProblem("a status and reason occur twice; the first condition counts");
    }
    // Share the constant, so that the many volumes without health take no memory for it.
    return status.equals(ABSENT) ? ABSENT : status;
  }

  /** Reads the entries of a {@code volumeHealth} list into a mutable map, by volume name. */
  static Map<String, VolumeHealthStatus> readByName(List<JsonPart> entries) {
    var health = new LinkedHashMap<String, VolumeHealthStatus>();
    for (JsonPart entry : entries) {
      health.merge(entry.text("name"), read(entry), VolumeHealthStatus::union);
    }
    return health;
  }

  /**
   * Combines two entries for one volume, so that neither hides a condition of the other. If both
   * have a condition with the same key, that of the second entry is kept.
   */
  static VolumeHealthStatus union(VolumeHealthStatus first, VolumeHealthStatus second) {
    if (first.isHealthy()) {
      return second;
    }
    if (second.isHealthy()) {
      return first;
    }
    // No condition may look older than it is, so use the later time, or none if either is missing.
    Instant since = null;
    if (first.lastTransitionTime != null && second.lastTransitionTime != null) {
      since = Comparators.max(first.lastTransitionTime, second.lastTransitionTime);
    }
    return new VolumeHealthStatus(
        SortedConditions.union(second.conditions, first.conditions), since);
  }

  @Override
  public HealthState state() {
    return HealthState.of(conditions, isReportedHealthy);
  }

  /** Returns whether any condition has exactly this status. See also {@link #hasAtLeast}. */
  public boolean has(VolumeHealthStatusType status) {
    requireNonNull(status, "status");
    return conditions.stream().anyMatch(condition -> condition.status() == status);
  }

  /**
   * Returns whether any condition has this severity or a worse one. Unknown health is not a fault,
   * so false does not mean {@linkplain #isHealthy healthy}.
   *
   * @throws IllegalArgumentException if {@code severity} is {@code UNKNOWN}
   */
  public boolean hasAtLeast(VolumeHealthStatusType severity) {
    VolumeHealthStatusType.checkIsSeverity(severity);
    return conditions.stream().anyMatch(condition -> condition.status().isAtLeast(severity));
  }

  /**
   * Returns the condition with this status and reason, if there is one. {@code UNKNOWN} matches any
   * unrecognized status.
   */
  public Optional<VolumeHealthCondition> get(VolumeHealthStatusType status, String reason) {
    requireNonNull(status, "status");
    requireNonNull(reason, "reason");
    return conditions.stream()
        .filter(condition -> condition.status() == status && condition.reason().equals(reason))
        .findFirst();
  }

  /**
   * Returns a copy with this condition, which replaces any with the same status and reason. The
   * transition time is unchanged; set it with {@link #since}.
   */
  public VolumeHealthStatus with(VolumeHealthCondition condition) {
    requireNonNull(condition, "condition");
    return new VolumeHealthStatus(SortedConditions.with(conditions, condition), lastTransitionTime);
  }

  /**
   * Returns a copy without the condition that has this status and reason. The transition time is
   * unchanged; set it with {@link #since}.
   */
  public VolumeHealthStatus without(VolumeHealthStatusType status, String reason) {
    Optional<VolumeHealthCondition> found = get(status, reason);
    if (found.isEmpty()) {
      return this;
    }
    return new VolumeHealthStatus(
        SortedConditions.without(conditions, found.get()), lastTransitionTime);
  }

  /**
   * Returns a copy in which all messages are empty, for storage with a size limit, such as an
   * annotation.
   */
  public VolumeHealthStatus withoutMessages() {
    return new VolumeHealthStatus(
        conditions.stream()
            .map(condition -> condition.with(condition.reason(), /* message= */ ""))
            .toList(),
        lastTransitionTime,
        isReportedHealthy);
  }

  /** Returns a copy with another {@link #lastTransitionTime}. */
  public VolumeHealthStatus since(@Nullable Instant time) {
    return new VolumeHealthStatus(conditions, time, isReportedHealthy);
  }

  /**
   * Returns the JSON of a PVC's {@code status.healthStatus}. It has the list of conditions even if
   * that is empty, so that a JSON merge patch clears the stored ones. {@link HealthPatch#ofClaim}
   * builds a whole patch, with preconditions.
   */
  public String toJson() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.putArray("healthConditions");
    json.setAll(toTree());
    return json.toString();
  }

  /**
   * Returns the JSON of this volume's entry in a pod's {@code status.volumeHealth} (v1.37) or
   * {@code status.volumeStatuses} (v1.38). To update a pod, use {@link HealthPatch#ofPod}, which
   * keeps the entries of other volumes.
   */
  public String toJson(String volumeName, KubernetesVersion version) {
    requireNonNull(volumeName, "volumeName");
    requireNonNull(version, "version");
    return toTree(volumeName, version).toString();
  }

  /** Returns this volume's entry in the status of a pod. */
  ObjectNode toTree(String volumeName, KubernetesVersion version) {
    ObjectNode entry = JsonNodeFactory.instance.objectNode().put("name", volumeName);
    if (version != KubernetesVersion.V1_37) {
      return entry.set("healthStatus", toTree());
    }
    // Kubernetes v1.37 has the fields in the entry itself, and cannot store the condition Healthy.
    var withoutHealthyCondition =
        new VolumeHealthStatus(conditions, lastTransitionTime, /* isReportedHealthy= */ false);
    return entry.setAll(withoutHealthyCondition.toTree());
  }

  /** Returns the value of a {@code healthStatus} field. An empty list of conditions is omitted. */
  ObjectNode toTree() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    JsonShapes.VolumeStatus shape = shape();
    for (JsonShapes.VolumeCondition condition : shape.healthConditions()) {
      condition.appendTo(json.withArray("healthConditions"));
    }
    return json.put("lastTransitionTime", shape.lastTransitionTime());
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static VolumeHealthStatus fromJackson(Map<String, Object> json) {
    JsonPart status = MappedJson.volume(json);
    if (status.has("healthStatus") && !status.has("healthConditions")) {
      // The JSON wraps the health, as a PVC's status does, and a pod's entry on v1.38.
      status = status.object("healthStatus");
    }
    return read(StatusCheck.asHealthStatus(status));
  }

  @JsonValue
  JsonShapes.VolumeStatus shape() {
    return new JsonShapes.VolumeStatus(
        isReportedHealthy
            ? List.of(JsonShapes.VolumeCondition.HEALTHY)
            : conditions.stream().map(VolumeHealthCondition::shape).toList(),
        JsonShapes.timeText(lastTransitionTime));
  }
}

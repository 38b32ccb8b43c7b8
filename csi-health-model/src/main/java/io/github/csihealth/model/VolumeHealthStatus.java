package io.github.csihealth.model;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored health of a volume: the {@code status.healthStatus} of a claim, or an entry of the
 * {@code status.volumeHealth} of a pod.
 *
 * @param conditions what is wrong, the worst first; none means healthy
 * @param lastTransitionTime when a condition last came or went, in whole seconds; null if nobody
 *     stored it
 */
@Alpha("Kubernetes v1.37 stores it only behind the alpha feature gate CSIVolumeHealth")
public record VolumeHealthStatus(
    List<VolumeHealthCondition> conditions, @Nullable Instant lastTransitionTime) {

  /** No health is stored. */
  public static final VolumeHealthStatus ABSENT = new VolumeHealthStatus(List.of(), null);

  public VolumeHealthStatus {
    conditions = ImmutableList.sortedCopyOf(conditions);
    lastTransitionTime =
        lastTransitionTime == null ? null : lastTransitionTime.truncatedTo(ChronoUnit.SECONDS);
  }

  static VolumeHealthStatus read(JsonPart json) {
    var conditions = json.conditions().stream().map(VolumeHealthCondition::read).toList();
    Instant time = json.time("lastTransitionTime");
    return conditions.isEmpty() && time == null ? ABSENT : new VolumeHealthStatus(conditions, time);
  }

  /** Whether a condition has this status. */
  public boolean has(VolumeHealthStatusType status) {
    return conditions.stream().anyMatch(condition -> condition.status() == status);
  }

  /** The JSON of a claim's {@code status.healthStatus}. */
  public String toJson() {
    return write(JsonNodeFactory.instance.objectNode());
  }

  /** The JSON of an entry in a pod's {@code status.volumeHealth}. */
  public String toJson(String volumeName) {
    return write(JsonNodeFactory.instance.objectNode().put("name", volumeName));
  }

  private String write(ObjectNode json) {
    if (!conditions.isEmpty()) {
      var list = json.putArray("healthConditions");
      conditions.forEach(condition -> condition.write(list));
    }
    String time = lastTransitionTime == null ? null : lastTransitionTime.toString();
    return json.put("lastTransitionTime", time).toString();
  }
}

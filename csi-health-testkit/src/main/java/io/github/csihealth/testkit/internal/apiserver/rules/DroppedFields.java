package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayList;

/**
 * Drops the status fields of another Kubernetes version or of a disabled feature gate from a write.
 * An object that already holds such a field keeps it.
 */
public final class DroppedFields {
  private static final String VOLUME_STATUSES = HealthField.POD_VOLUME_STATUSES.jsonName();

  private final ObjectNode status;
  private final JsonNode oldStatus;

  public DroppedFields(ObjectNode status, JsonNode oldStatus) {
    this.status = status;
    this.oldStatus = oldStatus;
  }

  /** Removes the fields from the new status, in place. */
  public void drop(ResourceType type, KubernetesVersion version, boolean healthEnabled) {
    HealthField field = type.healthField(version);
    for (KubernetesVersion other : KubernetesVersion.values()) {
      if (type.healthField(other) != field) {
        dropIfNew(type.healthField(other));
      }
    }
    if (field == HealthField.POD_VOLUME_STATUSES) {
      dropFromVolumeStatuses(healthEnabled);
    } else if (!healthEnabled) {
      dropIfNew(field);
    }
  }

  private void dropIfNew(HealthField field) {
    if (!oldStatus.has(field.jsonName())) {
      status.remove(field.jsonName());
    }
  }

  /**
   * Drops the fields of disabled features from each entry of a pod's {@code volumeStatuses}. Two
   * features share that list: volume health owns {@code healthStatus}, and a feature whose gate is
   * always disabled here owns {@code hostPhase}. An entry that this reduces to its name is dropped.
   * If neither feature's field is allowed, the whole list is dropped.
   */
  private void dropFromVolumeStatuses(boolean healthEnabled) {
    var featureFields = new ArrayList<String>();
    if (healthEnabled || wasInUse("healthStatus")) {
      featureFields.add("healthStatus");
    }
    if (wasInUse("hostPhase")) {
      featureFields.add("hostPhase");
    }
    if (featureFields.isEmpty()) {
      status.remove(VOLUME_STATUSES);
      return;
    }
    var allowed = new ArrayList<>(featureFields);
    allowed.add("name");
    ArrayNode kept = status.arrayNode();
    for (JsonNode entry : status.path(VOLUME_STATUSES)) {
      ObjectNode reduced = ((ObjectNode) entry).deepCopy().retain(allowed);
      boolean lostAllButName =
          !reduced.equals(entry) && featureFields.stream().noneMatch(reduced::has);
      if (!lostAllButName) {
        kept.add(reduced);
      }
    }
    if (kept.isEmpty()) {
      status.remove(VOLUME_STATUSES);
    } else {
      status.set(VOLUME_STATUSES, kept);
    }
  }

  private boolean wasInUse(String field) {
    return oldStatus.path(VOLUME_STATUSES).findValue(field) != null;
  }
}

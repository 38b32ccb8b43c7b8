package io.github.csihealth.testkit.internal.apiserver.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.ArrayList;
import java.util.List;

/**
 * Drops the status fields of another Kubernetes version or of a disabled feature gate from a write.
 * An object that already holds such a field keeps it.
 */
public final class DroppedFields {
  private static final String VOLUME_STATUSES = "volumeStatuses";

  private final ObjectNode status;
  private final JsonNode oldStatus;

  public DroppedFields(ObjectNode status, JsonNode oldStatus) {
    this.status = status;
    this.oldStatus = oldStatus;
  }

  public void drop(ResourceType type, KubernetesVersion version, boolean healthEnabled) {
    String field = type.healthField(version);
    for (KubernetesVersion other : KubernetesVersion.values()) {
      if (!type.healthField(other).equals(field)) {
        dropIfNew(type.healthField(other));
      }
    }
    if (field.equals(VOLUME_STATUSES)) {
      dropFromVolumeStatuses(healthEnabled);
    } else if (!healthEnabled) {
      dropIfNew(field);
    }
  }

  private void dropIfNew(String field) {
    if (!oldStatus.has(field)) {
      status.remove(field);
    }
  }

  /** Two features share this list. The gate of the other one, for hostPhase, is always disabled. */
  private void dropFromVolumeStatuses(boolean healthEnabled) {
    var allowed = new ArrayList<>(List.of("name"));
    if (healthEnabled || wasInUse("healthStatus")) {
      allowed.add("healthStatus");
    }
    if (wasInUse("hostPhase")) {
      allowed.add("hostPhase");
    }
    ArrayNode kept = status.arrayNode();
    for (JsonNode entry : status.path(VOLUME_STATUSES)) {
      ObjectNode rest = ((ObjectNode) entry).deepCopy().retain(allowed);
      if (rest.equals(entry) || rest.size() > 1) {
        kept.add(rest);
      }
    }
    if (kept.isEmpty() || allowed.size() == 1) {
      status.remove(VOLUME_STATUSES);
    } else {
      status.set(VOLUME_STATUSES, kept);
    }
  }

  private boolean wasInUse(String field) {
    return oldStatus.path(VOLUME_STATUSES).findValue(field) != null;
  }
}

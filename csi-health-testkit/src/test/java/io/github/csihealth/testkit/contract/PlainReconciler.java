package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.ALWAYS_WRITES;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_ONLY_ITS_OWN;
import static io.github.csihealth.testkit.contract.ControllerBug.COMPARES_ORDER;
import static io.github.csihealth.testkit.contract.ControllerBug.DROPS_STATUS_ZERO;
import static io.github.csihealth.testkit.contract.ControllerBug.DROPS_UNKNOWN;
import static io.github.csihealth.testkit.contract.ControllerBug.IGNORES_MESSAGES;
import static io.github.csihealth.testkit.contract.ControllerBug.KEEPS_TIME;
import static io.github.csihealth.testkit.contract.ControllerBug.KEYS_BY_STATUS;
import static io.github.csihealth.testkit.contract.ControllerBug.MERGES;
import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_CLEARS;
import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_WRITES;
import static io.github.csihealth.testkit.contract.ControllerBug.RESETS_TIME;
import static io.github.csihealth.testkit.contract.ControllerBug.WRITES_ONCE;
import static io.github.csihealth.testkit.contract.ControllerBug.WRITES_UNKNOWN;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The step in which a {@link PlainController} decides whether to write a PVC, and what. */
final class PlainReconciler {

  private static final Map<VolumeHealthErrorType, String> KNOWN_STATUSES =
      Map.of(
          VolumeHealthErrorType.DEGRADED,
          "Degraded",
          VolumeHealthErrorType.INACCESSIBLE,
          "Inaccessible",
          VolumeHealthErrorType.DATA_LOSS,
          "DataLoss");

  /** The conditions that a PVC should get, and whether it keeps its stored transition time. */
  record Update(List<JsonNode> conditions, boolean keepsTime) {}

  private final Set<ControllerBug> bugs;

  /** Only bugs depend on it. */
  private final Map<String, List<JsonNode>> lastSentByUid = new HashMap<>();

  PlainReconciler(Set<ControllerBug> bugs) {
    this.bugs = bugs;
  }

  static boolean hasOnlyUnknownStatuses(VolumeHealth health) {
    return health.getHealthStatusesCount() > 0
        && health.getHealthStatusesList().stream()
            .noneMatch(entry -> KNOWN_STATUSES.containsKey(entry.getStatus()));
  }

  /** Returns nothing if the PVC needs no write. */
  Optional<Update> reconcile(JsonNode claim, VolumeHealth health) {
    String uid = claim.at("/metadata/uid").asText();
    List<JsonNode> stored = ImmutableList.copyOf(claim.at("/status/healthStatus/healthConditions"));
    List<JsonNode> wanted = wantedConditions(stored, health);
    if (wanted.isEmpty() && !mayClear(uid, health)) {
      return Optional.empty();
    }
    if (isUnchanged(stored, wanted) && !bugs.contains(ALWAYS_WRITES)) {
      return Optional.empty();
    }
    boolean hasSameKeys = keys(stored).equals(keys(wanted));
    if (bugs.contains(NEVER_WRITES)
        || (bugs.contains(IGNORES_MESSAGES) && hasSameKeys)
        || (bugs.contains(WRITES_ONCE) && wanted.equals(lastSentByUid.get(uid)))) {
      return Optional.empty();
    }
    lastSentByUid.put(uid, wanted);
    boolean keepsTime = (hasSameKeys && !bugs.contains(RESETS_TIME)) || bugs.contains(KEEPS_TIME);
    return Optional.of(new Update(wanted, keepsTime));
  }

  private List<JsonNode> wantedConditions(List<JsonNode> stored, VolumeHealth health) {
    var byKey = new LinkedHashMap<String, JsonNode>();
    if (bugs.contains(MERGES)) {
      stored.forEach(condition -> byKey.put(key(condition), condition));
    }
    for (var entry : health.getHealthStatusesList()) {
      if (KNOWN_STATUSES.containsKey(entry.getStatus()) || bugs.contains(WRITES_UNKNOWN)) {
        ObjectNode condition =
            JsonNodeFactory.instance
                .objectNode()
                .put("status", KNOWN_STATUSES.getOrDefault(entry.getStatus(), "Unknown"))
                .put("reason", entry.getReason());
        if (!entry.getMessage().isEmpty()) {
          condition.put("message", entry.getMessage());
        }
        byKey.put(key(condition), condition);
      }
    }
    return List.copyOf(byKey.values());
  }

  /** Only a report without entries is a recovery, and not one with unknown statuses. */
  private boolean mayClear(String uid, VolumeHealth health) {
    if (bugs.contains(NEVER_CLEARS)
        || (bugs.contains(CLEARS_ONLY_ITS_OWN) && !lastSentByUid.containsKey(uid))) {
      return false;
    }
    if (bugs.contains(DROPS_STATUS_ZERO)) {
      return health.getHealthStatusesList().stream().allMatch(entry -> entry.getStatusValue() == 0);
    }
    return health.getHealthStatusesCount() == 0 || bugs.contains(DROPS_UNKNOWN);
  }

  private boolean isUnchanged(List<JsonNode> stored, List<JsonNode> wanted) {
    if (bugs.contains(COMPARES_ORDER)) {
      return stored.equals(wanted);
    }
    return Set.copyOf(stored).equals(Set.copyOf(wanted));
  }

  private Set<String> keys(List<JsonNode> conditions) {
    return conditions.stream().map(this::key).collect(Collectors.toSet());
  }

  private String key(JsonNode condition) {
    return condition.get("status")
        + (bugs.contains(KEYS_BY_STATUS) ? "" : condition.get("reason").asText());
  }
}

package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.List;

/** Generates writes of health, most of them valid. The same seed gives the same writes. */
final class RandomWrites {
  static final List<String> VOLUME_STATUSES = List.of("Degraded", "Inaccessible", "DataLoss");
  static final List<String> STORAGE_STATUSES = List.of("StorageDegraded", "StorageUnreachable");

  /** Statuses that only some versions accept, or none. */
  static final List<String> ODD_STATUSES =
      List.of("", "Unknown", "Healthy", "StorageHealthy", "StorageHealthUnknown", "StorageUnknown");

  private static final List<String> REASONS = List.of("A", "B", "A:b,c_D", "Z9");

  /** Invalid reasons, and the longest valid one. */
  private static final List<String> EDGE_REASONS =
      List.of("", "disk slow", "9a", "A,", "é", "R".repeat(256), "R".repeat(257));

  private static final List<String> MESSAGES = List.of("m", "1 of 2", "é\u2028<&>\"\\");

  /** Messages at both ends of the valid 0 to 1,024 bytes, and just too long ones. */
  private static final List<String> EDGE_MESSAGES =
      List.of("", "m".repeat(1024), "m".repeat(1025), "é".repeat(512), "é".repeat(513));

  private static final List<String> TIMES =
      List.of("2025-01-01T00:00:00Z", "2025-01-01T00:00:00.750Z", "2025-01-01T01:00:00+01:00");
  private static final List<String> BAD_TIMES =
      List.of("", "yesterday", "2025-01-01 00:00:00Z", "2025-02-30T00:00:00Z");

  private static final List<Integer> SIZES_AROUND_THE_LIMIT = List.of(15, 16, 17);

  private final Dice dice;
  private final ResourceType type;
  private final KubernetesVersion version;

  RandomWrites(long seed, ResourceType type, KubernetesVersion version) {
    this.dice = new Dice(seed);
    this.type = type;
    this.version = version;
  }

  StatusWrite next() {
    if (dice.oneIn(4)) {
      return StatusWrite.patch(Rest.JSON_PATCH, jsonPatchOperations());
    }
    ObjectNode patch = Json.object();
    ObjectNode metadata = patch.putObject("metadata");
    if (dice.oneIn(3)) {
      metadata.put("uid", dice.oneIn(5) ? "another" : StatusWrite.CURRENT_UID);
    }
    if (dice.oneIn(3)) {
      metadata.put("resourceVersion", dice.oneIn(5) ? "1" : StatusWrite.CURRENT_VERSION);
    }
    patch
        .putObject("status")
        .set(
            type.healthField(version).jsonName(),
            dice.oneIn(8) ? NullNode.getInstance() : health());
    return new StatusWrite(dice.oneIn(4) ? "PUT" : "PATCH", Rest.MERGE, patch);
  }

  private ArrayNode jsonPatchOperations() {
    ArrayNode operations = JsonNodeFactory.instance.arrayNode();
    String path = "/status/" + type.healthField(version).jsonName();
    if (dice.oneIn(3)) {
      operations
          .addObject()
          .put("op", "test")
          .put("path", "/metadata/uid")
          .put("value", dice.oneIn(5) ? "another" : StatusWrite.CURRENT_UID);
    }
    ObjectNode operation = operations.addObject().put("op", dice.oneOf("add", "replace", "remove"));
    operation.put("path", path).set("value", health());
    return operations;
  }

  private JsonNode health() {
    if (dice.oneIn(30)) {
      return valueOfWrongType();
    }
    if (type.equals(BuiltInTypes.CLAIM)) {
      return fillVolumeHealth(Json.object());
    }
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    for (int count = dice.below(3); count > 0; count--) {
      ObjectNode entry = entries.addObject();
      if (type.equals(BuiltInTypes.POD)) {
        fillPodVolume(entry.put("name", dice.oneOf("data", "data", "logs", "logs", "other", "")));
      } else {
        entry.put("name", dice.oneOf("d.example.com", "e.example.com", "D.example.com", "d_e", ""));
        entry.set("healthConditions", conditions(STORAGE_STATUSES));
      }
    }
    return entries;
  }

  private void fillPodVolume(ObjectNode entry) {
    if (version == V1_37) {
      fillVolumeHealth(entry);
      return;
    }
    if (!dice.oneIn(8)) {
      entry.set(
          "healthStatus", dice.oneIn(30) ? valueOfWrongType() : fillVolumeHealth(Json.object()));
    }
    if (dice.oneIn(6)) {
      entry.put("hostPhase", "Mounted");
    }
  }

  private ObjectNode fillVolumeHealth(ObjectNode health) {
    if (!dice.oneIn(10)) {
      health.set(
          "healthConditions", dice.oneIn(30) ? valueOfWrongType() : conditions(VOLUME_STATUSES));
    }
    if (!dice.oneIn(5)) {
      health.put("lastTransitionTime", dice.oneOf(dice.oneIn(20) ? BAD_TIMES : TIMES));
    }
    return dice.oneIn(20) ? health.put("unknown", 1) : health;
  }

  private ArrayNode conditions(List<String> statuses) {
    ArrayNode conditions = JsonNodeFactory.instance.arrayNode();
    if (dice.oneIn(20)) {
      for (int i = dice.oneOf(SIZES_AROUND_THE_LIMIT); i > 0; i--) {
        conditions.addObject().put("status", dice.oneOf(statuses)).put("reason", "R" + i);
      }
      return conditions;
    }
    for (int count = dice.below(4); count > 0; count--) {
      ObjectNode condition = conditions.addObject();
      condition.put("status", dice.oneIn(10) ? dice.oneOf(ODD_STATUSES) : dice.oneOf(statuses));
      condition.put("reason", dice.oneOf(dice.oneIn(15) ? EDGE_REASONS : REASONS));
      if (dice.oneIn(2)) {
        condition.put("message", dice.oneOf(dice.oneIn(10) ? EDGE_MESSAGES : MESSAGES));
      }
      if (type.equals(BuiltInTypes.CSI_NODE) && dice.oneIn(3)) {
        condition.put("accessMode", dice.oneOf("ReadWriteOnce", "ReadWriteMany", "Other", ""));
        condition.put("volumeMode", dice.oneOf("Filesystem", "Block", "Other", ""));
        condition.put("lastTransitionTime", dice.oneOf(TIMES));
      }
    }
    return conditions;
  }

  private JsonNode valueOfWrongType() {
    return dice.oneIn(2)
        ? JsonNodeFactory.instance.numberNode(7)
        : JsonNodeFactory.instance.textNode("text");
  }
}

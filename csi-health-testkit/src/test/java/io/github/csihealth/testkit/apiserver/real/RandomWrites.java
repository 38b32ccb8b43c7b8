package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.BuiltInTypes;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import java.util.List;
import java.util.Random;

/** Makes up writes of health, most of them legal. The same seed makes the same writes. */
final class RandomWrites {
  private static final List<String> VOLUME_STATUSES =
      List.of("Degraded", "Inaccessible", "DataLoss");
  private static final List<String> STORAGE_STATUSES =
      List.of("StorageDegraded", "StorageUnreachable");
  static final List<String> ODD_STATUSES =
      List.of("", "Unknown", "Healthy", "StorageHealthy", "StorageHealthUnknown", "StorageUnknown");
  private static final List<String> REASONS = List.of("A", "B", "A:b,c_D", "Z9");
  private static final List<String> BAD_REASONS =
      List.of("", "disk slow", "9a", "A,", "é", "R".repeat(256), "R".repeat(257));
  private static final List<String> MESSAGES = List.of("m", "1 of 2", "é\u2028<&>\"\\");
  private static final List<String> LONG_MESSAGES =
      List.of("", "m".repeat(1024), "m".repeat(1025), "é".repeat(512), "é".repeat(513));
  private static final List<String> TIMES =
      List.of("2025-01-01T00:00:00Z", "2025-01-01T00:00:00.750Z", "2025-01-01T01:00:00+01:00");
  private static final List<String> BAD_TIMES =
      List.of("", "yesterday", "2025-01-01 00:00:00Z", "2025-02-30T00:00:00Z");

  private final Random random;
  private final ResourceType type;
  private final KubernetesVersion version;

  RandomWrites(long seed, ResourceType type, KubernetesVersion version) {
    this.random = new Random(seed);
    this.type = type;
    this.version = version;
  }

  /**
   * A write to the status.
   *
   * @param body a patch of that content type; a PUT is to send the stored object with this merge
   *     patch applied. {@code UID} and {@code VERSION} stand for those of the object.
   */
  record Write(String method, String contentType, JsonNode body) {}

  Write next() {
    if (oneIn(4)) {
      return new Write("PATCH", Rest.JSON_PATCH, operations());
    }
    ObjectNode patch = Json.object();
    ObjectNode metadata = patch.putObject("metadata");
    if (oneIn(3)) {
      metadata.put("uid", oneIn(5) ? "another" : "UID");
    }
    if (oneIn(3)) {
      metadata.put("resourceVersion", oneIn(5) ? "1" : "VERSION");
    }
    patch
        .putObject("status")
        .set(type.healthField(version).jsonName(), oneIn(8) ? nothing() : health());
    return new Write(oneIn(4) ? "PUT" : "PATCH", Rest.MERGE, patch);
  }

  private ArrayNode operations() {
    ArrayNode operations = JsonNodeFactory.instance.arrayNode();
    String path = "/status/" + type.healthField(version).jsonName();
    if (oneIn(3)) {
      operations
          .addObject()
          .put("op", "test")
          .put("path", "/metadata/uid")
          .put("value", oneIn(5) ? "another" : "UID");
    }
    ObjectNode operation =
        operations.addObject().put("op", one(List.of("add", "replace", "remove")));
    operation.put("path", path).set("value", health());
    return operations;
  }

  private JsonNode health() {
    if (oneIn(30)) {
      return strange();
    }
    if (type.equals(BuiltInTypes.CLAIM)) {
      return volumeHealth(Json.object());
    }
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    for (int count = random.nextInt(3); count > 0; count--) {
      ObjectNode entry = entries.addObject();
      if (type.equals(BuiltInTypes.POD)) {
        podVolume(entry.put("name", one(List.of("data", "data", "logs", "logs", "other", ""))));
      } else {
        entry.put(
            "name", one(List.of("d.example.com", "e.example.com", "D.example.com", "d_e", "")));
        entry.set("healthConditions", conditions(STORAGE_STATUSES));
      }
    }
    return entries;
  }

  private void podVolume(ObjectNode entry) {
    if (version == V1_37) {
      volumeHealth(entry);
      return;
    }
    if (!oneIn(8)) {
      entry.set("healthStatus", oneIn(30) ? strange() : volumeHealth(Json.object()));
    }
    if (oneIn(6)) {
      entry.put("hostPhase", "Mounted");
    }
  }

  private ObjectNode volumeHealth(ObjectNode health) {
    if (!oneIn(10)) {
      health.set("healthConditions", oneIn(30) ? strange() : conditions(VOLUME_STATUSES));
    }
    if (!oneIn(5)) {
      health.put("lastTransitionTime", one(oneIn(20) ? BAD_TIMES : TIMES));
    }
    return oneIn(20) ? health.put("unknown", 1) : health;
  }

  private ArrayNode conditions(List<String> statuses) {
    ArrayNode conditions = JsonNodeFactory.instance.arrayNode();
    if (oneIn(20)) {
      for (int i = 15 + random.nextInt(3); i > 0; i--) {
        conditions.addObject().put("status", one(statuses)).put("reason", "R" + i);
      }
      return conditions;
    }
    for (int count = random.nextInt(4); count > 0; count--) {
      ObjectNode condition = conditions.addObject();
      condition.put("status", oneIn(10) ? one(ODD_STATUSES) : one(statuses));
      condition.put("reason", one(oneIn(15) ? BAD_REASONS : REASONS));
      if (oneIn(2)) {
        condition.put("message", one(oneIn(10) ? LONG_MESSAGES : MESSAGES));
      }
      if (type.equals(BuiltInTypes.CSI_NODE) && oneIn(3)) {
        condition.put("accessMode", one(List.of("ReadWriteOnce", "ReadWriteMany", "Other")));
        condition.put("volumeMode", one(List.of("Filesystem", "Block", "Other")));
        condition.put("lastTransitionTime", one(TIMES));
      }
    }
    return conditions;
  }

  /** A value of a wrong type, wherever it stands. */
  private JsonNode strange() {
    return oneIn(2)
        ? JsonNodeFactory.instance.numberNode(7)
        : JsonNodeFactory.instance.textNode("text");
  }

  private static JsonNode nothing() {
    return JsonNodeFactory.instance.nullNode();
  }

  private boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  private <T> T one(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}

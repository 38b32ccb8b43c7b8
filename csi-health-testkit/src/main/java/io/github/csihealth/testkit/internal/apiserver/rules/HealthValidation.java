package io.github.csihealth.testkit.internal.apiserver.rules;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.ResourceType;
import io.github.csihealth.testkit.internal.apiserver.base.StatusCause;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * What a kube-apiserver rejects in health.
 *
 * <p>Claims and pods may keep what they hold: entries and conditions that are stored already are
 * not checked again, so that an object with content of a newer server can still be updated.
 */
public final class HealthValidation {
  private static final int MAX_CONDITIONS = 16;
  private static final int MAX_REASON_BYTES = 256;
  private static final int MAX_MESSAGE_BYTES = 1024;
  private static final int MAX_DRIVER_NAME_BYTES = 63;

  private static final List<String> VOLUME_STATUSES =
      List.of("DataLoss", "Degraded", "Inaccessible");
  private static final List<String> STORAGE_STATUSES =
      List.of("StorageDegraded", "StorageUnreachable");
  private static final List<String> VOLUME_STATUSES_V1_38 =
      List.of("DataLoss", "Degraded", "Healthy", "Inaccessible", "Unknown");
  private static final List<String> STORAGE_STATUSES_V1_38 =
      List.of("StorageDegraded", "StorageHealthUnknown", "StorageHealthy", "StorageUnreachable");
  private static final List<String> ACCESS_MODES =
      List.of("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod");
  private static final List<String> VOLUME_MODES = List.of("Filesystem", "Block");

  private static final Pattern REASON = Pattern.compile("[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?");

  private final List<StatusCause> causes = new ArrayList<>();
  private final KubernetesVersion version;

  private HealthValidation(KubernetesVersion version) {
    this.version = version;
  }

  /** Returns what is wrong with the health in an object that is to replace {@code old}. */
  public static List<StatusCause> causes(
      ResourceType type, ObjectNode object, ObjectNode old, KubernetesVersion version) {
    HealthValidation validation = new HealthValidation(version);
    JsonNode health = object.path("status").path(type.healthField(version));
    JsonNode oldHealth = old.path("status").path(type.healthField(version));
    String path = "status." + type.healthField(version);
    switch (type.healthField(version)) {
      case "healthStatus" -> validation.volumeHealth(health, oldHealth, path);
      case "volumeHealth", "volumeStatuses" ->
          validation.pod(health, oldHealth, path, object.path("spec").path("volumes"));
      case "storageHealth" -> validation.csiNode(health, path);
      default -> {}
    }
    return validation.causes;
  }

  private void pod(JsonNode entries, JsonNode oldEntries, String path, JsonNode volumes) {
    unique(entries, HealthValidation::name, path);
    for (int i = 0; i < entries.size(); i++) {
      JsonNode entry = entries.get(i);
      String at = path + "[" + i + "]";
      if (name(entry).isEmpty()) {
        causes.add(StatusCause.required(at + ".name"));
      } else if (find(volumes, HealthValidation::name, name(entry)).isMissingNode()
          && !isMountStateOnly(entry)) {
        causes.add(StatusCause.notFound(at + ".name", name(entry)));
      }
      JsonNode old = find(oldEntries, HealthValidation::name, name(entry));
      if (version == V1_37) {
        volumeHealth(entry, old, at);
      } else {
        volumeHealth(entry.path("healthStatus"), old.path("healthStatus"), at + ".healthStatus");
      }
    }
  }

  /** Such an entry may outlive its volume. */
  private static boolean isMountStateOnly(JsonNode entry) {
    return entry.has("hostPhase") && !entry.has("healthStatus");
  }

  private void volumeHealth(JsonNode health, JsonNode old, String path) {
    JsonNode conditions = health.path("healthConditions");
    JsonNode oldConditions = old.path("healthConditions");
    String at = path + ".healthConditions";
    if (conditions.equals(oldConditions) || hasTooMany(conditions, at)) {
      return;
    }
    Function<JsonNode, String> key =
        condition -> text(condition, "status") + "/" + text(condition, "reason");
    unique(conditions, key, at);
    for (int i = 0; i < conditions.size(); i++) {
      JsonNode condition = conditions.get(i);
      JsonNode oldCondition = find(oldConditions, key, key.apply(condition));
      if (oldCondition.isMissingNode()) {
        requiredStatus(
            condition,
            version == V1_37 ? VOLUME_STATUSES : VOLUME_STATUSES_V1_38,
            at + "[" + i + "]");
        reason(condition, at + "[" + i + "]");
      }
      if (!text(condition, "message").equals(text(oldCondition, "message"))) {
        maxBytes(condition, "message", MAX_MESSAGE_BYTES, at + "[" + i + "]");
      }
    }
  }

  private void csiNode(JsonNode drivers, String path) {
    unique(drivers, HealthValidation::name, path);
    for (int i = 0; i < drivers.size(); i++) {
      String at = path + "[" + i + "]";
      driverName(drivers.get(i), at);
      JsonNode conditions = drivers.get(i).path("healthConditions");
      if (!hasTooMany(conditions, at + ".healthConditions")) {
        for (int j = 0; j < conditions.size(); j++) {
          storageCondition(conditions.get(j), at + ".healthConditions[" + j + "]");
        }
      }
    }
  }

  private void driverName(JsonNode driver, String path) {
    if (name(driver).isEmpty()) {
      causes.add(StatusCause.required(path + ".name"));
      return;
    }
    maxBytes(driver, "name", MAX_DRIVER_NAME_BYTES, path);
    if (!NameValidation.isSubdomain(name(driver).toLowerCase(Locale.ROOT))) {
      causes.add(StatusCause.invalid(path + ".name", name(driver), "must be a DNS subdomain"));
    }
  }

  private void storageCondition(JsonNode condition, String path) {
    if (version == V1_37) {
      oneOf(condition, "status", STORAGE_STATUSES, path);
    } else {
      requiredStatus(condition, STORAGE_STATUSES_V1_38, path);
    }
    reason(condition, path);
    maxBytes(condition, "message", MAX_MESSAGE_BYTES, path);
    if (condition.has("accessMode")) {
      oneOf(condition, "accessMode", ACCESS_MODES, path);
    }
    if (condition.has("volumeMode")) {
      oneOf(condition, "volumeMode", VOLUME_MODES, path);
    }
  }

  private void requiredStatus(JsonNode condition, List<String> supported, String path) {
    if (text(condition, "status").isEmpty()) {
      causes.add(StatusCause.required(path + ".status"));
    } else {
      oneOf(condition, "status", supported, path);
    }
  }

  private void reason(JsonNode condition, String path) {
    String reason = text(condition, "reason");
    if (reason.isEmpty()) {
      causes.add(StatusCause.required(path + ".reason"));
    } else if (!REASON.matcher(reason).matches()) {
      causes.add(StatusCause.invalid(path + ".reason", reason, "must match " + REASON));
    }
    maxBytes(condition, "reason", MAX_REASON_BYTES, path);
  }

  private boolean hasTooMany(JsonNode conditions, String path) {
    boolean tooMany = conditions.size() > MAX_CONDITIONS;
    if (tooMany) {
      causes.add(StatusCause.tooMany(path, conditions.size(), MAX_CONDITIONS));
    }
    return tooMany;
  }

  private void unique(JsonNode entries, Function<JsonNode, String> key, String path) {
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < entries.size(); i++) {
      if (!seen.add(key.apply(entries.get(i)))) {
        causes.add(StatusCause.duplicate(path + "[" + i + "]", key.apply(entries.get(i))));
      }
    }
  }

  private void oneOf(JsonNode node, String field, List<String> supported, String path) {
    if (!supported.contains(text(node, field))) {
      causes.add(StatusCause.notSupported(path + "." + field, text(node, field), supported));
    }
  }

  private void maxBytes(JsonNode node, String field, int max, String path) {
    if (text(node, field).getBytes(StandardCharsets.UTF_8).length > max) {
      causes.add(StatusCause.tooLong(path + "." + field, max));
    }
  }

  private static JsonNode find(JsonNode list, Function<JsonNode, String> key, String wanted) {
    for (JsonNode entry : list) {
      if (key.apply(entry).equals(wanted)) {
        return entry;
      }
    }
    return MissingNode.getInstance();
  }

  private static String name(JsonNode entry) {
    return text(entry, "name");
  }

  private static String text(JsonNode node, String field) {
    return node.path(field).asText();
  }
}

package io.github.csihealth.testkit.internal.apiserver.rules;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.apiserver.base.HealthField;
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
 * Validates health as kube-apiserver does.
 *
 * <p>The conditions that a PVC or pod already has are not checked again, so that an object with a
 * status from a newer server can still be updated.
 */
public final class HealthValidation {
  private static final int MAX_CONDITIONS = 16;
  private static final int MAX_REASON_BYTES = 256;
  private static final int MAX_MESSAGE_BYTES = 1024;
  private static final int MAX_DRIVER_NAME_BYTES = 63;

  private static final List<String> VOLUME_STATUSES_V1_37 =
      List.of("DataLoss", "Degraded", "Inaccessible");
  private static final List<String> STORAGE_STATUSES_V1_37 =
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
    HealthField field = type.healthField(version);
    JsonNode health = object.path("status").path(field.jsonName());
    JsonNode oldHealth = old.path("status").path(field.jsonName());
    String path = "status." + field.jsonName();
    switch (field) {
      case CLAIM_HEALTH_STATUS -> validation.checkVolumeHealth(health, oldHealth, path);
      case POD_VOLUME_HEALTH, POD_VOLUME_STATUSES ->
          validation.checkPodVolumes(health, oldHealth, path, object.path("spec").path("volumes"));
      case NODE_STORAGE_HEALTH -> validation.checkDrivers(health, path);
      case NONE -> {}
    }
    return validation.causes;
  }

  private void checkPodVolumes(
      JsonNode entries, JsonNode oldEntries, String path, JsonNode volumes) {
    checkUnique(entries, HealthValidation::name, path);
    for (int i = 0; i < entries.size(); i++) {
      JsonNode entry = entries.get(i);
      String entryPath = path + "[" + i + "]";
      if (name(entry).isEmpty()) {
        causes.add(StatusCause.required(entryPath + ".name"));
      } else if (!isInSpec(entry, volumes) && !mayOutliveItsVolume(entry)) {
        causes.add(StatusCause.notFound(entryPath + ".name", name(entry)));
      }
      JsonNode old = find(oldEntries, HealthValidation::name, name(entry));
      if (version == V1_37) {
        checkVolumeHealth(entry, old, entryPath);
      } else {
        checkVolumeHealth(
            entry.path("healthStatus"), old.path("healthStatus"), entryPath + ".healthStatus");
      }
    }
  }

  private static boolean isInSpec(JsonNode entry, JsonNode volumes) {
    return !find(volumes, HealthValidation::name, name(entry)).isMissingNode();
  }

  /**
   * An entry with a mount state but no health may stay after its volume has left the pod's spec.
   */
  private static boolean mayOutliveItsVolume(JsonNode entry) {
    return entry.has("hostPhase") && !entry.has("healthStatus");
  }

  private void checkVolumeHealth(JsonNode health, JsonNode old, String path) {
    JsonNode conditions = health.path("healthConditions");
    JsonNode oldConditions = old.path("healthConditions");
    String listPath = path + ".healthConditions";
    if (conditions.equals(oldConditions)) {
      return;
    }
    if (conditions.size() > MAX_CONDITIONS) {
      causes.add(StatusCause.tooMany(listPath, conditions.size(), MAX_CONDITIONS));
      return;
    }
    checkUnique(conditions, HealthValidation::conditionKey, listPath);
    for (int i = 0; i < conditions.size(); i++) {
      JsonNode condition = conditions.get(i);
      JsonNode oldCondition =
          find(oldConditions, HealthValidation::conditionKey, conditionKey(condition));
      checkVolumeCondition(condition, oldCondition, listPath + "[" + i + "]");
    }
  }

  private static String conditionKey(JsonNode condition) {
    return text(condition, "status") + "/" + text(condition, "reason");
  }

  /** Checks what has changed in a condition. For a new condition, {@code old} is a missing node. */
  private void checkVolumeCondition(JsonNode condition, JsonNode old, String path) {
    if (old.isMissingNode()) {
      checkRequiredStatus(
          condition, version == V1_37 ? VOLUME_STATUSES_V1_37 : VOLUME_STATUSES_V1_38, path);
      checkReason(condition, path);
    }
    if (!text(condition, "message").equals(text(old, "message"))) {
      checkMaxBytes(condition, "message", MAX_MESSAGE_BYTES, path);
    }
  }

  private void checkDrivers(JsonNode drivers, String path) {
    checkUnique(drivers, HealthValidation::name, path);
    for (int i = 0; i < drivers.size(); i++) {
      String entryPath = path + "[" + i + "]";
      checkDriverName(drivers.get(i), entryPath);
      JsonNode conditions = drivers.get(i).path("healthConditions");
      if (conditions.size() > MAX_CONDITIONS) {
        causes.add(
            StatusCause.tooMany(
                entryPath + ".healthConditions", conditions.size(), MAX_CONDITIONS));
      } else {
        for (int j = 0; j < conditions.size(); j++) {
          checkStorageCondition(conditions.get(j), entryPath + ".healthConditions[" + j + "]");
        }
      }
    }
  }

  private void checkDriverName(JsonNode driver, String path) {
    if (name(driver).isEmpty()) {
      causes.add(StatusCause.required(path + ".name"));
      return;
    }
    checkMaxBytes(driver, "name", MAX_DRIVER_NAME_BYTES, path);
    if (!NameValidation.isSubdomain(name(driver).toLowerCase(Locale.ROOT))) {
      causes.add(StatusCause.invalid(path + ".name", name(driver), "must be a DNS subdomain"));
    }
  }

  private void checkStorageCondition(JsonNode condition, String path) {
    if (version == V1_37) {
      // Version 1.37 reports an empty status as unsupported, and v1.38 as required.
      checkOneOf(condition, "status", STORAGE_STATUSES_V1_37, path);
    } else {
      checkRequiredStatus(condition, STORAGE_STATUSES_V1_38, path);
    }
    checkReason(condition, path);
    checkMaxBytes(condition, "message", MAX_MESSAGE_BYTES, path);
    if (condition.has("accessMode")) {
      checkOneOf(condition, "accessMode", ACCESS_MODES, path);
    }
    if (condition.has("volumeMode")) {
      checkOneOf(condition, "volumeMode", VOLUME_MODES, path);
    }
  }

  private void checkRequiredStatus(JsonNode condition, List<String> supported, String path) {
    if (text(condition, "status").isEmpty()) {
      causes.add(StatusCause.required(path + ".status"));
    } else {
      checkOneOf(condition, "status", supported, path);
    }
  }

  private void checkReason(JsonNode condition, String path) {
    String reason = text(condition, "reason");
    if (reason.isEmpty()) {
      causes.add(StatusCause.required(path + ".reason"));
    } else if (!REASON.matcher(reason).matches()) {
      causes.add(StatusCause.invalid(path + ".reason", reason, "must match " + REASON));
    }
    checkMaxBytes(condition, "reason", MAX_REASON_BYTES, path);
  }

  private void checkUnique(JsonNode entries, Function<JsonNode, String> key, String path) {
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < entries.size(); i++) {
      if (!seen.add(key.apply(entries.get(i)))) {
        causes.add(StatusCause.duplicate(path + "[" + i + "]", key.apply(entries.get(i))));
      }
    }
  }

  private void checkOneOf(JsonNode node, String field, List<String> supported, String path) {
    if (!supported.contains(text(node, field))) {
      causes.add(StatusCause.notSupported(path + "." + field, text(node, field), supported));
    }
  }

  private void checkMaxBytes(JsonNode node, String field, int max, String path) {
    if (text(node, field).getBytes(StandardCharsets.UTF_8).length > max) {
      causes.add(StatusCause.tooLong(path + "." + field, max));
    }
  }

  /** Returns the first entry with the wanted key, or a missing node. */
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

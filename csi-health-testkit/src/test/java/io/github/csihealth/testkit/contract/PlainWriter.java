package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.FAILED_RPCS_CLEAR_NOTHING;
import static io.github.csihealth.testkit.contract.ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.OTHER_FIELDS_ARE_KEPT;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.TRANSITIONS_MOVE_THE_TIME;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A writer for Kubernetes v1.37 that edits JSON by hand and uses nothing of the engine. It sends a
 * merge patch or a JSON patch, and can have a bug.
 */
record PlainWriter(Bug bug, boolean usesJsonPatch) {

  /**
   * Each bug has the rule that must find it, and a part of that failure's message. A bug whose name
   * starts with POD_ or NODE_ is meant only for pods or for CSINodes. The writer does not check the
   * kind, so a test must choose bugs that fit its objects.
   */
  enum Bug {
    NONE(REPORTS_ARE_STORED, ""),
    STORES_NOTHING(REPORTS_ARE_STORED, "patch:  none"),
    OMITS_THE_SUBRESOURCE(REPORTS_ARE_STORED, "Send the patch to the status subresource"),
    PATCHES_ANOTHER_OBJECT(REPORTS_ARE_STORED, "HTTP 404"),
    USES_ANOTHER_FIELD(REPORTS_ARE_STORED, "stores this health in status."),
    THROWS(REPORTS_ARE_STORED, "patch threw java.lang.IllegalStateException"),
    MATCHES_NAMES_BY_PREFIX(OTHER_FIELDS_ARE_KEPT, "Handle this case too: another entry"),
    ERASES_OTHER_ENTRIES(OTHER_FIELDS_ARE_KEPT, "also removed .status."),
    MOVES_THE_TIME_OF_OTHERS(OTHER_FIELDS_ARE_KEPT, "also set .status."),
    HAS_NO_PRECONDITION(OTHER_FIELDS_ARE_KEPT, "metadata.resourceVersion"),
    HAS_NO_PRECONDITION_FOR_A_NEW_LIST(OTHER_FIELDS_ARE_KEPT, "another writer added an entry"),
    HAS_NO_PRECONDITION_FOR_A_RECOVERY(OTHER_FIELDS_ARE_KEPT, "report: healthy"),
    ALWAYS_WRITES(UNCHANGED_HEALTH_IS_NOT_WRITTEN, "return Optional.empty()"),
    COMPARES_IN_ORDER(UNCHANGED_HEALTH_IS_NOT_WRITTEN, "in another order"),
    NEVER_MOVES_THE_TIME(TRANSITIONS_MOVE_THE_TIME, "time must be now"),
    NEVER_RECOVERS(RECOVERY_CLEARS_CONDITIONS, "must not have"),
    CLEARS_AFTER_A_FAILED_CHECK(FAILED_RPCS_CLEAR_NOTHING, "must not look healthy"),
    KEYS_BY_STATUS(REPORTS_ARE_STORED, "lacks"),
    KEYS_BY_REASON(UNCHANGED_HEALTH_IS_NOT_WRITTEN, "lacks"),

    POD_SKIPS_PENDING(REPORTS_ARE_STORED, "too: the pod is Pending, as after a failed mount."),
    POD_SKIPS_TERMINATING(REPORTS_ARE_STORED, "too: the pod is terminating."),
    POD_NEVER_RECOVERS_WHILE_TERMINATING(
        RECOVERY_CLEARS_CONDITIONS, "too: the pod is terminating."),
    POD_SKIPS_BLOCK_DEVICES(REPORTS_ARE_STORED, "block device"),
    POD_SKIPS_PENDING_BLOCK_DEVICES(REPORTS_ARE_STORED, "volumeDevices; the pod is Pending"),
    POD_SKIPS_INIT_CONTAINERS(REPORTS_ARE_STORED, "only an init container"),
    POD_SKIPS_UNUSED_VOLUMES(REPORTS_ARE_STORED, "no container uses"),
    POD_SKIPS_EPHEMERAL_VOLUMES(REPORTS_ARE_STORED, "generic ephemeral"),
    POD_SKIPS_INLINE_VOLUMES(REPORTS_ARE_STORED, "inline CSI"),
    POD_ERASES_CONDITIONS(OTHER_FIELDS_ARE_KEPT, "removed .status.conditions"),
    POD_ERASES_LABELS(OTHER_FIELDS_ARE_KEPT, "removed .metadata.labels"),

    POD_MOVES_THE_TIME_FOR_A_MESSAGE(ONLY_TRANSITIONS_MOVE_THE_TIME, "the time must stay"),
    NODE_MOVES_THE_TIME_FOR_A_MESSAGE(ONLY_TRANSITIONS_MOVE_THE_TIME, "must keep its own time"),
    NODE_IGNORES_MODES(REPORTS_ARE_STORED, "accessMode="),
    NODE_SHARES_ONE_TIME(ONLY_TRANSITIONS_MOVE_THE_TIME, "must keep its own time");

    final ContractRule rule;
    final String hint;

    Bug(ContractRule rule, String hint) {
      this.rule = rule;
      this.hint = hint;
    }
  }

  static PlainWriter correct() {
    return with(Bug.NONE);
  }

  static PlainWriter with(Bug bug) {
    return new PlainWriter(bug, /* usesJsonPatch= */ false);
  }

  static PlainWriter sendingJsonPatches() {
    return new PlainWriter(Bug.NONE, /* usesJsonPatch= */ true);
  }

  /** Patches the entry with this name: that of a pod's volume, or of a CSINode's driver. */
  Optional<HealthPatch> patch(String json, String name, HealthReport<?> report, Instant now) {
    if (bug == Bug.THROWS) {
      throw new IllegalStateException("no client");
    }
    JsonNode object = Json.parse(json);
    boolean isPod = object.path("kind").asText().equals("Pod");
    // An unknown report stands for a failed check, which must leave the stored health alone.
    boolean keepsHealth = report.isUnknown() && bug != Bug.CLEARS_AFTER_A_FAILED_CHECK;
    if (keepsHealth || aBugSkips(object, name, report)) {
      return Optional.empty();
    }
    String field = isPod ? "volumeHealth" : "storageHealth";
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    JsonNode old = MissingNode.getInstance();
    for (JsonNode entry : object.path("status").path(field)) {
      String other = entry.path("name").asText();
      if (other.equals(name)) {
        old = entry;
      } else if (keepsOtherEntry(other, name)) {
        entries.add(entry);
      }
    }
    if (bug == Bug.MOVES_THE_TIME_OF_OTHERS) {
      entries
          .findParents("lastTransitionTime")
          .forEach(each -> ((ObjectNode) each).put("lastTransitionTime", now.toString()));
    }
    ObjectNode entry = Json.object().put("name", name);
    entry.putArray("healthConditions").addAll(conditionsOf(report));
    if (isUnchanged(old, entry)) {
      return Optional.empty();
    }
    if (isPod) {
      setTimeOfEntry(old, entry, now.toString());
    } else {
      setTimesOfConditions(old, entry, now.toString());
    }
    if (!report.faults().isEmpty()) {
      entries.add(entry);
    }
    return Optional.of(new HealthPatch(path(object, isPod), body(object, field, entries, report)));
  }

  private boolean aBugSkips(JsonNode object, String name, HealthReport<?> report) {
    boolean isPending = object.at("/status/phase").asText().equals("Pending");
    boolean isTerminating = object.path("metadata").has("deletionTimestamp");
    boolean isDevice = object.findValue("volumeDevices") != null;
    boolean isInContainer = object.at("/spec/containers").findValuesAsText("name").contains(name);
    boolean isInInitContainer =
        object.at("/spec/initContainers").findValuesAsText("name").contains(name);
    return switch (bug) {
      case STORES_NOTHING -> true;
      case NEVER_RECOVERS -> report.isHealthy();
      case POD_SKIPS_PENDING -> isPending;
      case POD_SKIPS_TERMINATING -> isTerminating;
      case POD_NEVER_RECOVERS_WHILE_TERMINATING -> isTerminating && report.isHealthy();
      case POD_SKIPS_BLOCK_DEVICES -> isDevice;
      case POD_SKIPS_PENDING_BLOCK_DEVICES -> isDevice && isPending;
      case POD_SKIPS_INIT_CONTAINERS -> isInInitContainer;
      case POD_SKIPS_UNUSED_VOLUMES -> !isInContainer && !isInInitContainer;
      case POD_SKIPS_EPHEMERAL_VOLUMES -> object.findValue("ephemeral") != null;
      case POD_SKIPS_INLINE_VOLUMES -> object.findValue("csi") != null;
      default -> false;
    };
  }

  private boolean keepsOtherEntry(String other, String name) {
    return bug != Bug.ERASES_OTHER_ENTRIES
        && !(bug == Bug.MATCHES_NAMES_BY_PREFIX && other.startsWith(name));
  }

  private List<JsonNode> conditionsOf(HealthReport<?> report) {
    var byKey = new LinkedHashMap<String, JsonNode>();
    for (Object reported : report.faults()) {
      var condition = (ObjectNode) Json.tree(reported);
      if (bug == Bug.NODE_IGNORES_MODES) {
        condition.remove(List.of("accessMode", "volumeMode"));
      }
      switch (bug) {
        case KEYS_BY_STATUS -> byKey.put(condition.path("status").asText(), condition);
        case KEYS_BY_REASON -> byKey.put(condition.path("reason").asText(), condition);
        default -> byKey.put(key(condition), condition);
      }
    }
    return List.copyOf(byKey.values());
  }

  private static String key(JsonNode condition) {
    return Stream.of("status", "reason", "accessMode", "volumeMode")
        .map(field -> condition.path(field).asText())
        .collect(Collectors.joining("/"));
  }

  private static String content(JsonNode condition) {
    return key(condition) + " " + condition.path("message").asText();
  }

  private List<String> sortedTextsOfConditions(JsonNode entry, Function<JsonNode, String> text) {
    Stream<String> texts = Json.elements(entry.path("healthConditions")).map(text);
    return texts.sorted().toList();
  }

  private boolean isUnchanged(JsonNode old, JsonNode entry) {
    if (bug == Bug.COMPARES_IN_ORDER
        && !old.findValuesAsText("status").equals(entry.findValuesAsText("status"))) {
      return false;
    }
    return bug != Bug.ALWAYS_WRITES
        && sortedTextsOfConditions(old, PlainWriter::content)
            .equals(sortedTextsOfConditions(entry, PlainWriter::content));
  }

  /** A pod has one time for all conditions of a volume. */
  private void setTimeOfEntry(JsonNode old, ObjectNode entry, String now) {
    boolean keepsTime = hasSameIdentities(old, entry) || bug == Bug.NEVER_MOVES_THE_TIME;
    entry.put("lastTransitionTime", keepsTime ? timeOf(old, now) : now);
  }

  /** A CSINode has a time for each condition, which stays as long as the condition does. */
  private void setTimesOfConditions(JsonNode old, JsonNode entry, String now) {
    var storedTimes = new LinkedHashMap<String, String>();
    old.path("healthConditions")
        .forEach(stored -> storedTimes.put(identity(stored), timeOf(stored, now)));
    if (bug == Bug.NODE_SHARES_ONE_TIME && !hasSameIdentities(old, entry)) {
      storedTimes.clear();
    }
    String timeIfNew =
        bug == Bug.NEVER_MOVES_THE_TIME ? Iterables.getFirst(storedTimes.values(), now) : now;
    for (JsonNode condition : entry.path("healthConditions")) {
      ((ObjectNode) condition)
          .put("lastTransitionTime", storedTimes.getOrDefault(identity(condition), timeIfNew));
    }
  }

  /** A condition whose identity changes counts as new. */
  private String identity(JsonNode condition) {
    boolean includesMessage =
        bug == Bug.POD_MOVES_THE_TIME_FOR_A_MESSAGE || bug == Bug.NODE_MOVES_THE_TIME_FOR_A_MESSAGE;
    return includesMessage ? content(condition) : key(condition);
  }

  private boolean hasSameIdentities(JsonNode old, JsonNode entry) {
    return sortedTextsOfConditions(old, this::identity)
        .equals(sortedTextsOfConditions(entry, this::identity));
  }

  private static String timeOf(JsonNode stored, String now) {
    return stored.hasNonNull("lastTransitionTime")
        ? stored.get("lastTransitionTime").asText()
        : now;
  }

  private String path(JsonNode object, boolean isPod) {
    String collection = "/apis/storage.k8s.io/v1/csinodes/";
    if (isPod) {
      collection = "/api/v1/namespaces/" + Json.metadata(object, "namespace") + "/pods/";
    }
    return switch (bug) {
      case OMITS_THE_SUBRESOURCE -> collection + Json.metadata(object, "name");
      case PATCHES_ANOTHER_OBJECT -> collection + "other/status";
      default -> collection + Json.metadata(object, "name") + "/status?fieldManager=plain";
    };
  }

  private String body(JsonNode object, String field, ArrayNode entries, HealthReport<?> report) {
    String version = Json.metadata(object, "resourceVersion");
    if (usesJsonPatch) {
      return """
      [{"op": "test", "path": "/metadata/resourceVersion", "value": "%s"},
       {"op": "add", "path": "/status/%s", "value": %s}]\
      """
          .formatted(version, field, entries);
    }
    ObjectNode patch = Json.object();
    ObjectNode metadata = patch.putObject("metadata").put("resourceVersion", version);
    ObjectNode status = patch.putObject("status");
    status.set(bug == Bug.USES_ANOTHER_FIELD ? "health" : field, entries);
    boolean isNewList = !object.path("status").has(field);
    if (bug == Bug.HAS_NO_PRECONDITION
        || (bug == Bug.HAS_NO_PRECONDITION_FOR_A_NEW_LIST && isNewList)
        || (bug == Bug.HAS_NO_PRECONDITION_FOR_A_RECOVERY && report.isHealthy())) {
      // It sends only the UID, which does not reveal a concurrent write.
      metadata.remove("resourceVersion");
      metadata.put("uid", Json.metadata(object, "uid"));
    }
    if (bug == Bug.POD_ERASES_CONDITIONS) {
      status.putNull("conditions");
    }
    if (bug == Bug.POD_ERASES_LABELS) {
      metadata.putNull("labels");
    }
    return patch.toString();
  }
}

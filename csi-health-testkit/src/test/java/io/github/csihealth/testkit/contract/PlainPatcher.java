package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.APPLIES;
import static io.github.csihealth.testkit.contract.ControllerBug.DOES_NOT_ESCAPE;
import static io.github.csihealth.testkit.contract.ControllerBug.DROPS_A_PVC_AFTER_15_FAILED_WRITES;
import static io.github.csihealth.testkit.contract.ControllerBug.GIVES_UP_ON_403;
import static io.github.csihealth.testkit.contract.ControllerBug.GIVES_UP_ON_429;
import static io.github.csihealth.testkit.contract.ControllerBug.GIVES_UP_ON_GATE;
import static io.github.csihealth.testkit.contract.ControllerBug.IGNORES_GATE;
import static io.github.csihealth.testkit.contract.ControllerBug.PATCHES_STRATEGICALLY;
import static io.github.csihealth.testkit.contract.ControllerBug.RETRIES_AN_OLD_PATCH;
import static io.github.csihealth.testkit.contract.ControllerBug.SENDS_WHOLE_STATUS;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_404;
import static io.github.csihealth.testkit.contract.ControllerBug.STOPS_AT_FAILED_WRITE;
import static io.github.csihealth.testkit.contract.ControllerBug.WRITES_WITHOUT_TIMEOUT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The step in which a {@link PlainController} writes a PVC. The next poll repeats a failed write.
 */
final class PlainPatcher {

  private static final JsonMapper JSON = new JsonMapper();

  private record Retry(List<JsonNode> conditions, String body, Instant due) {}

  private final ContractEnvironment env;
  private final Set<ControllerBug> bugs;
  private Instant pausedUntil = Instant.MIN;

  // Only bugs depend on these fields.
  private final Map<String, Retry> retriesByPath = new HashMap<>();
  private final Multiset<String> failuresInARow = HashMultiset.create();
  private final Set<JsonNode> abandonedUids = new HashSet<>();
  private Instant lastWrite = Instant.MIN;

  PlainPatcher(ContractEnvironment env, Set<ControllerBug> bugs) {
    this.env = env;
    this.bugs = bugs;
  }

  /** Writes pause after the API server has dropped the health, as with a disabled feature gate. */
  boolean isPausedAt(Instant now) {
    return now.isBefore(pausedUntil);
  }

  boolean hasWrittenAfter(Instant time) {
    return lastWrite.isAfter(time);
  }

  boolean hasAbandoned(JsonNode claim) {
    return abandonedUids.contains(claim.at("/metadata/uid"));
  }

  void sendDueRetries(Instant now) throws Exception {
    for (String path : List.copyOf(retriesByPath.keySet())) {
      if (now.isAfter(retriesByPath.get(path).due())) {
        patch(path, retriesByPath.remove(path).body());
      }
    }
  }

  void write(JsonNode claim, PlainReconciler.Update update) throws Exception {
    Instant now = env.clock().instant();
    lastWrite = now;
    String name = claim.at("/metadata/name").asText();
    String path =
        "/api/v1/namespaces/%s/persistentvolumeclaims/%s/status"
            .formatted(claim.at("/metadata/namespace").asText(), name);
    ObjectNode status = newStatus(claim, update, now);
    String body = "{\"status\": " + status + "}";
    if (bugs.contains(DOES_NOT_ESCAPE)) {
      body = body.replace("\\\"", "\"");
    }
    JsonNode response = bugs.contains(APPLIES) ? apply(path, name, status) : patch(path, body);
    if (response.has("spec")) { // An error has a Status instead of the PVC.
      onSuccess(path, update.conditions(), response, now);
      return;
    }
    if (bugs.contains(RETRIES_AN_OLD_PATCH)) {
      retriesByPath.putIfAbsent(
          path, new Retry(update.conditions(), body, now.plus(Duration.ofMinutes(15))));
    }
    onFailure(path, claim, response);
  }

  private ObjectNode newStatus(JsonNode claim, PlainReconciler.Update update, Instant now) {
    ObjectNode status =
        bugs.contains(SENDS_WHOLE_STATUS)
            ? claim.get("status").deepCopy()
            : JSON.createObjectNode();
    if (update.conditions().isEmpty()) {
      return status.putNull("healthStatus");
    }
    String time = now.toString();
    if (update.keepsTime()) {
      time = claim.at("/status/healthStatus/lastTransitionTime").asText(time);
    }
    status
        .putObject("healthStatus")
        .put("lastTransitionTime", time)
        .putArray("healthConditions")
        .addAll(update.conditions());
    return status;
  }

  private void onSuccess(String path, List<JsonNode> conditions, JsonNode written, Instant now) {
    failuresInARow.setCount(path, 0);
    if (retriesByPath.containsKey(path)
        && retriesByPath.get(path).conditions().equals(conditions)) {
      retriesByPath.remove(path);
    }
    boolean wasDropped = !conditions.isEmpty() && !written.get("status").has("healthStatus");
    if (wasDropped && !bugs.contains(IGNORES_GATE)) {
      pausedUntil =
          bugs.contains(GIVES_UP_ON_GATE) ? Instant.MAX : now.plus(Duration.ofMinutes(10));
    }
  }

  private void onFailure(String path, JsonNode claim, JsonNode error) throws IOException {
    failuresInARow.add(path);
    int code = error.path("code").asInt();
    if ((bugs.contains(DROPS_A_PVC_AFTER_15_FAILED_WRITES) && failuresInARow.count(path) > 15)
        || (bugs.contains(GIVES_UP_ON_429) && code == 429)
        || (bugs.contains(GIVES_UP_ON_403) && code == 403)) {
      abandonedUids.add(claim.at("/metadata/uid"));
    }
    if (bugs.contains(STOPS_AT_404) && code == 404) {
      throw new IllegalStateException("the PVC is gone");
    }
    if (bugs.contains(STOPS_AT_FAILED_WRITE)) {
      throw new IOException(error.toString());
    }
  }

  private JsonNode apply(String path, String name, ObjectNode status) throws Exception {
    ObjectNode body =
        JSON.createObjectNode().put("apiVersion", "v1").put("kind", "PersistentVolumeClaim");
    body.putObject("metadata").put("name", name);
    body.set("status", status.get("healthStatus").isNull() ? JSON.createObjectNode() : status);
    String url = path + "?fieldManager=plain&force=true";
    return JSON.readTree(
        ApiRequests.send(env, "PATCH", url, "application/apply-patch+yaml", body.toString())
            .body());
  }

  private JsonNode patch(String path, String body) throws Exception {
    String type =
        bugs.contains(PATCHES_STRATEGICALLY)
            ? "application/strategic-merge-patch+json"
            : ApiRequests.MERGE_PATCH;
    HttpResponse<String> response =
        bugs.contains(WRITES_WITHOUT_TIMEOUT)
            ? ApiRequests.sendWithoutTimeout(env, "PATCH", path, type, body)
            : ApiRequests.send(env, "PATCH", path, type, body);
    return JSON.readTree(response.body());
  }
}

package io.github.csihealth.reconcile;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** One claim, its volume, and an API server that stores patches as a real one does. */
final class Cluster {

  static final String DRIVER = "disk.example.com";
  private static final JsonMapper JSON = new JsonMapper();

  String uid;
  int version = 98;
  VolumeHealthStatus health = VolumeHealthStatus.ABSENT;
  boolean gateIsOpen = true;
  final Map<String, String> annotations = new TreeMap<>();
  int writes;

  Cluster(String uid) {
    this.uid = uid;
  }

  String claim() {
    return """
        {"metadata": {"namespace": "shop", "name": "data", "uid": "%s", "resourceVersion": "%d",
                      "annotations": %s},
         "spec": {"volumeName": "pv-1"},
         "status": {"phase": "Bound", "healthStatus": %s}}
        """
        .formatted(
            uid,
            version,
            JSON.valueToTree(annotations),
            health.equals(VolumeHealthStatus.ABSENT) ? null : health.toJson());
  }

  String volume() {
    return """
        {"metadata": {"name": "pv-1"},
         "spec": {"claimRef": {"uid": "%s"},
                  "csi": {"driver": "%s", "volumeHandle": "vol-1"}},
         "status": {"phase": "Bound"}}
        """
        .formatted(uid, DRIVER);
  }

  Plan plan(ClaimHealthWriter writer, VolumeHealthReport report, Instant now) {
    return writer.plan(claim(), volume(), Map.of("vol-1", report), now);
  }

  /** Stores a patch, and returns the claim as the answer to it. */
  String patch(ClaimWrite write) {
    writes++;
    Claim patch = Claim.parse(write.body());
    if (!patch.uid().equals(uid)) {
      throw new AssertionError("a patch for another claim: " + write.body());
    }
    if (!write.path().endsWith("/status")) {
      version++;
      parse(write.body()).at("/metadata/annotations").properties().forEach(this::annotate);
    } else if (parse(write.body()).has("status")
        && (gateIsOpen || !health.equals(VolumeHealthStatus.ABSENT))) {
      version++;
      health = patch.health();
    }
    return claim();
  }

  private void annotate(Map.Entry<String, JsonNode> annotation) {
    if (annotation.getValue().isNull()) {
      annotations.remove(annotation.getKey());
    } else {
      annotations.put(annotation.getKey(), annotation.getValue().textValue());
    }
  }

  private static JsonNode parse(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new AssertionError(json, e);
    }
  }

  /** Stores a patch and tells the writer. */
  Plan send(Plan plan) {
    ClaimWrite write = plan.write().orElseThrow();
    return write.completed(200, Map.of(), patch(write));
  }

  static Plan lookAgain(Duration delay, Plan.Reason reason) {
    return new Plan(Optional.empty(), Optional.of(delay), Optional.empty(), reason);
  }

  static Plan answer(Plan plan, int status, String body) {
    return answer(plan, status, Map.of(), body);
  }

  static Plan answer(Plan plan, int status, Map<String, List<String>> headers, String body) {
    return plan.write().orElseThrow().completed(status, headers, body);
  }
}

package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.model.Claim;
import java.util.Map;

/**
 * The part of a PVC that {@code status} keeps.
 *
 * @param provisioner stands in for the driver if the PV cannot be read; may be empty
 * @param isLost whether its PV no longer exists
 * @param isWrittenByUpstream whether its health is from the upstream sidecar
 */
public record ClaimEntry(
    Claim claim,
    Map<String, String> labels,
    String provisioner,
    boolean isLost,
    boolean isWrittenByUpstream) {

  private static final Interner<Map<String, String>> LABELS = Interners.newWeakInterner();

  static ClaimEntry of(JsonNode json) {
    for (JsonNode condition : json.at("/status/healthStatus/healthConditions")) {
      shareTexts(condition);
    }
    Claim whole = Claim.fromTree(json);
    var labels = ImmutableMap.<String, String>builder();
    json.at("/metadata/labels")
        .properties()
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText().intern()));
    return new ClaimEntry(
        compact(whole),
        LABELS.intern(labels.buildOrThrow()),
        whole.annotations().getOrDefault("volume.kubernetes.io/storage-provisioner", "").intern(),
        json.at("/status/phase").asText().equals("Lost"),
        UpstreamSidecar.hasWritten(json));
  }

  /**
   * Drops the annotations and interns the namespace, to save memory. This must follow parsing,
   * because annotations can hold health.
   */
  private static Claim compact(Claim whole) {
    return new Claim(
        whole.namespace().intern(),
        whole.name(),
        whole.uid(),
        whole.resourceVersion(),
        whole.volumeName(),
        whole.isBound(),
        whole.health(),
        whole.problems(),
        whole.healthByPlace(),
        whole.nodeHealth(),
        Map.of(),
        whole.healthNotBefore(),
        whole.ownerPodUid());
  }

  /**
   * Interns the strings of a condition, because one outage gives many PVCs the same reason and
   * message.
   */
  private static void shareTexts(JsonNode condition) {
    for (Map.Entry<String, JsonNode> field : condition.properties()) {
      if (field.getValue().isTextual()) {
        field.setValue(TextNode.valueOf(field.getValue().asText().intern()));
      }
    }
  }
}

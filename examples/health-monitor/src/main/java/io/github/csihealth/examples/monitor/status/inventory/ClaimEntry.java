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
 * @param isWrittenByUpstream whether its health is from the upstream sidecar, which is
 *     csi-external-health-monitor-controller
 */
public record ClaimEntry(
    Claim claim,
    Map<String, String> labels,
    String provisioner,
    boolean isLost,
    boolean isWrittenByUpstream) {

  /** Lets PVCs with equal labels share one map, to save memory. */
  private static final Interner<Map<String, String>> LABELS = Interners.newWeakInterner();

  static ClaimEntry of(JsonNode json) {
    for (JsonNode condition : json.at("/status/healthStatus/healthConditions")) {
      internTexts(condition);
    }
    Claim whole = Claim.fromTree(json);
    var labels = ImmutableMap.<String, String>builder();
    json.at("/metadata/labels")
        .properties()
        .forEach(label -> labels.put(label.getKey(), label.getValue().asText().intern()));
    String provisioner =
        whole.annotations().getOrDefault("volume.kubernetes.io/storage-provisioner", "");
    boolean isLost = json.at("/status/phase").asText().equals("Lost");
    return new ClaimEntry(
        compact(whole),
        LABELS.intern(labels.buildOrThrow()),
        provisioner.intern(),
        isLost,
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
        /* annotations= */ Map.of(),
        whole.healthNotBefore(),
        whole.ownerPodUid());
  }

  /**
   * Interns the strings of a condition, because one outage gives many PVCs the same reason and
   * message.
   */
  private static void internTexts(JsonNode condition) {
    for (Map.Entry<String, JsonNode> field : condition.properties()) {
      if (field.getValue().isTextual()) {
        field.setValue(TextNode.valueOf(field.getValue().asText().intern()));
      }
    }
  }
}

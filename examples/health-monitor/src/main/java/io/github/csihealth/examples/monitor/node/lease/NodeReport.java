package io.github.csihealth.examples.monitor.node.lease;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import com.google.common.hash.Hashing;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.StringJoiner;

/**
 * What the agent of one node found in its last round, as it is stored in the agent's Lease. A
 * volume is identified by a key, which is a short hash of its pod's UID and its name, so a full
 * node takes about 3 KB.
 *
 * @param checked the keys of the volumes whose checks all ran, separated by spaces
 * @param findings the faults, and conditions with the status Unknown that say why volumes were not
 *     checked
 * @param backends the conditions of storage backends, by driver
 */
public record NodeReport(
    String checked, List<Finding> findings, Map<String, List<StorageHealthCondition>> backends) {

  /**
   * The prefix of the Lease name, which ends with the node name. An admission policy lets an agent
   * write no other Lease.
   */
  public static final String LEASE_PREFIX = "csi-health-node.";

  static final String ANNOTATION = "csihealth.github.io/node-report";

  /** The number of hexadecimal digits in the key of a volume. */
  private static final int KEY_LENGTH = 8;

  private static final NodeReport EMPTY = new NodeReport("", List.of(), Map.of());
  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /**
   * A condition, and the volumes that have it.
   *
   * @param volumes the keys of these volumes, separated by spaces
   */
  public record Finding(VolumeHealthCondition condition, String volumes) {
    public Finding {
      Objects.requireNonNull(condition);
      Objects.requireNonNull(volumes);
    }
  }

  public NodeReport {
    Objects.requireNonNull(checked);
    findings = List.copyOf(findings);
    backends = ImmutableMap.copyOf(Maps.transformValues(backends, List::copyOf));
  }

  /**
   * Reads the report in a Lease; empty if it is not an agent's Lease. In a malformed report, no
   * volume counts as checked.
   */
  public static Optional<NodeReport> fromLease(JsonNode lease) {
    JsonNode text = lease.at("/metadata/annotations").path(ANNOTATION);
    if (!text.isTextual() || !lease.at("/metadata/name").asText().startsWith(LEASE_PREFIX)) {
      return Optional.empty();
    }
    try {
      // Jackson returns null for the text "null".
      NodeReport report = JSON.readValue(text.asText(), NodeReport.class);
      return Optional.of(Objects.requireNonNullElse(report, EMPTY));
    } catch (JsonProcessingException e) {
      return Optional.of(EMPTY);
    }
  }

  public boolean hasChecked(Pod pod, String volume) {
    return checked.contains(keyOf(pod, volume));
  }

  public List<VolumeHealthCondition> conditionsOf(Pod pod, String volume) {
    if (findings.isEmpty()) {
      return List.of();
    }
    String key = keyOf(pod, volume);
    return findings.stream()
        .filter(finding -> finding.volumes.contains(key))
        .map(Finding::condition)
        .toList();
  }

  String toJson() {
    return JSON.valueToTree(this).toString();
  }

  private static String keyOf(Pod pod, String volume) {
    return Hashing.sha256()
        .hashString(pod.uid() + "/" + volume, StandardCharsets.UTF_8)
        .toString()
        .substring(0, KEY_LENGTH);
  }

  /** Collects the results of one round. */
  public static final class Builder {

    private static final int MAX_FINDINGS = 50;
    private static final int MAX_MESSAGE_LENGTH = 300;
    private static final VolumeHealthCondition TOO_MANY =
        new VolumeHealthCondition(
            VolumeHealthStatusType.UNKNOWN,
            "TooManyConditions",
            "the node has too many different conditions; see the agent's metrics");

    private final StringJoiner checked = new StringJoiner(" ");
    private final Map<VolumeHealthCondition, StringJoiner> findings = new LinkedHashMap<>();

    /** Adds a volume. It counts as checked unless one of its conditions is Unknown. */
    public void add(Pod pod, String volume, List<VolumeHealthCondition> conditions) {
      String key = keyOf(pod, volume);
      if (conditions.stream().allMatch(VolumeHealthCondition::isKnown)) {
        checked.add(key);
      }
      for (VolumeHealthCondition condition : conditions) {
        VolumeHealthCondition brief = shortened(condition);
        boolean fits = findings.size() < MAX_FINDINGS || findings.containsKey(brief);
        findings.computeIfAbsent(fits ? brief : TOO_MANY, _ -> new StringJoiner(" ")).add(key);
      }
    }

    /**
     * Truncates the message of an Unknown condition, and drops the message of a fault. Events have
     * the messages of faults, which could change in every round.
     */
    private static VolumeHealthCondition shortened(VolumeHealthCondition condition) {
      String message =
          condition.isKnown() ? "" : Ascii.truncate(condition.message(), MAX_MESSAGE_LENGTH, "...");
      return condition.with(condition.reason(), message);
    }

    public NodeReport build(Map<String, StorageHealthStatus> storage) {
      return new NodeReport(
          checked.toString(),
          findings.entrySet().stream()
              .map(each -> new Finding(each.getKey(), each.getValue().toString()))
              .toList(),
          Maps.filterValues(
              Maps.transformValues(storage, StorageHealthStatus::conditions),
              conditions -> !conditions.isEmpty()));
    }
  }
}

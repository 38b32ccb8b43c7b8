package io.github.csihealth.examples.monitor.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;

/**
 * Detects the upstream sidecar, csi-external-health-monitor-controller, from a cluster's objects.
 */
public final class UpstreamSidecar {

  /** The name of its image, and of its field manager. */
  public static final String NAME = "csi-external-health-monitor-controller";

  public static final String LEASE_PREFIX = "external-health-monitor-leader-";

  private UpstreamSidecar() {}

  /**
   * Whether the upstream sidecar wrote the current health of this PVC. This cannot be detected
   * after a recovery.
   */
  public static boolean hasWritten(JsonNode claim) {
    return Streams.stream(claim.at("/metadata/managedFields"))
        .anyMatch(entry ->
            entry.path("manager").asText().equals(NAME)
                && entry.at("/fieldsV1/f:status").has("f:healthStatus"));
  }

  /** Whether a container of this pod runs the upstream sidecar's image, from any registry. */
  public static boolean runsIn(JsonNode pod) {
    return Streams.stream(pod.at("/spec/containers"))
        .anyMatch(container -> container.path("image").asText().contains(NAME));
  }

  /**
   * Returns the name of the upstream sidecar's Lease. Upper-case letters are kept, so for some
   * drivers it is not a valid object name.
   */
  public static String leaseName(String driver) {
    String name = LEASE_PREFIX + driver.replaceAll("[^a-zA-Z0-9]", "-");
    // As in the upstream sidecar, an X is appended, because a name must not end with a hyphen.
    return name.endsWith("-") ? name + "X" : name;
  }
}

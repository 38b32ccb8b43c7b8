package io.github.csihealth.examples.monitor.base;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Instant;
import java.util.Optional;

/**
 * Reads the state of a pod's sandbox from the pod's status. The kubelet creates the sandbox once
 * the pod's volumes are mounted.
 */
public final class PodSandbox {

  private static final String CONDITION = "PodReadyToStartContainers";

  private PodSandbox() {}

  /** Whether the kubelet reports the state of the pod's sandbox. */
  public static boolean isReported(JsonNode pod) {
    return !JsonFields.conditionOf(pod, CONDITION).isMissingNode();
  }

  /** Returns when the pod got or lost its sandbox, or else its {@code startTime}. */
  public static Optional<Instant> lastChange(JsonNode pod) {
    JsonNode sandbox = JsonFields.conditionOf(pod, CONDITION);
    String startTime = pod.at("/status/startTime").asText();
    return JsonFields.parseTime(sandbox.path("lastTransitionTime").asText(startTime));
  }
}

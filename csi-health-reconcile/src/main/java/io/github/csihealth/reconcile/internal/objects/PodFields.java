package io.github.csihealth.reconcile.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.google.common.collect.Iterables;
import java.time.Instant;

/** Reads the fields of a pod. */
public final class PodFields {
  private PodFields() {}

  /** The pod's node; empty until the pod is scheduled. */
  public static String nodeName(JsonNode pod) {
    return pod.at("/spec/nodeName").asText();
  }

  /** Whether the pod's condition of this type has the status True. */
  public static boolean hasCondition(JsonNode pod, String type) {
    return condition(pod, type).path("status").asText().equals("True");
  }

  /** When the condition of this type last changed; {@link Instant#MAX} if that is unknown. */
  public static Instant lastTransitionTime(JsonNode pod, String type) {
    return ObjectFields.time(condition(pod, type).path("lastTransitionTime"));
  }

  private static JsonNode condition(JsonNode pod, String type) {
    return Iterables.tryFind(
            pod.at("/status/conditions"), each -> each.path("type").asText().equals(type))
        .or(MissingNode.getInstance());
  }
}

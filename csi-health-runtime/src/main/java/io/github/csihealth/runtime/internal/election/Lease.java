package io.github.csihealth.runtime.internal.election;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.runtime.internal.client.Json;
import java.time.Duration;
import java.util.Optional;

/**
 * A mutable copy of a Lease's JSON, which keeps the fields that the election does not use. One
 * thread at a time uses an instance.
 */
record Lease(ObjectNode json) {
  /**
   * The annotation of a handover. A leader that cannot work sets it to {@link #WANTED}, and a
   * standby replaces that with its identity.
   */
  private static final String SUCCESSOR = "csihealth.github.io/successor";

  private static final String WANTED = "wanted";

  /** Returns a Lease that has no holder, and is not stored yet. */
  static Lease unstored(String namespace, String name) {
    ObjectNode json =
        Json.MAPPER
            .createObjectNode()
            .put("apiVersion", "coordination.k8s.io/v1")
            .put("kind", "Lease");
    json.putObject("metadata").put("namespace", namespace).put("name", name);
    return new Lease(json);
  }

  Lease copy() {
    return new Lease(json.deepCopy());
  }

  boolean isStored() {
    return json.path("metadata").has("resourceVersion");
  }

  /** Returns the identity of the holder, or an empty string if there is none. */
  String holder() {
    return json.at("/spec/holderIdentity").asText("");
  }

  boolean isHeldBy(String identity) {
    return holder().equals(identity);
  }

  boolean isHeldByOtherThan(String identity) {
    return !holder().isEmpty() && !isHeldBy(identity);
  }

  String renewTime() {
    return json.at("/spec/renewTime").asText();
  }

  Duration duration() {
    return Duration.ofSeconds(json.at("/spec/leaseDurationSeconds").asInt());
  }

  /** Makes this identity the holder if it is not yet, and renews the Lease. */
  void acquireOrRenew(String identity, String now, Duration duration) {
    ObjectNode spec = getOrCreate(json, "spec");
    if (!isHeldBy(identity)) {
      int transitions = isStored() ? spec.path("leaseTransitions").asInt() + 1 : 0;
      spec.put("holderIdentity", identity)
          .put("acquireTime", now)
          .put("leaseTransitions", transitions);
    }
    spec.put("renewTime", now).put("leaseDurationSeconds", duration.toSeconds());
  }

  /** Removes the holder, and shortens the duration to one second, as client-go does. */
  void release() {
    getOrCreate(json, "spec").put("leaseDurationSeconds", 1).remove("holderIdentity");
  }

  /** Whether the holder wants a successor, and no standby has volunteered yet. */
  boolean isOffered() {
    return successorAnnotation().equals(WANTED);
  }

  /** Returns the identity of the standby that has volunteered to succeed the holder. */
  Optional<String> successor() {
    return Optional.of(successorAnnotation()).filter(value -> !value.isEmpty() && !isOffered());
  }

  /** Asks for a successor, unless one has volunteered already. */
  void offer() {
    if (successor().isEmpty()) {
      setSuccessor(WANTED);
    }
  }

  void setSuccessor(String identity) {
    getOrCreate(getOrCreate(json, "metadata"), "annotations").put(SUCCESSOR, identity);
  }

  void withdrawOffer() {
    if (json.at("/metadata/annotations") instanceof ObjectNode annotations) {
      annotations.remove(SUCCESSOR);
    }
  }

  private String successorAnnotation() {
    return json.at("/metadata/annotations").path(SUCCESSOR).asText("");
  }

  private static ObjectNode getOrCreate(ObjectNode parent, String field) {
    return parent.get(field) instanceof ObjectNode child ? child : parent.putObject(field);
  }
}

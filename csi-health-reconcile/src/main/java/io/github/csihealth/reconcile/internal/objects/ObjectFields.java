package io.github.csihealth.reconcile.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Reads the metadata and phase from the JSON of a Kubernetes object of any kind. */
public final class ObjectFields {
  private static final Set<String> FINAL_POD_PHASES = Set.of("Succeeded", "Failed");

  private ObjectFields() {}

  /** Returns {@code metadata.name}; empty if it is missing. */
  public static String name(JsonNode object) {
    return object.path("metadata").path("name").asText();
  }

  /** Returns {@code metadata.namespace}; empty if it is missing. */
  public static String namespace(JsonNode object) {
    return object.path("metadata").path("namespace").asText();
  }

  /** Returns {@code metadata.uid}; empty if it is missing. */
  public static String uid(JsonNode object) {
    return object.path("metadata").path("uid").asText();
  }

  /** Returns {@code metadata.uid}, or the fallback if it is missing or null. */
  public static String uidOr(JsonNode object, String fallback) {
    return object.path("metadata").path("uid").asText(fallback);
  }

  /** Returns {@code metadata.resourceVersion}; empty if it is missing. */
  public static String resourceVersion(JsonNode object) {
    return object.path("metadata").path("resourceVersion").asText();
  }

  /** Whether the object has the UID and the resource version that the API server assigns. */
  public static boolean isStored(JsonNode object) {
    JsonNode metadata = object.path("metadata");
    return metadata.path("uid").isTextual() && metadata.path("resourceVersion").isTextual();
  }

  /** Returns {@code metadata.annotations}; a missing node if there are none. */
  public static JsonNode annotations(JsonNode object) {
    return object.at("/metadata/annotations");
  }

  /** Returns {@code metadata.labels}; a missing node if there are none. */
  public static JsonNode labels(JsonNode object) {
    return object.at("/metadata/labels");
  }

  /** Returns {@code metadata.continue} of a page of a list; empty for the last page. */
  public static String continueToken(JsonNode page) {
    return page.at("/metadata/continue").asText();
  }

  /**
   * The owner reference with {@code controller: true}, or else the first one; a missing node if the
   * object has no owner. {@link io.github.csihealth.model.Claim#ownerPodUid}, in contrast, accepts
   * only the controller, as Kubernetes does for a generic ephemeral volume.
   */
  public static JsonNode controllerOrFirstOwner(JsonNode object) {
    JsonNode owners = object.at("/metadata/ownerReferences");
    for (JsonNode owner : owners) {
      if (owner.path("controller").asBoolean()) {
        return owner;
      }
    }
    return owners.path(0);
  }

  /** When the object was created; {@link Instant#MAX} if that is missing or unreadable. */
  public static Instant creationTime(JsonNode object) {
    return time(object.at("/metadata/creationTimestamp"));
  }

  /** Whether the object is being deleted. */
  public static boolean isTerminating(JsonNode object) {
    return object.path("metadata").hasNonNull("deletionTimestamp");
  }

  /**
   * When the grace period of a Terminating object ends; {@link Instant#MAX} if the object is not
   * Terminating, or the time is unreadable.
   */
  public static Instant deletionTime(JsonNode object) {
    return time(object.at("/metadata/deletionTimestamp"));
  }

  /** Whether a pod, PVC or PersistentVolume is in this phase. */
  public static boolean hasPhase(JsonNode object, String phase) {
    return phase(object).equals(phase);
  }

  /** Whether a pod has succeeded or failed, which includes an eviction by the kubelet. */
  public static boolean hasEnded(JsonNode pod) {
    return FINAL_POD_PHASES.contains(phase(pod));
  }

  private static String phase(JsonNode object) {
    return object.at("/status/phase").asText();
  }

  /**
   * Parses a timestamp. Returns {@link Instant#MAX} if it is missing or unreadable, so that it is
   * never in the past.
   */
  public static Instant time(JsonNode text) {
    return parseTime(text.asText()).orElse(Instant.MAX);
  }

  /** Parses a timestamp; empty if the text is not one. */
  public static Optional<Instant> parseTime(String text) {
    try {
      return Optional.of(Instant.parse(text));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  /** The elements of an array; none if the node is missing. */
  public static Stream<JsonNode> elements(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), /* parallel= */ false);
  }
}

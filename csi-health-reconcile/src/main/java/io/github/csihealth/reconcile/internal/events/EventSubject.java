package io.github.csihealth.reconcile.internal.events;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;

/**
 * The object that an Event is about, or one part of it.
 *
 * @param namespace the object's namespace; empty for a Node
 * @param fieldPath the part, such as {@code spec.volumes{data}}; empty for the whole object
 */
public record EventSubject(
    String kind, String namespace, String name, String uid, String fieldPath) {
  /** The namespace for the Events of cluster-scoped objects. */
  public static final String CLUSTER_NAMESPACE = "default";

  private static final String NODE = "Node";

  public EventSubject(String kind, String namespace, String name, String uid) {
    this(kind, namespace, name, uid, /* fieldPath= */ "");
  }

  /**
   * Returns the subject for a driver's storage backend on a node. Like the kubelet, it uses the
   * node's name as the UID.
   */
  public static EventSubject ofBackend(String node, String driver) {
    return new EventSubject(
        NODE, /* namespace= */ "", node, /* uid= */ node, "drivers{" + driver + "}");
  }

  /**
   * Returns the subject of a listed Event. A Node has no namespace, although its Events have one.
   */
  static EventSubject ofEvent(JsonNode event) {
    JsonNode object = event.path("involvedObject");
    String kind = object.path("kind").asText();
    return new EventSubject(
        kind,
        kind.equals(NODE) ? "" : ObjectFields.namespace(event),
        object.path("name").asText(),
        object.path("uid").asText(),
        object.path("fieldPath").asText());
  }

  String eventNamespace() {
    return namespace.isEmpty() ? CLUSTER_NAMESPACE : namespace;
  }

  @Override
  public String toString() {
    return kind + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
  }
}

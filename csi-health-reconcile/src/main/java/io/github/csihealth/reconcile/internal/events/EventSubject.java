package io.github.csihealth.reconcile.internal.events;

import com.fasterxml.jackson.databind.JsonNode;

/** The object that an Event is about, or with a {@code fieldPath} one part of it. */
public record EventSubject(
    String kind, String namespace, String name, String uid, String fieldPath) {
  /** Where the Events of objects without a namespace are. */
  public static final String CLUSTER_NAMESPACE = "default";

  private static final String NODE = "Node";

  public EventSubject(String kind, String namespace, String name, String uid) {
    this(kind, namespace, name, uid, "");
  }

  /** As the kubelet does, it gives the node's name as its UID. */
  public static EventSubject ofBackend(String node, String driver) {
    return new EventSubject(NODE, "", node, node, "drivers{" + driver + "}");
  }

  /** What a listed Event is about. A Node has no namespace, although its Events have one. */
  static EventSubject ofEvent(JsonNode event) {
    JsonNode object = event.path("involvedObject");
    String kind = object.path("kind").asText();
    return new EventSubject(
        kind,
        kind.equals(NODE) ? "" : event.at("/metadata/namespace").asText(),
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

package io.github.csihealth.reconcile.internal.events;

/** The object that an Event is about, or with a {@code fieldPath} one part of it. */
public record EventSubject(
    String kind, String namespace, String name, String uid, String fieldPath) {
  /** Where the Events of objects without a namespace are. */
  public static final String CLUSTER_NAMESPACE = "default";

  public EventSubject(String kind, String namespace, String name, String uid) {
    this(kind, namespace, name, uid, "");
  }

  /** As the kubelet does, it gives the node's name as its UID. */
  public static EventSubject ofBackend(String node, String driver) {
    return new EventSubject("Node", "", node, node, "drivers{" + driver + "}");
  }

  String eventNamespace() {
    return namespace.isEmpty() ? CLUSTER_NAMESPACE : namespace;
  }

  @Override
  public String toString() {
    return kind + " " + (namespace.isEmpty() ? "" : namespace + "/") + name;
  }
}

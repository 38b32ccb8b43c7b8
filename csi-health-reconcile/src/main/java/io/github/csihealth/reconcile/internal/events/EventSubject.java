package io.github.csihealth.reconcile.internal.events;

/** The object that an Event is about, or with a {@code fieldPath} one part of it. */
public record EventSubject(
    String kind, String namespace, String name, String uid, String fieldPath) {
  public EventSubject(String kind, String namespace, String name, String uid) {
    this(kind, namespace, name, uid, "");
  }

  @Override
  public String toString() {
    return kind + " " + namespace + "/" + name;
  }
}

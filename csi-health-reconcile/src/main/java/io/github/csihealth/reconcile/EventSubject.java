package io.github.csihealth.reconcile;

/** The object that an Event is about. */
record EventSubject(String kind, String namespace, String name, String uid) {
  @Override
  public String toString() {
    return kind + " " + namespace + "/" + name;
  }
}

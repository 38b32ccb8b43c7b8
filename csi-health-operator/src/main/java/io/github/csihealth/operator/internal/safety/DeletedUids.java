package io.github.csihealth.operator.internal.safety;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The UIDs of the most recently deleted PVCs. Such a UID can still turn up: a PV stays Bound for a
 * moment after its PVC was deleted, and a list that began earlier still has the PVC.
 */
final class DeletedUids {
  private static final int CAPACITY = 1000;

  private final Set<String> oldestFirst = new LinkedHashSet<>();

  /** Adds a UID, and drops the oldest if there are too many. */
  void add(String uid) {
    oldestFirst.add(uid);
    if (oldestFirst.size() > CAPACITY) {
      oldestFirst.remove(oldestFirst.iterator().next());
    }
  }

  void remove(String uid) {
    oldestFirst.remove(uid);
  }

  boolean contains(String uid) {
    return oldestFirst.contains(uid);
  }
}

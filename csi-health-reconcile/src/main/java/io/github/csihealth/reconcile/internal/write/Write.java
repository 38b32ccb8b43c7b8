package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Priority;

/** A request that brings an object closer to its desired health. */
public interface Write {
  /** What it writes, such as one volume of a pod. A rejection holds back only the same part. */
  String part();

  /** The conditions that the part gets, to recognize a write that was rejected before. */
  Object content();

  HealthChange change();

  /** {@link Priority#OPTIONAL} for a write whose failure must not hold back any other. */
  Priority priority();

  /** Whether it changes nothing, and is sent because the response is the object. */
  boolean isRead();

  /** The merge patch to send. Without a body, it is a GET. */
  HealthPatch patch();
}

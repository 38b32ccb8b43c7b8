package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Priority;

/** A request that brings an object closer to its desired health. */
public interface Write {
  /**
   * The part of the object that this write changes, such as one volume of a pod. A rejection delays
   * only writes of the same part.
   */
  String part();

  /** The conditions that the part gets, to recognize a write that was rejected before. */
  Object content();

  /** How this write changes the stored conditions. */
  HealthChange change();

  /**
   * The priority in the queue; {@link Priority#OPTIONAL} if a failure of this write must not delay
   * any other.
   */
  Priority priority();

  /**
   * Whether this request changes nothing, and is sent only to read the object from the response.
   */
  boolean isRead();

  /** The merge patch to send. Without a body, it is a GET. */
  HealthPatch patch();
}

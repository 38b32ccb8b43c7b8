package io.github.csihealth.model;

import org.jspecify.annotations.Nullable;

/**
 * One problem of a volume or a storage backend.
 *
 * <p>A condition's <em>key</em> is its status and reason, and for a storage backend also its access
 * mode and volume mode. Conditions with the same key describe the same problem, so a report or a
 * status holds only one of them.
 *
 * <p>The natural order is by key: most severe first, then by reason. It ignores messages and times,
 * so it is not consistent with {@code equals}. {@code Collections.max} therefore gives the mildest
 * condition. Use {@link Health#worst}, or compare statuses with {@link
 * VolumeHealthStatusType#isMoreSevereThan}.
 *
 * @param <C> the implementing type
 */
public sealed interface HealthCondition<C extends HealthCondition<C>> extends Comparable<C>
    permits VolumeHealthCondition, StorageHealthCondition {

  /**
   * Returns the name of the status in the Kubernetes API, such as {@code Degraded}. A status that
   * this version of the library does not recognize keeps its original name.
   */
  String statusText();

  /** Returns a short CamelCase name for the cause, such as {@code ReplicaDown}. */
  String reason();

  /** Returns human-readable details, which may be empty. */
  String message();

  /**
   * Returns whether this version of the library recognizes the status and any modes, so that none
   * of them is {@code UNKNOWN}.
   */
  boolean isKnown();

  /**
   * Returns a copy of this condition with another reason and message. A null message becomes empty.
   */
  C with(String reason, @Nullable String message);
}

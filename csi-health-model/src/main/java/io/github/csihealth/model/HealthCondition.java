package io.github.csihealth.model;

/**
 * One thing that is wrong with a volume or a storage backend.
 *
 * <p>The natural order is by severity, then by reason. Conditions that compare as equal describe
 * the same problem and can stand in a list only once. Their messages and times may differ, so this
 * order is not consistent with {@code equals}.
 */
public sealed interface HealthCondition<C extends HealthCondition<C>> extends Comparable<C>
    permits VolumeHealthCondition, StorageHealthCondition {

  /** A short CamelCase name of the cause, such as {@code ReplicaDown}. */
  String reason();

  /** Details for people; may be empty. */
  String message();

  /** Whether this version knows the status and modes. */
  boolean isKnown();

  /** The same condition with another reason and message. */
  C with(String reason, String message);
}

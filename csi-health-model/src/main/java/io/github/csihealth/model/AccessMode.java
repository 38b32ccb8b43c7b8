package io.github.csihealth.model;

/**
 * An access mode of a PersistentVolume, which says how it may be mounted. Later versions may add
 * modes.
 */
public enum AccessMode {
  /** Read-write by a single node. */
  READ_WRITE_ONCE("ReadWriteOnce"),

  /** Read-only by many nodes. */
  READ_ONLY_MANY("ReadOnlyMany"),

  /** Read-write by many nodes. */
  READ_WRITE_MANY("ReadWriteMany"),

  /** Read-write by a single pod. */
  READ_WRITE_ONCE_POD("ReadWriteOncePod"),

  /** An access mode that this version of the library does not recognize. */
  UNKNOWN("Unknown");

  private final String value;

  AccessMode(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code ReadWriteOnce}. */
  public String value() {
    return value;
  }
}

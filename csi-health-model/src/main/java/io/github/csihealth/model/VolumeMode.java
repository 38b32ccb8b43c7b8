package io.github.csihealth.model;

/**
 * The volume mode of a PersistentVolume, which says whether it is used as a file system or as a
 * block device. Later versions may add modes.
 */
public enum VolumeMode {
  /** The volume is mounted as a file system. This is the default in Kubernetes. */
  FILESYSTEM("Filesystem"),

  /** The volume is used as a raw block device. */
  BLOCK("Block"),

  /** A volume mode that this version of the library does not recognize. */
  UNKNOWN("Unknown");

  private final String value;

  VolumeMode(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code Filesystem}. */
  public String value() {
    return value;
  }
}

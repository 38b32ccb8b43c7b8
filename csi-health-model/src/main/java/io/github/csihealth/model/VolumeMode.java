package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonAlias;
import org.jspecify.annotations.Nullable;

/**
 * The volume mode of a PersistentVolume, which says whether it is used as a file system or as a
 * block device. Later versions may add modes.
 */
public enum VolumeMode {
  /** The volume is mounted as a file system. This is the default in Kubernetes. */
  @JsonAlias("Filesystem")
  FILESYSTEM("Filesystem"),

  /** The volume is used as a raw block device. */
  @JsonAlias("Block")
  BLOCK("Block"),

  /** A volume mode that this version of the library does not recognize. */
  @JsonAlias("Unknown")
  UNKNOWN("Unknown");

  private final String value;

  VolumeMode(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code Filesystem}. */
  public String value() {
    return value;
  }

  /**
   * Returns the constant with this {@linkplain #value name in the Kubernetes API}, such as {@code
   * Filesystem}. Jackson reads that name too.
   *
   * @throws IllegalArgumentException if no constant has that name
   */
  public static VolumeMode parse(String value) {
    return EnumValues.parse(value, values(), VolumeMode::value, "volume mode");
  }

  /** Reads the mode in a field: null if it is absent, and {@link #UNKNOWN} if unrecognized. */
  static @Nullable VolumeMode read(JsonPart json, String field) {
    return json.has(field) ? json.constant(field, values(), VolumeMode::value, UNKNOWN) : null;
  }
}

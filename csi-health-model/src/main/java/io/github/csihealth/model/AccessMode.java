package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonAlias;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An access mode of a PersistentVolume, which says how it may be mounted. Later versions may add
 * modes.
 */
public enum AccessMode {
  /** Read-write by a single node. */
  @JsonAlias("ReadWriteOnce")
  READ_WRITE_ONCE("ReadWriteOnce"),

  /** Read-only by many nodes. */
  @JsonAlias("ReadOnlyMany")
  READ_ONLY_MANY("ReadOnlyMany"),

  /** Read-write by many nodes. */
  @JsonAlias("ReadWriteMany")
  READ_WRITE_MANY("ReadWriteMany"),

  /** Read-write by a single pod. */
  @JsonAlias("ReadWriteOncePod")
  READ_WRITE_ONCE_POD("ReadWriteOncePod"),

  /** An access mode that this version of the library does not recognize. */
  @JsonAlias("Unknown")
  UNKNOWN("Unknown");

  private final String value;

  AccessMode(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code ReadWriteOnce}. */
  public String value() {
    return value;
  }

  /**
   * Returns the constant with this {@linkplain #value name in the Kubernetes API}, such as {@code
   * ReadWriteOnce}. Jackson reads that name too.
   *
   * @throws IllegalArgumentException if no constant has that name
   */
  public static AccessMode parse(String value) {
    return EnumValues.parse(value, values(), AccessMode::value, "access mode");
  }

  /** Reads the mode in a field: null if it is absent, and {@link #UNKNOWN} if unrecognized. */
  static @Nullable AccessMode read(JsonPart json, String field) {
    return json.has(field) ? json.constant(field, values(), AccessMode::value, UNKNOWN) : null;
  }

  /** Reads the list of modes in a field. An unrecognized mode is {@link #UNKNOWN}. */
  static Set<AccessMode> readAll(JsonPart json, String field) {
    return json.constants(field, values(), AccessMode::value, UNKNOWN);
  }
}

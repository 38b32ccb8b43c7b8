package io.github.csihealth.model;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonAlias;

/**
 * The severity of a storage backend's condition. The constants are ordered from most to least
 * severe, with {@link #UNKNOWN} last. Later versions may add statuses.
 */
@Alpha("the list of statuses is alpha in Kubernetes v1.37 and CSI v1.14")
public enum StorageHealthStatusType {
  /** The node cannot reach the backend. */
  @JsonAlias("StorageUnreachable")
  STORAGE_UNREACHABLE("StorageUnreachable"),

  /** The backend works, but slower or with less redundancy than it should. */
  @JsonAlias("StorageDegraded")
  STORAGE_DEGRADED("StorageDegraded"),

  /**
   * The health could not be determined, or has a status that this version of the library does not
   * recognize. It never counts as healthy.
   */
  @JsonAlias("StorageHealthUnknown")
  UNKNOWN("StorageHealthUnknown");

  private final String value;

  StorageHealthStatusType(String value) {
    this.value = value;
  }

  /**
   * Returns what this status means for the volumes that it affects. For example, an unreachable
   * backend makes them {@code INACCESSIBLE}.
   */
  public VolumeHealthStatusType severity() {
    return switch (this) {
      case STORAGE_UNREACHABLE -> VolumeHealthStatusType.INACCESSIBLE;
      case STORAGE_DEGRADED -> VolumeHealthStatusType.DEGRADED;
      case UNKNOWN -> VolumeHealthStatusType.UNKNOWN;
    };
  }

  /** Returns the name in the Kubernetes API, such as {@code StorageDegraded}. */
  public String value() {
    return value;
  }

  /**
   * Returns the constant with this {@linkplain #value name in the Kubernetes API}, such as {@code
   * StorageDegraded}. Jackson reads that name too.
   *
   * @throws IllegalArgumentException if no constant has that name
   */
  public static StorageHealthStatusType parse(String value) {
    return EnumValues.parse(value, values(), StorageHealthStatusType::value, "status");
  }

  /** Returns whether this status is worse than the other. {@link #UNKNOWN} is the mildest. */
  public boolean isMoreSevereThan(StorageHealthStatusType other) {
    requireNonNull(other, "other");
    return compareTo(other) < 0;
  }

  /**
   * Returns whether this status is as severe as the other, or worse. For example, {@code
   * STORAGE_UNREACHABLE} is at least {@code STORAGE_DEGRADED}. {@link #UNKNOWN} is not a fault, so
   * it reaches no severity.
   *
   * @throws IllegalArgumentException if {@code other} is {@code UNKNOWN}, which is not a severity
   */
  public boolean isAtLeast(StorageHealthStatusType other) {
    checkIsSeverity(requireNonNull(other, "other"));
    return compareTo(other) <= 0;
  }

  static void checkIsSeverity(StorageHealthStatusType severity) {
    requireNonNull(severity, "severity");
    checkArgument(
        severity != UNKNOWN,
        "UNKNOWN is not a severity; pass STORAGE_DEGRADED to match every fault, or call has(UNKNOWN) to find unknown health");
  }

  /** Reads the status in a field. An absent or unrecognized status is {@link #UNKNOWN}. */
  static StorageHealthStatusType read(JsonPart json, String field) {
    return json.constant(field, values(), StorageHealthStatusType::value, UNKNOWN);
  }
}

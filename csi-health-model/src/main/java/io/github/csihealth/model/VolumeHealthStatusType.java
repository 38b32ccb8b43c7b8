package io.github.csihealth.model;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonAlias;

/**
 * The severity of a volume's condition. The constants are ordered from most to least severe, with
 * {@link #UNKNOWN} last. Later versions may add statuses.
 */
@Alpha("the list of statuses is alpha in Kubernetes v1.37 and CSI v1.14")
public enum VolumeHealthStatusType {
  /** Data on the volume is lost. */
  @JsonAlias("DataLoss")
  DATA_LOSS("DataLoss"),

  /** The volume's data cannot be read or written now. */
  @JsonAlias("Inaccessible")
  INACCESSIBLE("Inaccessible"),

  /** The volume works, but slower or with less redundancy than it should. */
  @JsonAlias("Degraded")
  DEGRADED("Degraded"),

  /**
   * The health could not be determined, or has a status that this version of the library does not
   * recognize. It never counts as healthy.
   */
  @JsonAlias("Unknown")
  UNKNOWN("Unknown");

  private final String value;

  VolumeHealthStatusType(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code DataLoss}. */
  public String value() {
    return value;
  }

  /**
   * Returns the constant with this {@linkplain #value name in the Kubernetes API}, such as {@code
   * DataLoss}. Jackson reads that name too.
   *
   * @throws IllegalArgumentException if no constant has that name
   */
  public static VolumeHealthStatusType parse(String value) {
    return EnumValues.parse(value, values(), VolumeHealthStatusType::value, "status");
  }

  /** Returns whether this status is worse than the other. {@link #UNKNOWN} is the mildest. */
  public boolean isMoreSevereThan(VolumeHealthStatusType other) {
    requireNonNull(other, "other");
    return compareTo(other) < 0;
  }

  /**
   * Returns whether this status is as severe as the other, or worse. For example, {@code DATA_LOSS}
   * is at least {@code INACCESSIBLE}. {@link #UNKNOWN} is not a fault, so it reaches no severity.
   *
   * @throws IllegalArgumentException if {@code other} is {@code UNKNOWN}, which is not a severity
   */
  public boolean isAtLeast(VolumeHealthStatusType other) {
    checkIsSeverity(requireNonNull(other, "other"));
    return compareTo(other) <= 0;
  }

  static void checkIsSeverity(VolumeHealthStatusType severity) {
    requireNonNull(severity, "severity");
    checkArgument(
        severity != UNKNOWN,
        "UNKNOWN is not a severity; pass DEGRADED to match every fault, or call has(UNKNOWN) to find unknown health");
  }

  /** Reads the status in a field. An absent or unrecognized status is {@link #UNKNOWN}. */
  static VolumeHealthStatusType read(JsonPart json, String field) {
    return json.constant(field, values(), VolumeHealthStatusType::value, UNKNOWN);
  }
}

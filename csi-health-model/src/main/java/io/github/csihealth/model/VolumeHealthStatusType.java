package io.github.csihealth.model;

/**
 * The severity of a volume's condition. The constants are ordered from most to least severe, with
 * {@link #UNKNOWN} last. Later versions may add statuses.
 */
@Alpha("the list of statuses is alpha in Kubernetes v1.37 and CSI v1.14")
public enum VolumeHealthStatusType {
  /** Data on the volume is lost. */
  DATA_LOSS("DataLoss"),

  /** The volume's data cannot be read or written now. */
  INACCESSIBLE("Inaccessible"),

  /** The volume works, but slower or with less redundancy than it should. */
  DEGRADED("Degraded"),

  /**
   * The health could not be determined, or has a status that this version of the library does not
   * recognize. It never counts as healthy.
   */
  UNKNOWN("Unknown");

  private final String value;

  VolumeHealthStatusType(String value) {
    this.value = value;
  }

  /** Returns the name in the Kubernetes API, such as {@code DataLoss}. */
  public String value() {
    return value;
  }
}

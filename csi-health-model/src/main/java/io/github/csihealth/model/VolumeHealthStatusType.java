package io.github.csihealth.model;

/** How bad a condition of a volume is, the worst first. */
@Alpha("the list of statuses is alpha in Kubernetes v1.37 and CSI v1.14")
public enum VolumeHealthStatusType {
  /** Data is lost. */
  DATA_LOSS("DataLoss"),

  /** The data cannot be read or written now. */
  INACCESSIBLE("Inaccessible"),

  /** The volume works, but slower or with less redundancy than it should. */
  DEGRADED("Degraded"),

  /** A status that Kubernetes or this version does not recognize. It is never healthy. */
  UNKNOWN("Unknown");

  private final String value;

  VolumeHealthStatusType(String value) {
    this.value = value;
  }

  /** The name in the Kubernetes API, such as {@code DataLoss}. */
  public String value() {
    return value;
  }
}

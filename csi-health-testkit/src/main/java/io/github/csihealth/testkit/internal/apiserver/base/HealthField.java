package io.github.csihealth.testkit.internal.apiserver.base;

/** The field of an object's status that holds health. Each field has its own structure. */
public enum HealthField {
  /** The conditions of a PVC, with their transition time. */
  CLAIM_HEALTH_STATUS("healthStatus"),
  /** The volumes of a pod on v1.37. Each entry has a name and conditions. */
  POD_VOLUME_HEALTH("volumeHealth"),
  /**
   * The volumes of a pod on v1.38. Each entry has a name, and conditions in {@code healthStatus}.
   */
  POD_VOLUME_STATUSES("volumeStatuses"),
  /** The drivers of a CSINode. Each entry has a name and conditions. */
  NODE_STORAGE_HEALTH("storageHealth"),
  /** The resource has no health. The JSON name is empty, so that a lookup finds nothing. */
  NONE("");

  private final String jsonName;

  HealthField(String jsonName) {
    this.jsonName = jsonName;
  }

  public String jsonName() {
    return jsonName;
  }
}

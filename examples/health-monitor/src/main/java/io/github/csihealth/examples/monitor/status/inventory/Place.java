package io.github.csihealth.examples.monitor.status.inventory;

import io.github.csihealth.model.HealthPlace;

/** Where a {@link Condition} is recorded. */
public enum Place {
  /** The status of a PVC, pod or CSINode. */
  STATUS("status"),
  /** This project's annotation on a PVC or pod. */
  ANNOTATION("annotation"),
  /** The annotation of the vSphere driver on a PVC. */
  VSPHERE("vsphere"),
  /** The annotations of csi-addons on a PVC, one for each node. */
  CSI_ADDONS("csi-addons"),
  /** An Event about the object. */
  EVENT("event"),
  /** The Lease of a node agent. */
  AGENT("agent");

  private final String text;

  Place(String text) {
    this.text = text;
  }

  /** Converts a place in which a PVC has health. */
  public static Place of(HealthPlace place) {
    return switch (place) {
      case STATUS -> STATUS;
      case ANNOTATION -> ANNOTATION;
      case VSPHERE -> VSPHERE;
      case NONE -> throw new IllegalArgumentException("NONE holds no health");
    };
  }

  /** Returns the name in the output. */
  public String text() {
    return text;
  }
}

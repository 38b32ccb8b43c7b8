package io.github.csihealth.testkit.conformance;

import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.NodeServiceCapability;

/** The RPCs that report health in CSI v1.13. */
enum HealthCall {
  GET("ControllerGetVolumeHealth", ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH),
  LIST("ControllerListVolumeHealth", ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH),
  NODE("NodeGetVolumeHealth", NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH),
  STORAGE("NodeGetStorageHealth", NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH);

  private final String method;
  private final Enum<?> capability;

  HealthCall(String method, Enum<?> capability) {
    this.method = method;
    this.capability = capability;
  }

  /** Returns the controller or node capability with which a driver offers this RPC. */
  Enum<?> capability() {
    return capability;
  }

  /** The name of the method in CSI. */
  @Override
  public String toString() {
    return method;
  }

  /** Names what this call reports on, for the detail of a rule. */
  String subject(String volumeId) {
    return this == STORAGE ? "the storage" : "volume " + volumeId;
  }
}

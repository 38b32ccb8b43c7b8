package io.github.csihealth.csi.simulation;

import csi.v1.Csi;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;

/** The health RPCs that a simulated driver offers. */
enum Rpcs {
  GET(RPC.Type.GET_VOLUME_HEALTH_VALUE),
  HEALTH_LIST(RPC.Type.GET_VOLUME_HEALTH_VALUE, RPC.Type.LIST_VOLUME_HEALTH_VALUE),
  /** A legacy driver. */
  LIST_VOLUMES(
      RPC.Type.GET_VOLUME_VALUE,
      RPC.Type.LIST_VOLUMES_VALUE,
      Csi.ControllerServiceCapability.RPC.Type.VOLUME_CONDITION_VALUE),
  /** A node plugin, which has none of a controller's capabilities. */
  NODE;

  final ControllerGetCapabilitiesResponse capabilities;

  Rpcs(int... types) {
    var response = ControllerGetCapabilitiesResponse.newBuilder();
    for (int type : types) {
      response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(type);
    }
    capabilities = response.build();
  }
}

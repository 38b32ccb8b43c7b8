package io.github.csihealth.testkit.driver;

import com.google.protobuf.BoolValue;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.GetPluginCapabilitiesResponse;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.PluginCapability;
import io.github.csihealth.csi.v1.ProbeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.List;

/**
 * The name, readiness and capabilities of a fake driver, and the responses that report them. The
 * test thread changes them while gRPC threads read them, so each field is volatile.
 */
final class DriverIdentity {

  // The VOLUME_CONDITION capabilities of CSI v1.12, whose numbers are reserved since v1.13.
  private static final int CONTROLLER_VOLUME_CONDITION = 11;
  private static final int NODE_VOLUME_CONDITION = 4;

  private volatile String name = FakeDriver.DEFAULT_NAME;
  private volatile boolean isReady = true;
  private volatile List<ControllerServiceCapability.RPC.Type> controllerCapabilities =
      List.of(
          ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
          ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH);
  private volatile List<NodeServiceCapability.RPC.Type> nodeCapabilities =
      List.of(
          NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH,
          NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH);
  private volatile boolean controllerAdvertisesVolumeCondition;
  private volatile boolean nodeAdvertisesVolumeCondition;

  String name() {
    return name;
  }

  void setName(String name) {
    this.name = name;
  }

  void setReady(boolean isReady) {
    this.isReady = isReady;
  }

  void setControllerCapabilities(List<ControllerServiceCapability.RPC.Type> types) {
    controllerCapabilities = types;
  }

  void setNodeCapabilities(List<NodeServiceCapability.RPC.Type> types) {
    nodeCapabilities = types;
  }

  void advertiseControllerVolumeCondition() {
    controllerAdvertisesVolumeCondition = true;
  }

  void advertiseNodeVolumeCondition() {
    nodeAdvertisesVolumeCondition = true;
  }

  boolean offers(NodeServiceCapability.RPC.Type type) {
    return nodeCapabilities.contains(type);
  }

  /** Fails the current RPC with UNIMPLEMENTED unless the Controller service has the capability. */
  void requireOffered(ControllerServiceCapability.RPC.Type type) {
    if (!controllerCapabilities.contains(type)) {
      throw notOffered(type);
    }
  }

  /** Fails the current RPC with UNIMPLEMENTED unless the Node service has the capability. */
  void requireOffered(NodeServiceCapability.RPC.Type type) {
    if (!offers(type)) {
      throw notOffered(type);
    }
  }

  private static StatusRuntimeException notOffered(Enum<?> type) {
    return Status.UNIMPLEMENTED.withDescription(type + " is not offered").asRuntimeException();
  }

  GetPluginInfoResponse pluginInfo() {
    return GetPluginInfoResponse.newBuilder().setName(name).setVendorVersion("1.0.0").build();
  }

  GetPluginCapabilitiesResponse pluginCapabilities() {
    var response = GetPluginCapabilitiesResponse.newBuilder();
    response
        .addCapabilitiesBuilder()
        .getServiceBuilder()
        .setType(PluginCapability.Service.Type.CONTROLLER_SERVICE);
    return response.build();
  }

  ProbeResponse probe() {
    return ProbeResponse.newBuilder().setReady(BoolValue.of(isReady)).build();
  }

  ControllerGetCapabilitiesResponse controllerCapabilities() {
    var response = ControllerGetCapabilitiesResponse.newBuilder();
    controllerCapabilities.forEach(
        type -> response.addCapabilitiesBuilder().getRpcBuilder().setType(type));
    if (controllerAdvertisesVolumeCondition) {
      response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(CONTROLLER_VOLUME_CONDITION);
    }
    return response.build();
  }

  NodeGetCapabilitiesResponse nodeCapabilities() {
    var response = NodeGetCapabilitiesResponse.newBuilder();
    nodeCapabilities.forEach(
        type -> response.addCapabilitiesBuilder().getRpcBuilder().setType(type));
    if (nodeAdvertisesVolumeCondition) {
      response.addCapabilitiesBuilder().getRpcBuilder().setTypeValue(NODE_VOLUME_CONDITION);
    }
    return response.build();
  }
}

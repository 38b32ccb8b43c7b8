package io.github.csihealth.testkit.driver;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGetVolumeRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.ListVolumesRequest;
import io.github.csihealth.csi.v1.ListVolumesResponse;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.csi.v1.ProbeResponse;
import io.grpc.MethodDescriptor;

/**
 * The gRPC method descriptors of the CSI RPCs that health monitoring uses. Pass them to {@link
 * FakeDriver} to inject faults, stub responses or inspect calls.
 */
public final class CsiMethods {

  public static final MethodDescriptor<GetPluginInfoRequest, GetPluginInfoResponse>
      GET_PLUGIN_INFO = IdentityGrpc.getGetPluginInfoMethod();

  public static final MethodDescriptor<ProbeRequest, ProbeResponse> PROBE =
      IdentityGrpc.getProbeMethod();

  public static final MethodDescriptor<
          ControllerGetCapabilitiesRequest, ControllerGetCapabilitiesResponse>
      CONTROLLER_GET_CAPABILITIES = ControllerGrpc.getControllerGetCapabilitiesMethod();

  public static final MethodDescriptor<
          ControllerListVolumeHealthRequest, ControllerListVolumeHealthResponse>
      LIST_VOLUME_HEALTH = ControllerGrpc.getControllerListVolumeHealthMethod();

  public static final MethodDescriptor<
          ControllerGetVolumeHealthRequest, ControllerGetVolumeHealthResponse>
      GET_VOLUME_HEALTH = ControllerGrpc.getControllerGetVolumeHealthMethod();

  public static final MethodDescriptor<ListVolumesRequest, ListVolumesResponse> LIST_VOLUMES =
      ControllerGrpc.getListVolumesMethod();

  public static final MethodDescriptor<ControllerGetVolumeRequest, ControllerGetVolumeResponse>
      GET_VOLUME = ControllerGrpc.getControllerGetVolumeMethod();

  public static final MethodDescriptor<NodeGetCapabilitiesRequest, NodeGetCapabilitiesResponse>
      NODE_GET_CAPABILITIES = NodeGrpc.getNodeGetCapabilitiesMethod();

  public static final MethodDescriptor<NodeGetVolumeHealthRequest, NodeGetVolumeHealthResponse>
      NODE_GET_VOLUME_HEALTH = NodeGrpc.getNodeGetVolumeHealthMethod();

  public static final MethodDescriptor<NodeGetStorageHealthRequest, NodeGetStorageHealthResponse>
      NODE_GET_STORAGE_HEALTH = NodeGrpc.getNodeGetStorageHealthMethod();

  public static final MethodDescriptor<NodeGetVolumeStatsRequest, NodeGetVolumeStatsResponse>
      NODE_GET_VOLUME_STATS = NodeGrpc.getNodeGetVolumeStatsMethod();

  private CsiMethods() {}
}

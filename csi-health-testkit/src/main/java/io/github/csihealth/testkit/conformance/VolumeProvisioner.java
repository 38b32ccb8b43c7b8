package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.inconclusive;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerPublishVolumeRequest;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.ControllerUnpublishVolumeRequest;
import io.github.csihealth.csi.v1.CreateVolumeRequest;
import io.github.csihealth.csi.v1.DeleteVolumeRequest;
import io.github.csihealth.csi.v1.NodeGetInfoRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeRequest;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.NodeStageVolumeRequest;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeRequest;
import io.github.csihealth.csi.v1.NodeUnstageVolumeRequest;
import io.github.csihealth.csi.v1.Topology;
import io.github.csihealth.csi.v1.Volume;
import io.github.csihealth.csi.v1.VolumeCapability;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Creates volumes through the driver, and publishes them on its node. Each step adds the RPC that
 * undoes it to the trial's clean-up. If an RPC fails, the rule is inconclusive.
 */
final class VolumeProvisioner {

  /** The codes with which a driver may reject a volume for its parameters, size or topology. */
  private static final Set<Status.Code> REJECTED_PARAMETERS =
      Set.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.OUT_OF_RANGE,
          Status.Code.RESOURCE_EXHAUSTED);

  private final DriverConformance options;
  private final DriverClient driver;
  private final Capabilities capabilities;
  private final CleanUp cleanUp;
  private final Map<String, Volume> createdById = new HashMap<>();
  private final Map<String, NodePaths> pathsById = new HashMap<>();

  VolumeProvisioner(
      DriverConformance options, DriverClient driver, Capabilities capabilities, CleanUp cleanUp) {
    this.options = options;
    this.driver = driver;
    this.capabilities = capabilities;
    this.cleanUp = cleanUp;
  }

  /** Creates a volume, and returns its ID. */
  String create() throws RuleEndedException {
    Volume volume = callCreateVolume();
    callDuringCleanUp(ControllerGrpc.getDeleteVolumeMethod(), deleteRequest(volume));
    createdById.put(volume.getVolumeId(), volume);
    return volume.getVolumeId();
  }

  /**
   * Creates a volume, deletes it, and returns its ID. The clean-up repeats only a failed deletion,
   * because the driver may have given the ID to another volume by then.
   */
  String createAndDelete() throws RuleEndedException {
    Volume volume = callCreateVolume();
    RpcResult<?> result =
        driver.call(ControllerGrpc.getDeleteVolumeMethod(), deleteRequest(volume));
    if (result.response() == null) {
      callDuringCleanUp(ControllerGrpc.getDeleteVolumeMethod(), deleteRequest(volume));
      throw inconclusive("needs a deleted volume, but " + result);
    }
    return volume.getVolumeId();
  }

  private Volume callCreateVolume() throws RuleEndedException {
    var request =
        CreateVolumeRequest.newBuilder()
            .setName("csi-health-conformance-" + UUID.randomUUID())
            .addVolumeCapabilities(volumeCapability())
            .putAllParameters(options.createParameters())
            .putAllSecrets(driver.secrets());
    if (options.createCapacityBytes() > 0) {
      request.getCapacityRangeBuilder().setRequiredBytes(options.createCapacityBytes());
    }
    if (!options.createTopology().isEmpty()) {
      Topology topology = Topology.newBuilder().putAllSegments(options.createTopology()).build();
      request.getAccessibilityRequirementsBuilder().addRequisite(topology).addPreferred(topology);
    }
    return callForSetup(ControllerGrpc.getCreateVolumeMethod(), request.build()).getVolume();
  }

  /** Returns the capability with which volumes are created, attached, staged and published. */
  private VolumeCapability volumeCapability() {
    var capability = VolumeCapability.newBuilder();
    capability.getAccessModeBuilder().setMode(VolumeCapability.AccessMode.Mode.SINGLE_NODE_WRITER);
    if (options.createsBlockVolumes()) {
      return capability.setBlock(VolumeCapability.BlockVolume.getDefaultInstance()).build();
    }
    return capability.setMount(VolumeCapability.MountVolume.getDefaultInstance()).build();
  }

  private DeleteVolumeRequest deleteRequest(Volume volume) {
    return DeleteVolumeRequest.newBuilder()
        .setVolumeId(volume.getVolumeId())
        .putAllSecrets(driver.secrets())
        .build();
  }

  boolean hasCreated(String volumeId) {
    return createdById.containsKey(volumeId);
  }

  /** Attaches, stages and publishes a volume that {@link #create} has returned. */
  void publish(String volumeId) throws RuleEndedException, IOException {
    Volume volume = requireNonNull(createdById.get(volumeId));
    Path directory = Files.createTempDirectory("csi-health");
    cleanUp.add("delete the folder", () -> deleteFolder(directory));
    Map<String, String> publishContext = attach(volume);
    String staging = stage(volume, publishContext, directory.resolve("staging"));
    String target = directory.resolve("target").toString();
    callDuringCleanUp(
        NodeGrpc.getNodeUnpublishVolumeMethod(),
        NodeUnpublishVolumeRequest.newBuilder()
            .setVolumeId(volumeId)
            .setTargetPath(target)
            .build());
    callForSetup(
        NodeGrpc.getNodePublishVolumeMethod(),
        NodePublishVolumeRequest.newBuilder()
            .setVolumeId(volumeId)
            .setTargetPath(target)
            .setStagingTargetPath(staging)
            .setVolumeCapability(volumeCapability())
            .putAllPublishContext(publishContext)
            .putAllVolumeContext(volume.getVolumeContextMap())
            .putAllSecrets(driver.secrets())
            .build());
    pathsById.put(volumeId, new NodePaths(target, staging));
  }

  /** Returns where {@link #publish} has put a volume. The paths of other volumes are unknown. */
  NodePaths pathsOf(String volumeId) {
    return pathsById.getOrDefault(volumeId, NodePaths.UNKNOWN);
  }

  /** Calls ControllerPublishVolume if the driver offers it, and returns the publish context. */
  private Map<String, String> attach(Volume volume) throws RuleEndedException {
    if (!capabilities.offers(ControllerServiceCapability.RPC.Type.PUBLISH_UNPUBLISH_VOLUME)) {
      return Map.of();
    }
    String nodeId =
        callForSetup(NodeGrpc.getNodeGetInfoMethod(), NodeGetInfoRequest.getDefaultInstance())
            .getNodeId();
    callDuringCleanUp(
        ControllerGrpc.getControllerUnpublishVolumeMethod(),
        ControllerUnpublishVolumeRequest.newBuilder()
            .setVolumeId(volume.getVolumeId())
            .setNodeId(nodeId)
            .putAllSecrets(driver.secrets())
            .build());
    return callForSetup(
            ControllerGrpc.getControllerPublishVolumeMethod(),
            ControllerPublishVolumeRequest.newBuilder()
                .setVolumeId(volume.getVolumeId())
                .setNodeId(nodeId)
                .setVolumeCapability(volumeCapability())
                .putAllVolumeContext(volume.getVolumeContextMap())
                .putAllSecrets(driver.secrets())
                .build())
        .getPublishContextMap();
  }

  /**
   * Calls NodeStageVolume if the driver offers it.
   *
   * @return the {@code staging_target_path} for later requests; empty if the driver does not stage
   */
  private String stage(Volume volume, Map<String, String> publishContext, Path path)
      throws RuleEndedException, IOException {
    if (!capabilities.offers(NodeServiceCapability.RPC.Type.STAGE_UNSTAGE_VOLUME)) {
      return "";
    }
    Files.createDirectory(path);

    callDuringCleanUp(
        NodeGrpc.getNodeUnstageVolumeMethod(),
        NodeUnstageVolumeRequest.newBuilder()
            .setVolumeId(volume.getVolumeId())
            .setStagingTargetPath(path.toString())
            .build());
    callForSetup(
        NodeGrpc.getNodeStageVolumeMethod(),
        NodeStageVolumeRequest.newBuilder()
            .setVolumeId(volume.getVolumeId())
            .setStagingTargetPath(path.toString())
            .setVolumeCapability(volumeCapability())
            .putAllPublishContext(publishContext)
            .putAllVolumeContext(volume.getVolumeContextMap())
            .putAllSecrets(driver.secrets())
            .build());
    return path.toString();
  }

  /** Makes a call that sets up a volume. If the call fails, the rule is inconclusive. */
  private <Q, R extends Message> R callForSetup(MethodDescriptor<Q, R> method, Q request)
      throws RuleEndedException {
    RpcResult<R> result = driver.call(method, request);
    if (result.response() == null) {
      String advice =
          "see the driver's log, or use volumes() to give existing volumes (--volume-id)";
      if (REJECTED_PARAMETERS.contains(result.status().getCode())) {
        advice +=
            ". If the driver requires parameters, pass them with volumeParameters (--volume-parameters)"
                + ". It may also need volumeCapacity (--volume-capacity), topology (--topology) or blockVolumes (--block-volumes)";
      }
      throw inconclusive("needs a volume, but " + result + ": " + advice);
    }
    return result.response();
  }

  /** Adds an RPC to the clean-up. NOT_FOUND counts as success, since nothing is left to undo. */
  private <Q> void callDuringCleanUp(MethodDescriptor<Q, ? extends Message> method, Q request) {
    cleanUp.add(
        method.getFullMethodName(),
        () -> {
          RpcResult<?> result = driver.call(method, request);
          if (result.codeOrInconclusive() != Status.Code.NOT_FOUND) {
            result.responseOrInconclusive();
          }
        });
  }

  /**
   * Deletes the folder with a volume's target and staging paths. It does not delete recursively,
   * because the volume may still be mounted there.
   */
  private static void deleteFolder(Path folder) throws IOException {
    boolean wasTargetLeft;
    try {
      wasTargetLeft = Files.deleteIfExists(folder.resolve("target"));
      Files.deleteIfExists(folder.resolve("staging"));
      Files.deleteIfExists(folder);
    } catch (IOException e) {
      throw new IOException(
          "NodeUnpublishVolume or NodeUnstageVolume left files or a mount in %s (%s)"
              .formatted(folder, e),
          e);
    }
    if (wasTargetLeft) {
      throw new IOException(
          "NodeUnpublishVolume left the empty target_path, which CSI requires it to delete");
    }
  }
}

package io.github.csihealth.examples.driverconformance;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.BindException;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that a driver is reachable, and finds out which health RPCs it supports. */
record DriverProbe(UnixChannel channel, Duration timeout) {

  /** An RPC, and the enum number of the capability that advertises it. */
  private record Rpc(String name, int capability) {}

  /** A service of CSI, with the enum numbers of its capabilities. */
  private record Service(boolean isImplemented, Set<Integer> capabilities) {
    boolean offers(int capability) {
      return capabilities.contains(capability);
    }
  }

  private static final List<Rpc> CONTROLLER_RPCS =
      List.of(
          new Rpc(
              "ControllerGetVolumeHealth",
              ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE),
          new Rpc(
              "ControllerListVolumeHealth",
              ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH_VALUE));

  private static final List<Rpc> NODE_RPCS =
      List.of(
          new Rpc("NodeGetVolumeHealth", NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE),
          new Rpc("NodeGetStorageHealth", NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH_VALUE));

  // The enum numbers of the legacy VOLUME_CONDITION capabilities, which CSI v1.13 has reserved.
  private static final int CONTROLLER_VOLUME_CONDITION = 11;
  private static final int NODE_VOLUME_CONDITION = 4;

  /**
   * A reachable driver.
   *
   * @param name its name; empty if GetPluginInfo fails or returns none, which a conformance rule
   *     checks
   * @param healthRpcs the health RPCs that it advertises
   * @param hasLegacyConditions whether it reports the legacy VolumeCondition from before CSI v1.13
   * @param hasController whether the socket has the Controller service
   * @param hasNode whether the socket has the Node service
   */
  record Driver(
      String name,
      String version,
      List<String> healthRpcs,
      boolean hasLegacyConditions,
      boolean hasController,
      boolean hasNode) {

    /**
     * Returns one line with the driver's name and the health RPCs that it supports.
     *
     * @param legacyNote the sentence to add if the driver has only the legacy VolumeCondition
     * @param noHealthNote what follows "offers no health calls, so" if it reports no health at all
     */
    String describe(String legacyNote, String noHealthNote) {
      String driver =
          name.isEmpty()
              ? "The driver"
              : "%s %s".formatted(name, version).replaceAll("\\p{Cntrl}", "?");
      if (!healthRpcs.isEmpty()) {
        return driver + " offers " + String.join(", ", healthRpcs) + ".";
      }
      if (hasLegacyConditions) {
        return driver
            + " reports health through the legacy, pre-CSI v1.13 VolumeCondition. "
            + legacyNote;
      }
      return driver + " offers no health calls, so " + noHealthNote;
    }
  }

  /**
   * Requests the driver's identity and capabilities.
   *
   * @throws IOException if no driver responds; the one-line message says what to do
   */
  Driver probe() throws IOException {
    GetPluginInfoResponse info = requestPluginInfo();
    Service controller = probeController();
    Service node = probeNode();
    List<String> healthRpcs =
        Stream.concat(
                CONTROLLER_RPCS.stream().filter(rpc -> controller.offers(rpc.capability())),
                NODE_RPCS.stream().filter(rpc -> node.offers(rpc.capability())))
            .map(Rpc::name)
            .toList();
    return new Driver(
        info.getName(),
        info.getVendorVersion(),
        healthRpcs,
        controller.offers(CONTROLLER_VOLUME_CONDITION) || node.offers(NODE_VOLUME_CONDITION),
        controller.isImplemented(),
        node.isImplemented());
  }

  /**
   * Calls GetPluginInfo. Returns an empty response if a driver is there, but fails the call.
   *
   * @throws IOException if no server responds, or if the server does not implement the call
   */
  private GetPluginInfoResponse requestPluginInfo() throws IOException {
    try {
      return IdentityGrpc.newBlockingStub(channel.channel())
          .withDeadlineAfter(timeout)
          .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      // Trailers show that a server sent the error, rather than the gRPC client itself.
      boolean isFromServer = e.getTrailers() != null && !e.getTrailers().keys().isEmpty();
      if (isFromServer && e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
        return GetPluginInfoResponse.getDefaultInstance();
      }
      Path socket = Path.of(channel.endpoint().path()).toAbsolutePath();
      throw new IOException(
          "No CSI driver responds at unix:" + socket + ": " + problem(e.getStatus(), rootCause(e)),
          e);
    }
  }

  /** Describes why no driver responded, and what to do about it. */
  private static String problem(Status status, Throwable cause) {
    if (cause instanceof BindException) { // Java throws this for EACCES (permission denied).
      return cause.getMessage() + ". Run this as a user with permission to use the socket.";
    }
    if (cause instanceof SocketException) {
      return cause.getMessage() + ". Start the driver, or correct --endpoint.";
    }
    return "GetPluginInfo failed with %s. See the driver's log, or correct --endpoint."
        .formatted(status.getCode());
  }

  private Service probeController() {
    return probeService(() ->
        ControllerGrpc.newBlockingStub(channel.channel())
            .withDeadlineAfter(timeout)
            .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
            .getCapabilitiesList()
            .stream()
            .map(capability -> capability.getRpc().getTypeValue()));
  }

  private Service probeNode() {
    return probeService(() ->
        NodeGrpc.newBlockingStub(channel.channel())
            .withDeadlineAfter(timeout)
            .nodeGetCapabilities(NodeGetCapabilitiesRequest.getDefaultInstance())
            .getCapabilitiesList()
            .stream()
            .map(capability -> capability.getRpc().getTypeValue()));
  }

  private static Service probeService(Supplier<Stream<Integer>> call) {
    try {
      return new Service(/* isImplemented= */ true, call.get().collect(Collectors.toSet()));
    } catch (StatusRuntimeException e) {
      // The driver may lack this service. The conformance rules report any other failure.
      return new Service(e.getStatus().getCode() != Status.Code.UNIMPLEMENTED, Set.of());
    }
  }

  /** Returns the innermost cause. Unlike Guava's method, it accepts causes that form a loop. */
  static Throwable rootCause(Throwable error) {
    var seen = new HashSet<Throwable>();
    Throwable root = error;
    while (root.getCause() != null && seen.add(root)) {
      root = root.getCause();
    }
    return root;
  }
}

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
record FirstCalls(UnixChannel channel, Duration limit) {

  /** An RPC, and the enum number of the capability that advertises it. */
  private record Call(String name, int capability) {}

  private static final List<Call> OF_CONTROLLER =
      List.of(
          new Call(
              "ControllerGetVolumeHealth",
              ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE),
          new Call(
              "ControllerListVolumeHealth",
              ControllerServiceCapability.RPC.Type.LIST_VOLUME_HEALTH_VALUE));

  private static final List<Call> OF_NODE =
      List.of(
          new Call("NodeGetVolumeHealth", NodeServiceCapability.RPC.Type.GET_VOLUME_HEALTH_VALUE),
          new Call(
              "NodeGetStorageHealth", NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH_VALUE));

  /**
   * The numbers of the controller and node VOLUME_CONDITION capabilities, reserved since CSI v1.13.
   */
  private static final int CONTROLLER_CONDITION = 11;

  private static final int NODE_CONDITION = 4;

  /**
   * A reachable driver.
   *
   * @param name its name; empty if GetPluginInfo fails or returns none, which a conformance rule
   *     checks
   * @param calls the health RPCs that it advertises
   * @param hasConditions whether it reports the legacy VolumeCondition from before CSI v1.13
   */
  record Driver(String name, String version, List<String> calls, boolean hasConditions) {

    /** Returns one line with the driver's name and the health RPCs that it supports. */
    String introduction(String ifItIsOld, String ifItHasNone) {
      String driver =
          name.isEmpty()
              ? "The driver"
              : "%s %s".formatted(name, version).replaceAll("\\p{Cntrl}", "?");
      if (!calls.isEmpty()) {
        return driver + " offers " + String.join(", ", calls) + ".";
      }
      return hasConditions
          ? driver
              + " reports health through the legacy, pre-CSI v1.13 VolumeCondition. "
              + ifItIsOld
          : driver + " offers no health calls, so " + ifItHasNone;
    }
  }

  /**
   * Requests the driver's identity and capabilities.
   *
   * @throws IOException if no driver responds; the one-line message says what to do
   */
  Driver driver() throws IOException {
    GetPluginInfoResponse info = info();
    Set<Integer> controller = controllerCapabilities();
    Set<Integer> node = nodeCapabilities();
    List<String> calls =
        Stream.concat(
                OF_CONTROLLER.stream().filter(call -> controller.contains(call.capability)),
                OF_NODE.stream().filter(call -> node.contains(call.capability)))
            .map(Call::name)
            .toList();
    return new Driver(
        info.getName(),
        info.getVendorVersion(),
        calls,
        controller.contains(CONTROLLER_CONDITION) || node.contains(NODE_CONDITION));
  }

  private GetPluginInfoResponse info() throws IOException {
    try {
      return IdentityGrpc.newBlockingStub(channel.channel())
          .withDeadlineAfter(limit)
          .getPluginInfo(GetPluginInfoRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      boolean hasAnswered = e.getTrailers() != null && !e.getTrailers().keys().isEmpty();
      if (hasAnswered && e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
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
    if (cause instanceof BindException) { // Java's name for EACCES.
      return cause.getMessage() + ". Run this as a user with permission to use the socket.";
    }
    if (cause instanceof SocketException) {
      return cause.getMessage() + ". Start the driver, or correct --endpoint.";
    }
    return "GetPluginInfo failed with %s. See the driver's log, or correct --endpoint."
        .formatted(status.getCode());
  }

  private Set<Integer> controllerCapabilities() {
    return capabilities(
        () ->
            ControllerGrpc.newBlockingStub(channel.channel())
                .withDeadlineAfter(limit)
                .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
                .getCapabilitiesList()
                .stream()
                .map(capability -> capability.getRpc().getTypeValue()));
  }

  private Set<Integer> nodeCapabilities() {
    return capabilities(
        () ->
            NodeGrpc.newBlockingStub(channel.channel())
                .withDeadlineAfter(limit)
                .nodeGetCapabilities(NodeGetCapabilitiesRequest.getDefaultInstance())
                .getCapabilitiesList()
                .stream()
                .map(capability -> capability.getRpc().getTypeValue()));
  }

  private static Set<Integer> capabilities(Supplier<Stream<Integer>> call) {
    try {
      return call.get().collect(Collectors.toSet());
    } catch (StatusRuntimeException e) {
      return Set.of(); // The driver has no such service. The rules check other failures.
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

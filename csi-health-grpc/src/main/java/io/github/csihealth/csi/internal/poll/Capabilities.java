package io.github.csihealth.csi.internal.poll;

import static java.util.stream.Collectors.toSet;

import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.Set;

/**
 * Fetches a driver's capabilities, which is the first call of a poll. They are returned as numbers,
 * because current CSI versions have no names for some legacy capabilities.
 */
public final class Capabilities {

  private Capabilities() {}

  static Set<Integer> fetchFromController(Channel channel, Deadline deadline) {
    return call(
            channel,
            deadline,
            ControllerGrpc.getControllerGetCapabilitiesMethod(),
            ControllerGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .map(capability -> capability.getRpc().getTypeValue())
        .collect(toSet());
  }

  public static Set<Integer> fetchFromNode(Channel channel, Deadline deadline) {
    return call(
            channel,
            deadline,
            NodeGrpc.getNodeGetCapabilitiesMethod(),
            NodeGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .map(capability -> capability.getRpc().getTypeValue())
        .collect(toSet());
  }

  /**
   * Calls the driver, and waits for a connection until the deadline. gRPC's reconnect backoff is
   * reset first, because the driver may have been unreachable.
   */
  private static <ReqT, RespT> RespT call(
      Channel channel, Deadline deadline, MethodDescriptor<ReqT, RespT> method, ReqT request) {
    if (channel instanceof ManagedChannel managed) {
      managed.resetConnectBackoff();
    }
    CallOptions waitForReady = CallOptions.DEFAULT.withWaitForReady().withDeadline(deadline);
    try {
      return ClientCalls.blockingUnaryCall(channel, method, waitForReady, request);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
      // Retry once: the call may have used a closing connection, as after a driver restart.
      return ClientCalls.blockingUnaryCall(channel, method, waitForReady, request);
    }
  }
}

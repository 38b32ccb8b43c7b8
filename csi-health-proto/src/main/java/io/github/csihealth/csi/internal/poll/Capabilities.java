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
 * The first call of a poll. It returns numbers, because CSI no longer names some old capabilities.
 */
public final class Capabilities {

  private Capabilities() {}

  static Set<Integer> ofController(Channel channel, Deadline deadline) {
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

  public static Set<Integer> ofNode(Channel channel, Deadline deadline) {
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
   * The driver may have been unreachable, so this waits for it, and not for gRPC's next attempt.
   */
  private static <Q, R> R call(
      Channel channel, Deadline deadline, MethodDescriptor<Q, R> method, Q request) {
    if (channel instanceof ManagedChannel managed) {
      managed.resetConnectBackoff();
    }
    CallOptions patient = CallOptions.DEFAULT.withWaitForReady().withDeadline(deadline);
    try {
      return ClientCalls.blockingUnaryCall(channel, method, patient, request);
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        throw e;
      }
      // It may have met a connection that was about to end, as after a restart of the driver.
      return ClientCalls.blockingUnaryCall(channel, method, patient, request);
    }
  }
}

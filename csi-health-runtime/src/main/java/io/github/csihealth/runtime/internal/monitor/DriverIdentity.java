package io.github.csihealth.runtime.internal.monitor;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.runtime.internal.monitor.Source.Contact;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Set;

/**
 * Reads a driver's name, and remembers for the life of the monitor whether it has been the right
 * one. From then on, no error of the identity service keeps the driver from being polled, because
 * that service may depend on a backend that is down. This class is thread-safe.
 */
final class DriverIdentity {
  /** The status codes of a call that the driver may not have received. */
  private static final Set<Status.Code> NO_RESPONSE =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.CANCELLED);

  /** The pause between two attempts to reach a driver that does not respond. */
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

  private final Channel channel;

  private volatile boolean hasMatched;

  DriverIdentity(Channel channel) {
    this.channel = channel;
  }

  /** Calls {@code GetPluginInfo}, and records whether it has returned the expected name. */
  String readName(String expected, Duration timeout) {
    String name =
        IdentityGrpc.newBlockingStub(channel)
            .withDeadlineAfter(timeout.toNanos(), NANOSECONDS)
            .getPluginInfo(GetPluginInfoRequest.getDefaultInstance())
            .getName();
    if (name.equals(expected)) {
      hasMatched = true;
    }
    return name;
  }

  boolean hasMatched() {
    return hasMatched;
  }

  /** Whether this failure of {@code GetPluginInfo} may hide another driver that is starting. */
  boolean mayBeOtherDriver(Status failure) {
    return !hasMatched && NO_RESPONSE.contains(failure.getCode());
  }

  /**
   * Calls {@code GetPluginInfo} until the driver responds, or the time is up. It does not call
   * {@code Probe}, which may fail during a storage outage, when health matters most.
   */
  Contact contact(String expected, Duration time) {
    Deadline end = Deadline.after(time.toNanos(), NANOSECONDS);
    // If only the identity service hangs, half of the time is left for the controller service.
    Duration timeForName = hasMatched ? time.dividedBy(2) : time;
    while (!end.isExpired() && !Thread.currentThread().isInterrupted()) {
      try {
        Duration left = Duration.ofNanos(end.timeRemaining(NANOSECONDS));
        var _ = readName(expected, Comparators.min(left, timeForName));
        return Contact.NAMED;
      } catch (StatusRuntimeException e) {
        if (respondsDespite(e.getStatus(), end)) {
          return Contact.NAMELESS;
        }
        Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE.toNanos(), NANOSECONDS);
      }
    }
    return Contact.NONE;
  }

  private boolean respondsDespite(Status failure, Deadline end) {
    if (isFromChannel(failure) || mayBeOtherDriver(failure)) {
      return false;
    }
    return !NO_RESPONSE.contains(failure.getCode()) || controllerResponds(end);
  }

  /**
   * Whether the controller service responds, even with an error. The call waits for a connection,
   * so an unreachable driver shows as a timeout, and {@code UNAVAILABLE} is the driver's own.
   */
  private boolean controllerResponds(Deadline end) {
    try {
      var _ =
          ControllerGrpc.newBlockingStub(channel)
              .withWaitForReady()
              .withDeadline(end)
              .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance());
      return true;
    } catch (StatusRuntimeException e) {
      return !isFromChannel(e.getStatus()) && !end.isExpired();
    }
  }

  /** gRPC does not transmit causes, so a status that has one is not the driver's. */
  private static boolean isFromChannel(Status status) {
    return status.getCause() != null;
  }
}

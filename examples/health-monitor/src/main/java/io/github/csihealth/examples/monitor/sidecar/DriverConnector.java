package io.github.csihealth.examples.monitor.sidecar;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.base.Ascii;
import com.google.common.base.Ticker;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Waits for a CSI driver on a Unix socket, and reads its name and capabilities. If the driver
 * cannot be used, it diagnoses why.
 */
public final class DriverConnector {
  private static final int MAX_ERROR_LENGTH = 300;
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);

  /** The status codes with which calls fail while a driver is starting. */
  private static final Set<Status.Code> STARTUP_CODES =
      Set.of(
          Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.FAILED_PRECONDITION);

  private final UnixChannel socket;
  private final Duration timeout;
  private final Ticker ticker;

  /**
   * Creates a connector, which makes no call yet.
   *
   * @param timeout the timeout of each call, and of each wait for the driver to become ready
   */
  public DriverConnector(UnixChannel socket, Duration timeout) {
    this(socket, timeout, Ticker.systemTicker());
  }

  DriverConnector(UnixChannel socket, Duration timeout, Ticker ticker) {
    this.socket = socket;
    this.timeout = timeout;
    this.ticker = ticker;
  }

  /**
   * Waits up to the timeout until the driver is ready, and returns it.
   *
   * @throws ExitException if the driver is unreachable or not ready, or does not report health
   */
  public Driver connect() throws ExitException, InterruptedException {
    try {
      awaitReady();
      var driver = new Driver(readName(), readCapabilities());
      driver.requireHealthCapability();
      return driver;
    } catch (StatusRuntimeException e) {
      if (Thread.interrupted()) {
        throw new InterruptedException(); // gRPC reports an interrupt as a failed call.
      }
      throw diagnose(e);
    }
  }

  /**
   * Like {@link #connect}, but waits indefinitely for a driver that is still starting.
   *
   * @param onRetry called after each failed attempt, with the reason why the driver is not usable
   *     yet
   * @throws ExitException if the failure is permanent
   */
  Driver connectWhenReady(Consumer<String> onRetry) throws ExitException, InterruptedException {
    while (true) {
      try {
        return connect();
      } catch (ExitException e) {
        if (e.code == Code.NOT_READY) {
          onRetry.accept("it is not ready yet, see its log");
        } else if (isStartupFailure(e)) {
          onRetry.accept(e.getMessage());
        } else {
          throw e;
        }
        MILLISECONDS.sleep(PROBE_INTERVAL.toMillis());
      }
    }
  }

  private static boolean isStartupFailure(ExitException error) {
    return error.getCause() instanceof StatusRuntimeException failure
        && STARTUP_CODES.contains(failure.getStatus().getCode());
  }

  private void awaitReady() throws ExitException, InterruptedException {
    long deadline = ticker.read() + timeout.toNanos();
    // All probes share this stub's deadline.
    var identity =
        IdentityGrpc.newBlockingStub(socket.channel())
            .withWaitForReady()
            .withDeadlineAfter(timeout);
    boolean hasResponded = false;
    do {
      try {
        var probe = identity.probe(ProbeRequest.getDefaultInstance());
        // In CSI, an absent field means ready.
        if (!probe.hasReady() || probe.getReady().getValue()) {
          return;
        }
      } catch (StatusRuntimeException e) {
        Status.Code code = e.getStatus().getCode();
        boolean saysNotReady = code == Status.Code.FAILED_PRECONDITION;
        // After an earlier "not ready", a timeout only means that the wait ended mid-probe.
        boolean hasWaitEnded = hasResponded && code == Status.Code.DEADLINE_EXCEEDED;
        if (!saysNotReady && !hasWaitEnded) {
          throw e;
        }
      }
      hasResponded = true;
      MILLISECONDS.sleep(PROBE_INTERVAL.toMillis());
    } while (ticker.read() - deadline < 0);
    throw new ExitException(
        Code.NOT_READY,
        "the driver on %s is not ready, even after %d ms: see its log, or increase --timeout"
            .formatted(socket.endpoint(), timeout.toMillis()));
  }

  private String readName() {
    return IdentityGrpc.newBlockingStub(socket.channel())
        .withDeadlineAfter(timeout)
        .getPluginInfo(GetPluginInfoRequest.getDefaultInstance())
        .getName();
  }

  private Set<Integer> readCapabilities() {
    return ControllerGrpc.newBlockingStub(socket.channel())
        .withDeadlineAfter(timeout)
        .controllerGetCapabilities(ControllerGetCapabilitiesRequest.getDefaultInstance())
        .getCapabilitiesList()
        .stream()
        .map(capability -> capability.getRpc().getTypeValue())
        .collect(Collectors.toSet());
  }

  /**
   * Explains a failed call. It connects to the socket without gRPC, to distinguish a missing driver
   * from a server that is not a CSI driver.
   */
  private ExitException diagnose(StatusRuntimeException failure) {
    try (var probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.configureBlocking(false); // A blocking connect could wait forever.
      probe.connect(UnixDomainSocketAddress.of(socket.endpoint().path()));
    } catch (IOException e) {
      return new ExitException(Code.NO_DRIVER, describeConnectFailure(e), failure);
    }
    return new ExitException(
        Code.NOT_CSI,
        "the server on %s does not respond as a CSI driver (%s): check --csi-address"
            .formatted(
                socket.endpoint(),
                Ascii.truncate(
                    Errors.oneLine(String.valueOf(failure.getMessage())), MAX_ERROR_LENGTH, "...")),
        failure);
  }

  private String describeConnectFailure(IOException error) {
    // Java reports EACCES as a BindException, whose message is in the language of the system.
    return error instanceof BindException
        ? "no permission to use the socket %s: run the monitor as the user of the driver, or set an fsGroup in the securityContext of the pod"
            .formatted(socket.endpoint())
        : "no driver listens on %s (%s): is it running, and is --csi-address correct?"
            .formatted(socket.endpoint(), Errors.describe(error));
  }
}

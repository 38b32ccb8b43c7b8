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
import io.github.csihealth.csi.v1.ProbeResponse;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.BindException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/**
 * Waits for a CSI driver on a Unix socket, and reads its name and capabilities. If the driver
 * cannot be used, it diagnoses why.
 *
 * <p>{@code Probe} delays the start only with {@code ready: false}. An error may merely mean that a
 * backend is down, which is when health matters most.
 */
public final class DriverConnector {
  private static final Logger LOG = Loggers.forCommand(DriverConnector.class);

  private static final int MAX_ERROR_LENGTH = 300;
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);

  /** The status codes with which calls fail while a driver is starting. */
  private static final Set<Status.Code> STARTUP_CODES =
      Set.of(
          Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED, Status.Code.FAILED_PRECONDITION);

  private final UnixChannel socket;
  private final Duration timeout;
  private final Ticker ticker;
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofMinutes(10));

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
      return awaitDriver();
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

  private Driver awaitDriver() throws ExitException, InterruptedException {
    long deadline = ticker.read() + timeout.toNanos();
    // All probes share this stub's deadline.
    var identity =
        IdentityGrpc.newBlockingStub(socket.channel())
            .withWaitForReady()
            .withDeadlineAfter(timeout);
    boolean hasResponded = false;
    do {
      Optional<Driver> driver = readDriverIfReady(identity, hasResponded);
      if (driver.isPresent()) {
        return driver.get();
      }
      hasResponded = true;
      MILLISECONDS.sleep(PROBE_INTERVAL.toMillis());
    } while (ticker.read() - deadline < 0);
    throw new ExitException(
        Code.NOT_READY,
        "the driver on %s is not ready, even after %d ms: see its log, or increase --timeout"
            .formatted(socket.endpoint(), timeout.toMillis()));
  }

  /**
   * Probes the driver once. Returns empty if it is still starting.
   *
   * @param hasResponded whether an earlier probe has found that the driver is still starting
   */
  private Optional<Driver> readDriverIfReady(
      IdentityGrpc.IdentityBlockingStub identity, boolean hasResponded) throws ExitException {
    ProbeResponse probe;
    try {
      probe = identity.probe(ProbeRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      // After an earlier "not ready", a timeout only means that the wait ended mid-probe.
      boolean hasWaitEnded =
          hasResponded && e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
      return hasWaitEnded ? Optional.empty() : readDriverDespite(e);
    }
    // In CSI, an absent field means ready.
    boolean isReady = !probe.hasReady() || probe.getReady().getValue();
    return isReady ? Optional.of(readDriver()) : Optional.empty();
  }

  /**
   * Reads a driver whose probe has failed. If it cannot be used, the probe's error says whether it
   * is still starting. The result is then empty for {@code FAILED_PRECONDITION}.
   */
  private Optional<Driver> readDriverDespite(StatusRuntimeException probeError) {
    try {
      Driver driver = readDriver();
      LOG.warn("the driver's Probe fails ({}); polling its health anyway", describe(probeError));
      return Optional.of(driver);
    } catch (StatusRuntimeException | ExitException e) {
      if (probeError.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) {
        throw probeError;
      }
      String problem = describe(probeError);
      if (logThrottle.tryAcquire("Probe", problem)) {
        LOG.warn("the driver's Probe fails ({})", problem);
      }
      return Optional.empty();
    }
  }

  private Driver readDriver() throws ExitException {
    var driver = new Driver(readName(), readCapabilities());
    driver.requireHealthCapability();
    return driver;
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
            .formatted(socket.endpoint(), describe(failure)),
        failure);
  }

  private static String describe(StatusRuntimeException failure) {
    String message = Errors.oneLine(String.valueOf(failure.getMessage()));
    return Ascii.truncate(message, MAX_ERROR_LENGTH, "...");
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

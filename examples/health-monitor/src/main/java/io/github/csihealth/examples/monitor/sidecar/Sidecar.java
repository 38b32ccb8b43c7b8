package io.github.csihealth.examples.monitor.sidecar;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.kubernetes.UpstreamSidecar;
import io.github.csihealth.examples.monitor.telemetry.HttpPages;
import io.github.csihealth.examples.monitor.telemetry.Metrics;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.ProbeResult;
import io.grpc.Channel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Waits for the driver, runs a {@link HealthMonitor} beside it, and serves its probes and metrics.
 *
 * <p>The thread that calls {@link #run} writes the two volatile fields, and the HTTP server's
 * threads read them for the probes.
 */
public final class Sidecar {

  private static final Logger LOG = Loggers.forCommand(Sidecar.class);

  /** Creates a monitor builder with all options applied except those for Leases. */
  public interface MonitorFactory {
    HealthMonitor.Builder create(KubernetesApi api, String driver, Channel channel);
  }

  /**
   * How the sidecar waits for its driver.
   *
   * @param timeout the timeout of each call
   * @param exitsAfterTimeout whether the timeout also limits the wait for a ready driver
   * @param waitsForHealth whether a driver without a health capability is waited for
   * @param retryInterval how often the capabilities of such a driver are read again
   */
  public record DriverWait(
      Duration timeout,
      boolean exitsAfterTimeout,
      boolean waitsForHealth,
      Duration retryInterval) {}

  /**
   * The name and timing of the leader election Lease.
   *
   * @param leaseName empty for the default, which depends on the driver's name
   */
  public record Election(
      String leaseName, Duration leaseDuration, Duration renewDeadline, Duration retryPeriod) {}

  /**
   * Whether the user has enabled {@code --central-controller} and {@code
   * --missing-volume-condition}.
   */
  public record DeletedVolumes(boolean isCentral, boolean asksForCondition) {}

  /**
   * The values of the flags of the {@code run} command.
   *
   * @param httpEndpoint empty to serve no metrics and probes
   * @param leaseNamespace empty for the default
   * @param election empty without leader election
   */
  public record Flags(
      UnixEndpoint csiAddress,
      DriverWait driverWait,
      DeletedVolumes deletedVolumes,
      @Nullable Path kubeconfig,
      String claimSelector,
      MonitorFactory monitorFactory,
      String leaseNamespace,
      Optional<Election> election,
      boolean heartbeat,
      String httpEndpoint,
      String metricsPath) {}

  private final Flags flags;
  private final Consumer<String> printError;
  private final IntConsumer halt;
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofMinutes(10));

  /** Null until the driver is known and the monitor has started. */
  private volatile @Nullable HealthMonitor monitor;

  /** The message of the readiness probe until the monitor has started. */
  private volatile String waitMessage = "waiting for the driver";

  /**
   * Creates a sidecar that is not running yet.
   *
   * @param printError prints the last message before the process is halted
   * @param halt ends the process at once, with an exit code
   */
  public Sidecar(Flags flags, Consumer<String> printError, IntConsumer halt) {
    this.flags = flags;
    this.printError = printError;
    this.halt = halt;
  }

  /** Runs until its thread is interrupted. */
  public void run() throws Exception {
    Optional<Metrics> metrics =
        flags.httpEndpoint().isEmpty() ? Optional.empty() : Optional.of(new Metrics());
    try (ApiConnection connection = ApiConnection.open(flags.kubeconfig());
        var _ = startHttpServerIfEnabled(metrics);
        var socket = UnixChannel.dial(flags.csiAddress())) {
      Driver driver = awaitDriver(socket);
      LOG.info("driver {} is on {}", driver.name(), flags.csiAddress());
      driver.whyIneffective(flags.deletedVolumes()).ifPresent(problem -> LOG.warn("{}", problem));
      var failure = new CompletableFuture<MonitorException>();
      HealthMonitor.Builder options =
          flags
              .monitorFactory()
              .create(connection.api(), driver.name(), socket.channel())
              .onFailure(failure::complete);
      addLeases(options, connection.leaseNamespace(flags.leaseNamespace()), driver.name());
      try (HealthMonitor running = options.start()) {
        metrics.ifPresent(enabled -> enabled.bindTo(running));
        monitor = running;
        MonitorException cause = failure.get(); // Blocks for as long as the monitor works.
        throw toExitException(cause, connection);
      }
    }
  }

  /**
   * Starts the server for metrics and probes. If it is disabled, the result is null, which
   * try-with-resources accepts.
   */
  private @Nullable HttpPages startHttpServerIfEnabled(Optional<Metrics> metrics)
      throws ExitException {
    if (metrics.isEmpty()) {
      return null;
    }
    return new HttpPages(
        flags.httpEndpoint(),
        flags.metricsPath(),
        metrics.get().registry(),
        this::liveness,
        this::readiness);
  }

  private ProbeResult liveness() {
    HealthMonitor running = monitor;
    return running == null ? new ProbeResult(/* isOk= */ true, "ok") : running.liveness();
  }

  private ProbeResult readiness() {
    HealthMonitor running = monitor;
    return running == null ? new ProbeResult(/* isOk= */ false, waitMessage) : running.readiness();
  }

  private Driver awaitDriver(UnixChannel socket) throws ExitException, InterruptedException {
    DriverWait wait = flags.driverWait();
    var connector = new DriverConnector(socket, wait.timeout());
    while (true) {
      try {
        if (wait.exitsAfterTimeout()) {
          return connector.connect();
        }
        return connector.connectWhenReady(reason -> reportWaiting("the driver", reason));
      } catch (ExitException e) {
        boolean lacksHealthCapability =
            e.code == Code.NO_CAPABILITY || e.code == Code.LIST_WITHOUT_GET;
        if (!lacksHealthCapability || !wait.waitsForHealth()) {
          throw e;
        }
        reportWaiting("a driver that reports health", String.valueOf(e.getMessage()));
        Thread.sleep(wait.retryInterval());
      }
    }
  }

  /**
   * Shows in the readiness probe what the sidecar is waiting for, and logs it at a limited rate.
   */
  private void reportWaiting(String what, String reason) {
    waitMessage = "waiting for " + what + ": " + reason;
    if (logThrottle.tryAcquire(what, waitMessage)) {
      LOG.warn("{}", waitMessage);
    }
  }

  /**
   * Configures leader election and the heartbeat. An invalid name or namespace of a Lease is fatal
   * only with leader election.
   */
  private void addLeases(HealthMonitor.Builder options, String namespace, String driver)
      throws ExitException {
    // Start without the heartbeat, which leader election would publish by default. It stays off
    // with --heartbeat=false, and if its namespace turns out to be invalid.
    options.withoutHeartbeat();
    try {
      if (flags.election().isPresent()) {
        Election election = flags.election().get();
        String name =
            election.leaseName().isEmpty() ? defaultLeaseName(driver) : election.leaseName();
        options
            .leaderElection(
                LeaderElection.in(namespace)
                    .withLeaseName(name)
                    .withTiming(
                        election.leaseDuration(), election.renewDeadline(), election.retryPeriod()))
            .onLeadershipLost(() -> haltAfterLeaseLoss(namespace, name));
      }
      if (flags.heartbeat()) {
        options.heartbeat(namespace);
      }
    } catch (IllegalArgumentException e) {
      if (flags.election().isPresent()) {
        throw new ExitException(Code.USAGE, e.getMessage() + "; check the --leader-election flags");
      }
      LOG.warn(
          "no heartbeat Lease, so clients cannot verify that stored health is fresh: {}",
          e.getMessage());
    }
  }

  private static String defaultLeaseName(String driver) {
    String name = LeaderElection.defaultLeaseName(driver);
    String upstream = UpstreamSidecar.leaseName(driver);
    // A Lease name with upper-case letters is invalid, so the upstream sidecar cannot use it.
    boolean upstreamCanLead = upstream.equals(Ascii.toLowerCase(upstream));
    if (upstreamCanLead && !name.equals(upstream)) {
      LOG.warn(
          "Lease {} differs from that of csi-external-health-monitor-controller, so both sidecars"
              + " can be leader at once; to share its Lease, set --leader-election-lease-name={} on"
              + " all replicas",
          name,
          upstream);
    }
    return name;
  }

  /** Exits immediately and without cleanup, because another replica may soon become leader. */
  private void haltAfterLeaseLoss(String namespace, String name) {
    printError.accept(
        "Lease %s/%s was lost: exiting; restart the monitor to rejoin the election"
            .formatted(namespace, name));
    halt.accept(Code.LEASE_LOST.number);
  }

  private ExitException toExitException(MonitorException failure, ApiConnection connection) {
    if (failure.getCause() instanceof ApiException error) {
      return flags.claimSelector().isEmpty()
          ? connection.failure(error)
          : connection.selectorFailure(error, "--claim-selector");
    }
    String problem = failure.problem();
    return switch (failure.reason()) {
      case MISSING_PERMISSION ->
          new ExitException(Code.NO_PERMISSION, problem + ": see " + ApiConnection.SIDECAR_RBAC);
      case OTHER_DRIVER ->
          new ExitException(
              Code.OTHER_DRIVER,
              "%s on %s: restart the monitor to monitor the new driver"
                  .formatted(problem, flags.csiAddress()));
      default -> new ExitException(Code.FAILED, problem);
    };
  }
}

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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Waits for the driver, runs a {@link HealthMonitor} beside it, and serves its probes and metrics.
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

  /** The values of {@code --central-controller} and {@code --missing-volume-condition}. */
  public record DeletedVolumes(boolean isCentral, boolean storesCondition) {}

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
      String metricsPath) {

    private HealthMonitor.Builder monitor(KubernetesApi api, String driver, Channel channel) {
      return monitorFactory.create(api, driver, channel);
    }
  }

  private final Flags flags;
  private final Consumer<String> printError;
  private final LogThrottle reminder = new LogThrottle(Duration.ofMinutes(10));

  /** Null until the driver is known. */
  private volatile @Nullable HealthMonitor monitor;

  private volatile String state = "waiting for the driver";

  /**
   * Creates a sidecar that is not running yet.
   *
   * @param printError prints the last message before the process is halted
   */
  public Sidecar(Flags flags, Consumer<String> printError) {
    this.flags = flags;
    this.printError = printError;
  }

  /** Runs until its thread is interrupted. */
  @SuppressWarnings("try") // The HTTP server only needs to stay open.
  public void run() throws Exception {
    Metrics metrics = flags.httpEndpoint.isEmpty() ? null : new Metrics();
    try (ApiConnection connection = ApiConnection.open(flags.kubeconfig);
        var pages =
            metrics == null
                ? null
                : new HttpPages(
                    flags.httpEndpoint,
                    flags.metricsPath,
                    metrics.registry,
                    this::liveness,
                    this::readiness);
        var socket = UnixChannel.dial(flags.csiAddress)) {
      Driver ready = awaitDriver(socket);
      String driver = ready.name();
      LOG.info("driver {} is on {}", driver, flags.csiAddress);
      ready.whyIneffective(flags.deletedVolumes).ifPresent(problem -> LOG.warn("{}", problem));
      var failure = new CompletableFuture<MonitorException>();
      HealthMonitor.Builder options =
          flags.monitor(connection.api(), driver, socket.channel()).onFailure(failure::complete);
      addLeases(options, connection.leaseNamespace(flags.leaseNamespace), driver);
      try (HealthMonitor running = options.start()) {
        if (metrics != null) {
          metrics.bindTo(running);
        }
        monitor = running;
        throw exit(failure.get(), connection);
      }
    }
  }

  private ProbeResult liveness() {
    HealthMonitor running = monitor;
    return running == null ? new ProbeResult(true, "ok") : running.liveness();
  }

  private ProbeResult readiness() {
    HealthMonitor running = monitor;
    return running == null ? new ProbeResult(false, state) : running.readiness();
  }

  private Driver awaitDriver(UnixChannel socket) throws ExitException, InterruptedException {
    DriverWait wait = flags.driverWait;
    while (true) {
      try {
        if (wait.exitsAfterTimeout) {
          return new Driver(socket, wait.timeout);
        }
        return Driver.await(socket, wait.timeout, reason -> waitFor("the driver", reason));
      } catch (ExitException e) {
        boolean hasHealth = e.code != Code.NO_CAPABILITY && e.code != Code.LIST_WITHOUT_GET;
        if (hasHealth || !wait.waitsForHealth) {
          throw e;
        }
        waitFor("a driver that reports health", String.valueOf(e.getMessage()));
        Thread.sleep(wait.retryInterval.toMillis());
      }
    }
  }

  private void waitFor(String what, String reason) {
    state = "waiting for " + what + ": " + reason;
    if (reminder.isDue(what, state)) {
      LOG.warn("{}", state);
    }
  }

  private void addLeases(HealthMonitor.Builder options, String namespace, String driver)
      throws ExitException {
    options.withoutHeartbeat();
    try {
      if (flags.election.isPresent()) {
        Election election = flags.election.get();
        String name = election.leaseName.isEmpty() ? defaultLeaseName(driver) : election.leaseName;
        options
            .leaderElection(
                LeaderElection.in(namespace)
                    .withLeaseName(name)
                    .withTiming(
                        election.leaseDuration, election.renewDeadline, election.retryPeriod))
            .onLeadershipLost(() -> leaseLost(namespace, name));
      }
      if (flags.heartbeat) {
        options.heartbeat(namespace);
      }
    } catch (IllegalArgumentException e) {
      if (flags.election.isPresent()) {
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
    // A name with upper-case letters is invalid, so the upstream sidecar never leads then.
    if (!name.equals(upstream) && upstream.equals(Ascii.toLowerCase(upstream))) {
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
  private void leaseLost(String namespace, String name) {
    printError.accept(
        "Lease %s/%s was lost: exiting; restart the monitor to rejoin the election"
            .formatted(namespace, name));
    Runtime.getRuntime().halt(Code.LEASE_LOST.number);
  }

  private ExitException exit(MonitorException failure, ApiConnection connection) {
    if (failure.getCause() instanceof ApiException error) {
      return flags.claimSelector.isEmpty()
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
                  .formatted(problem, flags.csiAddress));
      default -> new ExitException(Code.FAILED, problem);
    };
  }
}

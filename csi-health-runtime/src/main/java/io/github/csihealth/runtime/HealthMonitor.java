package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.MonitorException.Reason;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running volume health controller. It watches PersistentVolumeClaims (PVCs) and
 * PersistentVolumes, polls your source, and writes health, Events and a heartbeat.
 *
 * <pre>{@code
 * try (var monitor =
 *     HealthMonitor.builder(Fabric8.api(client), "csi.vendor.com")
 *         .source(vendor::health)
 *         .leaderElection("storage")
 *         .start()) {
 *   new HealthMetrics(monitor).bindTo(registry);
 *   monitor.awaitTermination();
 * }
 * }</pre>
 *
 * <p>It waits for an API server or a source that is down. It stops with a {@link MonitorException}
 * if waiting cannot help, such as when a permission is missing at startup. It is thread-safe, and
 * keeps the JVM running until it stops.
 */
public final class HealthMonitor implements AutoCloseable {
  final Supervisor supervisor;
  private final Log log;
  private final MetricStore metrics;
  private final Lifecycle lifecycle;
  private final Consumer<MonitorException> onFailure;
  private final Thread thread = Threads.foreground("monitor", this::run);
  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile @Nullable MonitorException failure;

  private HealthMonitor(Settings settings, @Nullable Consumer<MonitorException> onFailure) {
    supervisor = settings.supervisor();
    log = settings.log();
    metrics = new MetricStore(settings.driver(), supervisor);
    lifecycle = new Lifecycle(settings, metrics);
    this.onFailure = onFailure == null ? this::logFailure : onFailure;
  }

  /**
   * Configures a monitor.
   *
   * @param api from {@link Fabric8#api} or {@link OfficialClient#api}. Close your client after the
   *     monitor
   * @param driver the {@code spec.csi.driver} of the PersistentVolumes to monitor
   */
  public static Builder builder(KubernetesApi api, String driver) {
    return new Builder(requireNonNull(api, "api"), requireNonNull(driver, "driver"));
  }

  private void run() {
    try {
      supervisor.onCrash(thread::interrupt);
      lifecycle.run();
    } catch (InterruptedException e) {
      if (!isClosed.get()) { // A thread has crashed, or a callback has set the interrupt flag.
        failure = unexpected(supervisor.crash().orElse(e));
      }
    } catch (MonitorException e) {
      failure = e;
    } catch (RuntimeException | Error e) {
      failure = unexpected(e);
    } finally {
      stopped.countDown();
    }
    Optional.ofNullable(failure)
        .ifPresent(error -> supervisor.call("onFailure", () -> onFailure.accept(error)));
  }

  private static MonitorException unexpected(Throwable cause) {
    return new MonitorException(Reason.UNEXPECTED, cause.toString(), "restart the monitor", cause);
  }

  private void logFailure(MonitorException error) {
    String message = "the health monitor has stopped: " + error.getMessage();
    if (error.reason() == Reason.UNEXPECTED) {
      log.error(message, error);
    } else {
      log.log(Level.ERROR, () -> message);
    }
  }

  /**
   * Waits until the monitor stops. Meanwhile, a JVM shutdown closes it, as on SIGTERM.
   *
   * @throws MonitorException if it stopped by itself
   */
  public void awaitTermination() throws MonitorException, InterruptedException {
    Thread hook = Threads.foreground("shutdown", this::close);
    try {
      Runtime.getRuntime().addShutdownHook(hook);
    } catch (IllegalStateException e) {
      close(); // The JVM is already shutting down.
    }
    try {
      stopped.await();
    } finally {
      try {
        Runtime.getRuntime().removeShutdownHook(hook);
      } catch (IllegalStateException e) {
        log.debug("the JVM is shutting down");
      }
    }
    MonitorException error = failure;
    if (error != null) {
      throw error;
    }
  }

  /**
   * Whether the monitor watches and polls, or stands by with access to the Lease. A failing source
   * leaves it ready; the metrics and the heartbeat show that.
   */
  public ProbeResult readiness() {
    return whenStopped().orElseGet(lifecycle::readiness);
  }

  /**
   * Fails if a restart may help: the monitor has stopped, eight calls of its source hang, or one of
   * its threads, callbacks or watches has made no progress for two minutes. A leader then also
   * releases its Lease, and competes again when it can work.
   */
  public ProbeResult liveness() {
    return whenStopped().orElseGet(lifecycle::liveness);
  }

  private Optional<ProbeResult> whenStopped() {
    MonitorException error = failure;
    if (error != null) {
      return Optional.of(ProbeResult.failing("stopped: " + error.getMessage()));
    }
    return stopped.getCount() == 0 ? Optional.of(ProbeResult.failing("stopped")) : Optional.empty();
  }

  /** Whether this replica polls and writes. Without leader election, it does so once started up. */
  public boolean isLeader() {
    return lifecycle.term().isPresent();
  }

  /** The unhealthy PVCs, the backlog and the totals of this term as leader. It visits every PVC. */
  public ControllerSnapshot snapshot() {
    return lifecycle
        .term()
        .map(term -> term.controller.snapshot())
        .orElse(ControllerSnapshot.EMPTY);
  }

  /** The current value of each gauge and counter, for a library other than Micrometer. */
  public List<Metric.Sample> metrics() {
    return metrics.samples(snapshot(), isLeader());
  }

  /** Passes each later observation of a histogram to the observer, which must not block. */
  public void onObservation(Consumer<Metric.Sample> observer) {
    metrics.onObservation(observer);
  }

  MetricStore metricStore() {
    return metrics;
  }

  /**
   * Stops the monitor: waits for the requests in flight, withdraws the heartbeat, and releases the
   * Lease, so that another replica leads at once. Each request has a timeout. No write begins after
   * this returns.
   */
  @Override
  public void close() {
    if (!isClosed.getAndSet(true) && stopped.getCount() > 0) {
      thread.interrupt();
    }
    Uninterruptibles.awaitUninterruptibly(stopped);
  }

  /**
   * The options of a monitor. Only the source is required. An invalid value causes an {@link
   * IllegalArgumentException}.
   */
  public static final class Builder {
    private final KubernetesApi api;
    private final String driver;
    private @Nullable Supplier<Source> source;
    private Duration interval = Duration.ofSeconds(30);
    private Duration timeout = Duration.ofSeconds(15);
    private String claimSelector = "";
    private boolean annotations;
    private @Nullable LeaderElection election;
    private @Nullable String heartbeatNamespace;
    private boolean hasHeartbeat = true;
    private Consumer<ClaimHealthController.Builder> controllerOptions = options -> {};
    private Runnable onLeadershipLost = () -> {};
    private @Nullable Consumer<MonitorException> onFailure;
    private System.Logger logger = System.getLogger(HealthMonitor.class.getName());

    private Duration patience = Supervisor.DEFAULT_PATIENCE;

    private Builder(KubernetesApi api, String driver) {
      this.api = api;
      this.driver = driver;
    }

    /**
     * Gets the health of all volumes from this call, by volume handle. An omitted or null report
     * keeps the last known health, so return {@link VolumeHealthReport#HEALTHY} for a healthy one.
     * An exception or a {@linkplain #timeout timeout} is a failed poll, which changes no PVC.
     */
    public Builder source(Callable<? extends Map<String, VolumeHealthReport>> health) {
      requireNonNull(health, "health");
      return source(handles -> health.call());
    }

    /** The same for a call that takes the handles of the volumes to check. */
    public Builder source(VolumeSource health) {
      requireNonNull(health, "health");
      source = () -> new CallbackSource(health);
      return this;
    }

    /** Gets health from a CSI driver. */
    public Builder source(CsiSource csi) {
      requireNonNull(csi, "csi");
      source = () -> new DriverSource(csi);
      return this;
    }

    /** Sets the pause between two polls. The default is 30 seconds. */
    public Builder interval(Duration interval) {
      this.interval = positive("interval", interval);
      return this;
    }

    /**
     * Limits each call to the source, by default to 15 seconds. A call that takes longer is
     * interrupted; if it ignores that, it may still run when the next one begins.
     */
    public Builder timeout(Duration timeout) {
      this.timeout = positive("timeout", timeout);
      return this;
    }

    private static Duration positive(String name, Duration value) {
      checkArgument(value.compareTo(Duration.ZERO) > 0, "%s must be positive, not %s", name, value);
      return value;
    }

    /**
     * Monitors only the PVCs with these labels. Monitors with different selectors have their own
     * Leases. The default is all PVCs.
     */
    public Builder claimSelector(String labelSelector) {
      claimSelector = requireNonNull(labelSelector, "labelSelector");
      return this;
    }

    /**
     * Whether to store health in PVC annotations while the {@code CSIVolumeHealth} feature gate is
     * disabled. This needs the permission to patch PVCs, and is disabled by default.
     */
    public Builder annotations(boolean enabled) {
      annotations = enabled;
      return this;
    }

    /**
     * Elects one replica to poll and write, and publishes the heartbeat. A leader that loses its
     * Lease stops writing and competes again.
     *
     * @param namespace of both Leases. Tenants must not have write access to it
     */
    public Builder leaderElection(String namespace) {
      return leaderElection(LeaderElection.in(namespace));
    }

    /** The same with another Lease name or timing. */
    public Builder leaderElection(LeaderElection election) {
      this.election = requireNonNull(election, "election");
      return this;
    }

    /**
     * Publishes the {@link Heartbeat}, which tells readers that stored health is fresh, in this
     * namespace. Set it if you run one replica, or have your own leader election.
     */
    public Builder heartbeat(String namespace) {
      heartbeatNamespace = LeaderElection.checkNamespace(namespace);
      hasHeartbeat = true;
      return this;
    }

    /** Publishes no heartbeat, even with leader election. */
    public Builder withoutHeartbeat() {
      hasHeartbeat = false;
      return this;
    }

    /**
     * Sets options of the engine, such as {@code options -> options.rateLimit(20, 40)}. Set the
     * heartbeat, annotations and logging on this builder instead.
     */
    public Builder controller(Consumer<ClaimHealthController.Builder> options) {
      controllerOptions = controllerOptions.andThen(options);
      return this;
    }

    /** Runs when this replica has lost its Lease, and has stopped sending new requests. */
    public Builder onLeadershipLost(Runnable callback) {
      onLeadershipLost = requireNonNull(callback, "callback");
      return this;
    }

    /** Runs when the monitor has stopped by itself, instead of the default, which logs an error. */
    public Builder onFailure(Consumer<MonitorException> callback) {
      onFailure = requireNonNull(callback, "callback");
      return this;
    }

    /**
     * Logs transitions at INFO, problems at WARNING and decisions at DEBUG. The default is the
     * {@link System#getLogger logger} with the name of {@link HealthMonitor}.
     */
    public Builder logger(System.Logger logger) {
      this.logger = requireNonNull(logger, "logger");
      return this;
    }

    Builder patience(Duration patience) {
      this.patience = patience;
      return this;
    }

    /**
     * Starts a monitor, and returns at once. With your own leader election, call it for each term.
     *
     * @throws IllegalStateException if there is no source
     */
    public HealthMonitor start() {
      if (source == null) {
        throw new IllegalStateException("the monitor has no source of health; call source(...)");
      }
      Optional<LeaderElection> leaderElection = Optional.ofNullable(election);
      Optional<String> heartbeat =
          Optional.ofNullable(heartbeatNamespace)
              .or(() -> leaderElection.map(lease -> lease.namespace))
              .filter(namespace -> hasHeartbeat);
      var supervisor = new Supervisor(logger, patience);
      var settings =
          new Settings(
              new SupervisedApi(api, supervisor),
              driver,
              source.get(),
              interval,
              timeout,
              claimSelector,
              annotations,
              leaderElection,
              heartbeat,
              controllerOptions,
              onLeadershipLost,
              supervisor);
      var monitor = new HealthMonitor(settings, onFailure);
      monitor.thread.start();
      return monitor;
    }
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.runtime.CallbackMonitorFixture.OFFLINE;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Monitors whose source is a lambda, and one PVC, shop/data, on the volume "vol-1". The source
 * reports {@link #OFFLINE} until a test changes it. Monitors poll every 20 ms, and nothing times
 * out.
 */
public final class CallbackMonitorFixture implements AutoCloseable {
  public static final String DRIVER = "csi.vendor.com";
  public static final Map<String, VolumeHealthReport> OFFLINE =
      Map.of(
          "vol-1", VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", "")));
  public static final Map<String, VolumeHealthReport> HEALTHY =
      Map.of("vol-1", VolumeHealthReport.HEALTHY);

  /** No test waits for this Lease to expire. */
  static final LeaderElection LONG_LEASE =
      LeaderElection.in("storage")
          .withTiming(
              /* leaseDuration= */ Duration.ofMinutes(10),
              /* renewDeadline= */ Duration.ofMinutes(9),
              /* retryPeriod= */ Duration.ofMillis(20));

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final RecordingLogger log = new RecordingLogger();
  private final List<HealthMonitor> monitors = new ArrayList<>();
  private volatile Callable<Map<String, VolumeHealthReport>> source = () -> OFFLINE;

  public CallbackMonitorFixture() {
    Provisioned.createClaim(server, "shop", "data", DRIVER, "vol-1");
  }

  public InMemoryApiServer server() {
    return server;
  }

  public RecordingLogger log() {
    return log;
  }

  /** Also applies to the monitors that are running. */
  public void setSource(Callable<Map<String, VolumeHealthReport>> source) {
    this.source = source;
  }

  public void failSourceWith(Exception error) {
    source =
        () -> {
          throw error;
        };
  }

  public HealthMonitor.Builder builder() {
    return HealthMonitor.builder(Clients.plain(server.url()), DRIVER)
        .stallTimeout(NEVER)
        .timeout(NEVER)
        .withdrawalTimeout(NEVER)
        .source(() -> source.call())
        .interval(Duration.ofMillis(20))
        .logger(log);
  }

  /** A builder for a monitor that competes for {@link #LONG_LEASE}. */
  public HealthMonitor.Builder candidate() {
    return builder().leaderElection(LONG_LEASE);
  }

  /** Starts a monitor, which is closed with the fixture. */
  public HealthMonitor start(HealthMonitor.Builder builder) {
    HealthMonitor monitor = builder.start();
    monitors.add(monitor);
    return monitor;
  }

  public void stop(HealthMonitor monitor) {
    eventuallyReturns("the monitor closes", monitor::close);
  }

  public boolean isClaimHealthy() {
    return server.claim("shop", "data").health().isHealthy();
  }

  public Freshness freshness() {
    return Leases.freshness(server, "data");
  }

  public void awaitFault() {
    eventually("the PVC has the fault", () -> !isClaimHealthy());
  }

  public void awaitFreshFault() {
    eventually("the fault is fresh", () -> !isClaimHealthy() && freshness() == Freshness.FRESH);
  }

  public void awaitFreshAndHealthy() {
    eventually("the PVC has recovered", () -> isClaimHealthy() && freshness() == Freshness.FRESH);
  }

  @Override
  public void close() {
    server.clearFaults();
    monitors.forEach(this::stop);
    server.close();
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A monitor in this process, between a fake driver and an API server in memory. Its PVCs are in the
 * namespace "shop", and its Leases in "storage". Unless a test configures it otherwise, it polls
 * every 10 ms, has no election, and nothing times out.
 */
public final class MonitorFixture {

  /** How many calls to the driver may be in flight. */
  public static final int WORKERS = 4;

  /** The name of the Lease of {@link #enableElection}. */
  public static final String LEASE = "lease";

  public static final String CLAIMS = "persistentvolumeclaims";
  public static final Predicate<ApiRequest> PATCH = ApiRequest.matching("patch", CLAIMS, "status");
  public static final VolumeHealthEntry DISK_SLOW = FakeDriver.entry(DEGRADED, "DiskSlow", "");

  private final FakeDriver driver = FakeDriver.start();
  private final RecordingLogger log = new RecordingLogger();
  private final InMemoryApiServer server;
  private final List<Consumer<HealthMonitor.Builder>> options = new ArrayList<>();
  private final CompletableFuture<MonitorException> failure = new CompletableFuture<>();
  private KubernetesApi api;
  private CsiSource source = CsiSource.of(driver.channel()).withVolumeSecrets();
  private UnaryOperator<HealthPoller> pollerOptions = UnaryOperator.identity();
  private HealthMonitor monitor;

  public MonitorFixture() {
    this(KubernetesVersion.V1_37);
  }

  public MonitorFixture(KubernetesVersion version) {
    server = InMemoryApiServer.start(version);
    api = Clients.plain(server.url());
  }

  public FakeDriver driver() {
    return driver;
  }

  public InMemoryApiServer server() {
    return server;
  }

  public RecordingLogger log() {
    return log;
  }

  public CsiSource source() {
    return source;
  }

  public void setSource(CsiSource source) {
    this.source = source;
  }

  public void setPollerOptions(UnaryOperator<HealthPoller> pollerOptions) {
    this.pollerOptions = pollerOptions;
  }

  public void setApi(KubernetesApi api) {
    this.api = api;
  }

  /** Overrides the fixture's defaults. Call it before the start. */
  public void configure(Consumer<HealthMonitor.Builder> option) {
    options.add(option);
  }

  /** Makes the monitor compete for a Lease that expires in no test. */
  public void enableElection() {
    enableElection(NEVER);
  }

  public void enableElection(Duration leaseDuration) {
    Duration renewDeadline = leaseDuration.minusMillis(1);
    Duration retryPeriod = Duration.ofMillis(20);
    var election =
        LeaderElection.in("storage")
            .withLeaseName(LEASE)
            .withTiming(leaseDuration, renewDeadline, retryPeriod);
    configure(builder -> builder.leaderElection(election));
  }

  /** Binds a new PVC to a volume with the same name, for which the driver reports this health. */
  public void addClaim(String name, VolumeHealthEntry... health) {
    Provisioned.createClaim(server, "shop", name, driver.name(), name);
    driver.setHealth(name, health);
  }

  public void deleteClaim(String name) {
    Provisioned.deleteClaim(server, "shop", name);
  }

  /** Starts the monitor, and waits until it leads or has failed. */
  public HealthMonitor start() {
    startWithoutWaiting();
    eventually("it leads", () -> monitor.isLeader() || failure.isDone());
    return monitor;
  }

  public void startWithoutWaiting() {
    var builder =
        HealthMonitor.builder(api, driver.name())
            .source(source.withPoller(poller -> pollerOptions.apply(poller).withMaxCalls(WORKERS)))
            .interval(Duration.ofMillis(10))
            .timeout(NEVER)
            .stallTimeout(NEVER)
            .withdrawalTimeout(NEVER)
            .heartbeat("storage")
            .controller(controller -> controller.rateLimit(/* qps= */ 1000, /* burst= */ 1000))
            .onFailure(failure::complete)
            .logger(log);
    options.forEach(option -> option.accept(builder));
    monitor = builder.start();
  }

  public HealthMonitor monitor() {
    return monitor;
  }

  public MonitorException awaitFailure() {
    eventually("the monitor fails", failure::isDone);
    return failure.join();
  }

  /** The conditions that a PVC stores, such as {@code Degraded/DiskSlow}. */
  public List<String> conditions(String claim) {
    return server.claim("shop", claim).health().conditions().stream()
        .map(Object::toString)
        .toList();
  }

  public void awaitHealthy(String claim) {
    eventually(claim + " stores no condition", () -> conditions(claim).isEmpty());
  }

  public double successfulPolls() {
    return monitor.metrics().stream()
        .filter(sample -> sample.metric() == Metric.POLLS)
        .mapToDouble(Metric.Sample::value)
        .sum();
  }

  public void awaitHealth(String claim, String... conditions) {
    eventually(
        claim + " stores " + List.of(conditions),
        () -> conditions(claim).equals(List.of(conditions)));
  }

  /** Waits until this many new polls have begun and ended. */
  public void awaitPolls(int count) {
    int wanted = polls() + count + 1; // A poll has ended once the next one begins.
    eventually("polls", () -> polls() >= wanted);
  }

  /** How many polls have begun. Each begins by reading the capabilities. */
  public int polls() {
    return driver.calls(CONTROLLER_GET_CAPABILITIES);
  }

  /** How many patches of a PVC's status were sent. */
  public long writes() {
    return server.requestCount("patch", CLAIMS, "status");
  }

  public void close() throws Exception {
    server.close(); // First, because the monitor waits for any request that hangs.
    if (monitor != null) {
      eventuallyReturns("the monitor closes", monitor::close);
    }
    driver.close();
  }
}
